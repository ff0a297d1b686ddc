package replicated_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
)

// In these tests, no majority is intact, but each record has an intact copy on some voter.

// One voter loses the last batch of an epoch, and the other one the first batch of the next.
func TestRepairAcrossAChangeOfEpoch(t *testing.T) {
	onDamageable(t, 2, nil, func(c *damageable) {
		c.add(1, 5)
		require.NoError(c.t, c.nodes[1].TransferLeadership(c.within(time.Minute), 2))
		c.add(2, 5)
		c.requireCurrent(1, 2)
		c.close(1, 2)
		firstOfEpoch := 0
		for i, batches := 0, log.NewBatches(c.read(1, ".log")); firstOfEpoch == 0 && batches.Next(); i++ {
			if batches.Batch().Epoch > 1 {
				firstOfEpoch = i
			}
		}
		for id, batch := range map[int]int{1: firstOfEpoch - 1, 2: firstOfEpoch} {
			require.NoError(c.t, c.disk(id).Flip(c.path(id, ".log"), int64(c.batchEnds(id, ".log")[batch]-2), 1))
		}
		require.NoError(c.t, c.open(time.Minute, 1, 2))
		c.requireIntact(1, 2)
	})
}

// Node 2 cuts its log, since the leader can refill it. Only then does the leader find that its own copy is damaged further on.
func TestRepairFromWhatAPeerHasCutOff(t *testing.T) {
	savesNothing := func(c *damageable) {
		c.tune = func(cfg *replicated.Config) { cfg.Machine = withoutSnapshots{new(counter)} }
	}
	onDamageable(t, 2, savesNothing, func(c *damageable) {
		c.add(1, 30)
		c.requireCurrent(1, 2)
		c.close(2)
		c.flip(2, ".log", 0.25)
		c.flip(1, ".log", 0.75)
		require.NoError(c.t, c.open(time.Minute, 2))
		time.Sleep(3 * node.DefaultCheckEvery)
		require.Contains(c.t, c.logs.String(), `msg="cut the log at the damage, and will fetch the rest" node=2`)
		require.NoError(c.t, c.nodes[1].Err())
		c.requireIntact(1, 2)
	})
}
