package replicated_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Node 1 loses its log, and gets it back from node 2, which has not learned of the last commits. As the new leader, node 2 can
// repeat them only after the refill. Until then, node 1 has the state of the leader's older snapshot.
func TestQueryStaleDoesNotGoBackToTheLeadersSnapshot(t *testing.T) {
	onDisk := func(c *damageable) { c.databases = map[int]*database{1: newDatabase(), 2: newDatabase()} }
	for name, prepare := range map[string]func(*damageable){"in memory": nil, "on disk": onDisk} {
		t.Run(name, func(t *testing.T) {
			onDamageable(t, 2, prepare, func(c *damageable) {
				c.add(1, 7)
				c.trim(1)
				c.trim(2)
				c.add(1, 3)
				c.kill(2)
				c.close(1)
				if c.databases != nil {
					lastSynced := c.databases[2].unsynced[0]
					c.databases[2] = &database{now: lastSynced.clone()}
				}
				c.remove(1, ".checkpoint", ".log", "log-start")
				require.NoError(c.t, c.open(time.Minute, 1, 2))

				var firstAnswer []byte
				require.Eventually(c.t, func() bool {
					var err error
					firstAnswer, err = c.nodes[1].QueryStale(nil)
					return err == nil
				}, time.Minute, 500*time.Microsecond)
				require.Equal(c.t, "10", string(firstAnswer))
				if c.databases != nil {
					require.Equal(c.t, 1, c.databases[1].restores)
				}
				c.requireIntact(1, 2)
			})
		})
	}
}

// The first query after a repair may come much later, when the log has records that no majority can commit.
func TestQueryStaleNeedsNoLeaderLongAfterARepair(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		c.add(1, 10)
		c.requireCurrent(3)
		c.kill(3)
		c.flip(3, ".log", 0.7)
		c.remove(3, "recovery-point")
		require.NoError(c.t, c.open(time.Minute, 3))
		require.Contains(c.t, c.logs.String(), "cut the log")
		c.requireCurrent(3)
		time.Sleep(time.Second)
		require.NoError(c.t, c.nodes[1].TransferLeadership(c.within(time.Minute), 3))
		c.add(3, 1)
		c.kill(1, 2)
		_, err := c.nodes[3].Apply(c.within(time.Second), []byte("1"))
		require.Error(c.t, err)

		sum, err := c.nodes[3].QueryStale(nil)
		require.NoError(c.t, err)
		require.Equal(c.t, "11", string(sum))
	})
}
