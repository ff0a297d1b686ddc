//go:build interop

package interop

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestKafkaWithoutLeader runs two of five voters, one kraftd and one Kafka, so Kafka has no metadata.version. The
// requests that a node and a command send to diagnose the missing leader must not make Kafka log an error.
func TestKafkaWithoutLeader(t *testing.T) {
	members := cluster(t, 5, map[string]string{"controller.quorum.election.timeout.ms": "500", "controller.quorum.fetch.timeout.ms": "500"})
	ours, theirs := members[0], members[1]
	for _, m := range members[:2] {
		m.formatKraftd(t, "interop-without-leader")
	}
	theirs.launchKafka(t)
	eventually(t, "Kafka reports that it is not the leader", func() bool {
		out, _ := exec.Command(kraftd, "quorum", "describe", "-status", "-bootstrap-controller", theirs.addr).CombinedOutput()
		return strings.Contains(string(out), "is not the leader")
	})
	ours.startKraftd(t)
	eventually(t, "kraftd reports why there is no leader", func() bool { return strings.Contains(ours.process.Output(), "there is no leader") })
	_, why, _ := strings.Cut(ours.process.Output(), "there is no leader")
	why, _, _ = strings.Cut(why, "\n")
	require.Contains(t, why, members[4].addr)
}
