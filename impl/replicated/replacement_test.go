package replicated_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/replicated"
)

// A rescheduled pod has its old name and a new IP address. The leader's connection to the old address is never reset.
func TestReadAfterAVoterGetsAnotherIPAddress(t *testing.T) {
	onDamageable(t, 2, nil, func(c *damageable) {
		c.requireCurrent(1) // the leader connects to node 2
		require.NoError(c.t, c.nodes[1].Remove(c.within(time.Minute), 2))
		c.computers[2].PowerOff(time.Hour)
		c.close(2)

		began := time.Now()
		c.computers[2] = c.world.NewComputer("node2.test")
		c.tune = func(cfg *replicated.Config) { cfg.Bootstrap = false }
		require.NoError(c.t, c.open(time.Minute, 2))
		require.Len(c.t, c.nodes[1].Status().Voters, 2)
		c.requireCurrent(1)
		require.Less(c.t, time.Since(began), time.Second, "on the virtual clock; a request timeout is 2 s")
	})
}
