package controllers

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// The earlier cluster has this cluster's id and its leader's node id. It belongs to the past, so no member may reach it,
// even through a name that is outdated.
func TestEarlierClusterTakesNoAddressOfAMember(t *testing.T) {
	const dialInterval = time.Millisecond // the earlier cluster runs for only a fraction of a second
	k := new(Program)
	var dials, connections int
	script := func() {
		c := k.c
		c.World.ReuseAddresses()
		moved := c.Nodes[0]
		moved.Held = true
		c.Stop(moved)
		moved.Computer.Move(moved.Name, c.Unit)
		c.Go(func() {
			for ; moved.Held; c.Sleep(dialInterval) {
				dials++
				c.Call(0, func(context.Context) error {
					if conn, err := k.dialer.Dial(moved.Addr(), time.Now().Add(10*dialInterval)); err == nil {
						connections++
						conn.Close()
					}
					return nil
				})
			}
		})
		k.startOnLeftoverDisk(c.Random.Fork(), nil)
		moved.Held = false
	}
	run := simcluster.Run(simcluster.Config{Seed: 2, Voters: 3, Unit: 2 * time.Second, Script: script}, k)
	require.Nil(t, run.Failure)
	require.Equal(t, 1, run.Counts["checked: leftover disk"])
	require.Positive(t, dials)
	require.Zero(t, connections, "the old address of a stopped node has responded")
}
