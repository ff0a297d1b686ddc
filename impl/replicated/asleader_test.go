package replicated_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
)

func requireNotLeader(t *testing.T, n *replicated.Node, c *damageable, epoch int) {
	t.Helper()
	began := time.Now()
	_, err := n.ApplyAsLeader(c.within(time.Minute), epoch, []byte("1000"))
	require.ErrorIs(t, err, replicated.ErrNotLeader)
	require.NotErrorIs(t, err, replicated.ErrUnknown)
	require.ErrorContains(t, err, "node is not the leader: the command is for epoch")
	require.Zero(t, time.Since(began))
}

func TestApplyAsLeaderNeedsItsOwnEpoch(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.nodes[1]
		epoch := n.Status().Epoch
		require.Equal(t, "1", string(must(n.ApplyAsLeader(c.within(time.Minute), epoch, []byte("1")))))
		c.sum++
		requireNotLeader(t, c.nodes[2], c, epoch)
		for _, other := range []int{0, epoch + 1, epoch + 1<<32} {
			requireNotLeader(t, n, c, other)
		}
		for _, to := range []int{2, 1} {
			require.NoError(t, n.TransferLeadership(c.within(time.Minute), to))
			requireNotLeader(t, n, c, epoch)
		}
		c.requireCurrent(1, 2, 3)
	})
}

// Apply would forward the command once the node is back.
func TestDeposedLeaderDoesNotForward(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(1)
		epoch := n.Status().Epoch
		for _, id := range []int{2, 3} {
			c.computers[1].Cut(c.computers[id], 10*time.Second)
			c.computers[id].Cut(c.computers[1], 10*time.Second)
		}
		_, err := n.ApplyAsLeader(c.within(time.Minute), epoch, []byte("1000"))
		require.ErrorIs(t, err, replicated.ErrNotLeader)
		require.ErrorIs(t, err, replicated.ErrUnknown)
		c.add(2, 1)
		time.Sleep(time.Minute)
		c.requireCurrent(1, 2, 3)
	})
}

func TestApplyAsLeaderFollowsSubmissions(t *testing.T) {
	onDamageable(t, 3, costing(10*time.Millisecond), func(c *damageable) {
		n := c.warmUp(1)
		for range 100 {
			n.Submit(c.within(time.Minute), []byte("1"))
		}
		require.Equal(t, "101", string(must(n.ApplyAsLeader(c.within(time.Minute), n.Status().Epoch, []byte("1")))))
	})
}

func TestLeadersReportsALeadershipThatWasRegained(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		var told []int
		for leader := range c.nodes[1].Leaders(c.within(time.Minute)) {
			told = append(told, leader)
			if len(told) == 1 { // the caller is busy
				require.NoError(t, c.nodes[1].TransferLeadership(c.within(time.Minute), 2))
				require.NoError(t, c.nodes[1].TransferLeadership(c.within(time.Minute), 1))
				c.add(1, 1)
			}
		}
		require.Equal(t, []int{1, 1}, told)
	})
}
