//go:build interop

package interop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRepairFromKafka damages the log of a stopped kraftd, which repairs it from a leader that runs Kafka. Kafka then
// starts on the repaired directory.
func TestRepairFromKafka(t *testing.T) {
	patient := func() map[string]string { // so that Kafka stands first
		return map[string]string{"controller.quorum.election.timeout.ms": "30000", "controller.quorum.fetch.timeout.ms": "30000"}
	}
	q := &mixed{kills: map[string]int{}, members: cluster(t, 3, patient(), patient())}
	for _, m := range q.members {
		m.formatKraftd(t, "interop-repair-0000000")
	}
	for _, id := range []int{3, 1, 2} {
		q.start(t, q.members[id-1])
	}
	kafka, _ := q.killUntilLedBy(t, true)
	kafka.awaitRegistered(t)
	caughtUp := func() {
		kafka.setConfigs(t, 20)
		_, s := awaitLeader(t, q.members)
		requireSameLogs(t, q.members, s.highWatermark)
	}
	caughtUp()

	damaged := q.members[0]
	damaged.damaged = true
	stop(t, damaged.process)
	segment := filepath.Join(damaged.dir, metadataLogDir, "00000000000000000000.log")
	content, err := os.ReadFile(segment)
	require.NoError(t, err)
	clear(content[len(content)/2:][:100])
	require.NoError(t, os.WriteFile(segment, content, 0o600))
	damaged.startKraftd(t)
	eventually(t, "the log is refilled", func() bool { return strings.Contains(damaged.process.Output(), "the node has recovered") })
	caughtUp()

	stop(t, damaged.process)
	damaged.startKafka(t)
	damaged.awaitRegistered(t)
	caughtUp()
}
