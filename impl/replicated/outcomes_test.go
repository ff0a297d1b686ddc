package replicated_test

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/replicated"
)

// The first attempt reaches the leader, and its response is lost. The later ones find no leader, and so have no effect.
func TestLaterAttemptsKeepAnOutcomeUnknown(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(2)
		for _, id := range []int{1, 3} {
			c.computers[id].Cut(c.computers[2], time.Hour)
		}
		err := n.TransferLeadership(c.within(20*time.Second), 3)
		require.Equal(c.t, 3, c.nodes[3].Status().Leader, "the request has had its effect")
		require.ErrorIs(c.t, err, replicated.ErrUnknown)
	})
}

// Its files lack a command that has completed.
func TestStoppedNodeWritesNoBackup(t *testing.T) {
	onDamageable(t, 3, nil, func(c *damageable) {
		n := c.warmUp(3)
		c.close(3)
		c.add(1, 1)
		require.ErrorIs(c.t, n.Backup(c.within(time.Minute), "/backup"), replicated.ErrStopped)
		require.False(c.t, fs.Exists(c.disk(3), "/backup"))
	})
}

// Its lower 32 bits are the id of the directory's node.
func TestOpenRefusesAnIDOutOfRange(t *testing.T) {
	onDamageable(t, 1, nil, func(c *damageable) {
		c.close(1)
		cfg := c.config(1)
		cfg.ID = math.MaxUint32 + 2
		n, err := replicated.Open(c.within(time.Minute), cfg)
		c.nodes[1] = n
		require.ErrorContains(c.t, err, "Config.ID is 4294967297")
	})
}

func TestRemoveRefusesAnIDOutOfRange(t *testing.T) {
	onDamageable(t, 1, nil, func(c *damageable) {
		for _, id := range []int{-1, math.MaxInt32 + 1} {
			require.ErrorContains(c.t, c.nodes[1].Remove(c.within(time.Minute), id), "is not a node id")
		}
	})
}
