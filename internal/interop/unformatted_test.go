//go:build interop

package interop

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/internal/shared/launch"
)

// Kafka's leader adds any controller that has caught up, without asking for its cluster id. An unformatted kraftd reads
// Kafka's log, finds no id there, and cannot be added until it is formatted.
func TestUnformattedControllerUnderKafka(t *testing.T) {
	const id = "interop-unformatted-0A"
	all := dynamicMembers(t, 2)
	kafka, newcomer := all[0], all[1]
	tool(t, storageTool, "format", "-c", kafka.config(t), "-t", id, "--standalone")
	kafka.startKafka(t)
	awaitVoters(t, all[:1], kafka)
	kafka.setConfigs(t, 20)
	add := func() (string, error) {
		out, err := exec.Command(kraftd, "quorum", "add-controller",
			"-bootstrap-controller", kafka.addr, "-command-config", newcomer.config(t)).CombinedOutput()
		return string(out), err
	}

	waiting := launch.StartTest(t, exec.Command(kraftd, "start", "-config", newcomer.config(t)))
	eventually(t, "the node has read Kafka's log", func() bool {
		return strings.Contains(waiting.Output(), "the log of "+kafka.addr+" has no cluster id")
	})
	out, err := add()
	require.Error(t, err, out)
	awaitVoters(t, all[:1], kafka)
	waiting.Kill()
	require.NoDirExists(t, filepath.Join(newcomer.dir, metadata.LogDir))

	kraftdRun(t, "format", "-config", newcomer.config(t), "-cluster-id", id, "-no-initial-controllers")
	newcomer.startKraftd(t)
	eventually(t, "the formatted node is added", func() bool {
		_, err := add()
		return err == nil
	})
	_, s := awaitVoters(t, all, all...)
	requireSameLogs(t, all, s.highWatermark)
}
