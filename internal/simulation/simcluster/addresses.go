package simcluster

import (
	"context"
	"io"
	"log/slog"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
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
			c.Await(n)
		}
		c.Sleep(cacheTime)
	}}
}

// startNeighbour starts the only node of another cluster, at the address that was given up last. It runs until the end.
func (c *Cluster) startNeighbour(id int) {
	neighbour := Node{Name: c.newName()}
	p := c.Start(c.World.NewComputer(neighbour.Name))
	cfg := replicated.Config{
		ID: id, Dir: DataDir, Addr: neighbour.Addr(), Bootstrap: true, Machine: stateless{},
		Logger: slog.New(slog.DiscardHandler),
		Tune:   func(cfg *node.Config) { cfg.Host = p.Host },
	}
	c.Must(c.CallIn(p, 0, func(ctx context.Context) error {
		opened, err := replicated.Open(ctx, cfg)
		if err == nil {
			context.AfterFunc(p.Context, func() { opened.Close() })
		}
		return err
	}))
	c.Counts["action: another cluster's node takes an address"]++
}

// stateless is a neighbour's machine.
type stateless struct{}

func (stateless) Apply([]byte) []byte     { return nil }
func (stateless) Query([]byte) []byte     { return nil }
func (stateless) Restore(io.Reader) error { return nil }

func (stateless) Snapshot() (func(io.Writer) error, error) {
	return func(io.Writer) error { return nil }, nil
}
