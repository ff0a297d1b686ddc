package supervisor_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// createAgain gives up a cluster, and creates another with a longer log. The old disks stay, unmounted.
func createAgain(t *testing.T, w *world, start program, id string) {
	for _, m := range w.members {
		m.process.Kill()
		m.cluster = id
		require.NoError(t, m.computer.Exchange(dataDir, volume))
	}
	form(t, w, start)
	time.Sleep(5 * time.Second)
}

func segmentOf(t *testing.T, m *member) []byte {
	content, err := fs.ReadFile(m.computer.Disk(), firstSegment)
	require.NoError(t, err)
	return content
}

// Without the file committed, as in Kafka's directories, a leader that answered "diverging" would erase the whole log.
func TestOtherHistoryKeepsTheLog(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		createAgain(t, w, startKraftd, "one")
		leader, m := w.members[0], w.members[2]
		m.process.Kill()
		require.NoError(t, m.computer.Exchange(dataDir, volume))
		remove(t, m, logDir+"/committed")
		before := segmentOf(t, m)
		for range 2 {
			assert.Contains(t, restart(t, m, 5*time.Second), node.ErrOtherHistory.Error())
		}
		assert.Equal(t, before, segmentOf(t, m))
		assert.Contains(t, leader.output(), "refused a replica")
		assertVote(t, w, w.members[:2]...)
	})
}

// A node that asked its peers about their logs, or asked its own former address for a twin, would wait for silent ones.
func TestStartWaitsForNoPeer(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		m := w.members[2]
		m.process.Kill()
		moved := &member{name: "moved.test", id: m.id, list: m.list, cluster: m.cluster, computer: w.computers.NewComputer("moved.test")}
		require.NoError(t, simhost.Copy(moved.computer.Disk(), dataDir, m.computer.Disk(), dataDir))
		for _, peer := range w.members {
			moved.computer.Cut(peer.computer, time.Minute)
		}
		w.members[2] = moved
		assert.Contains(t, restart(t, moved, 200*time.Millisecond), "msg=started")
	})
}
