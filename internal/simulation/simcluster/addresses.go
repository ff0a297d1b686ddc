package simcluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// In a network that reuses addresses, an outdated name leads to another node, which responds. That may be a member of this
// cluster, or a neighbour: a node of another cluster, with the same id.

// rollingMove returns the step that restarts all nodes in turn, each at another address.
func (c *Cluster) rollingMove() Action {
	isAllowed := func(*Node) bool { return c.reusesAddresses }
	return Action{Name: "rolling-new-ip", Step: true, OneRunIn: 1, Allowed: isAllowed, Do: func(r Random, _ *Node) {
		const cacheUnits = 3
		cacheTime := r.UpTo(cacheUnits * c.Unit)
		hasNeighbours := r.OneIn(2)
		c.Settle() // an empty node would rightly join a neighbour
		for _, n := range c.Nodes {
			if c.Calm() {
				break
			}
			c.move(n, n.Name, cacheTime)
			if hasNeighbours {
				c.startNeighbour(n.ID)
			}
			c.keepProbing(cacheTime)
			c.Await(n)
		}
		c.Sleep(cacheTime)
	}}
}

// keepProbing makes calls at every node for some time, so that each forwards some while names are outdated.
func (c *Cluster) keepProbing(d time.Duration) {
	until := c.Now() + d
	for _, n := range c.Nodes {
		c.Go(func() {
			for ; c.Now() < until && !c.Calm(); c.Sleep(c.Unit / 4) {
				c.Probe(n) // it may well fail now
			}
		})
	}
}

// startNeighbour starts the only node of another cluster, at the address that was given up last. It runs until the end.
func (c *Cluster) startNeighbour(id int) {
	neighbour := Node{Name: c.newName()}
	p := c.Start(c.World.NewComputerInPool(neighbour.Name))
	cfg := node.Config{
		ID: core.ReplicaID(id), ClusterID: "neighbour", Dir: DataDir, Listen: neighbour.Addr(),
		Voters: []node.Voter{{ID: core.ReplicaID(id), Addr: neighbour.Addr()}},
		Host:   p.Host, Logger: slog.New(slog.DiscardHandler),
		OnCall: func(_ context.Context, request []byte) []byte {
			if isMeantForMember := len(request) > 0; isMeantForMember { // an empty one asks who is there
				c.Locked(func() { c.Failf("misdirected", "a call for node %d has reached another cluster's node", id) })
			}
			return nil
		},
	}
	c.Must(c.CallIn(p, 0, func(context.Context) error {
		started, err := node.Start(cfg)
		if err == nil {
			context.AfterFunc(p.Context, func() { started.Close() })
		}
		return err
	}))
	c.Counts["action: another cluster's node takes an address"]++
}
