package embedded

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// An application may call any method of its node at any moment, with any deadline, also while the node closes and after that.

// stranger is the id of no node.
const stranger = 99

// method makes a call whose outcome may be any, with a context that [callContext] watches.
type method func(ctx context.Context, r *replica, other int)

// methods has the exported methods of a node that take no command or query, except for Close and Leave. The application
// calls Close, and the operator calls Leave, and Remove and ForceRemove with the id of a voter.
var methods = map[string]method{
	"Backup": func(ctx context.Context, r *replica, _ int) {
		r.Backup(ctx, fmt.Sprint("/backup-", time.Now().UnixNano()))
	},
	"Done":        func(_ context.Context, r *replica, _ int) { r.Done() },
	"Err":         func(_ context.Context, r *replica, _ int) { r.Err() },
	"ForceRemove": func(ctx context.Context, r *replica, _ int) { r.ForceRemove(ctx, stranger) },
	"Lags":        func(ctx context.Context, r *replica, _ int) { r.Lags(ctx) },
	"Leaders": func(ctx context.Context, r *replica, _ int) {
		for range r.Leaders(ctx) {
		}
	},
	"NewSession":         func(ctx context.Context, r *replica, _ int) { r.NewSession(ctx) },
	"Remove":             func(ctx context.Context, r *replica, _ int) { r.Remove(ctx, stranger) },
	"Snapshot":           func(ctx context.Context, r *replica, _ int) { r.Snapshot(ctx) },
	"Status":             func(_ context.Context, r *replica, _ int) { r.Status() },
	"TransferLeadership": func(ctx context.Context, r *replica, to int) { r.TransferLeadership(ctx, to) },
}

// anyCalls is the number of calls in [Program.callAnything].
const anyCalls = 12

// callAnything begins random calls at a node within a quarter of a unit. Their deadlines fall into each part of their work.
func (e *Program) callAnything(r simcluster.Random, n *simcluster.Node) {
	c, names := e.c, slices.Sorted(maps.Keys(methods))
	for range anyCalls {
		own := r.Fork()
		timeout := simcluster.Pick(r, 0, r.UpTo(4*c.Hardware.Flush), r.UpTo(20*c.Hardware.Flush), r.UpTo(8*c.Hardware.Latency), r.UpTo(c.Unit))
		c.Go(func() {
			c.Sleep(own.UpTo(c.Unit / 4))
			if own.OneIn(3) {
				e.clientAt(n, own).callWithInput(timeout)
			} else {
				e.callMethod(n, simcluster.Pick(own, names...), timeout, simcluster.Pick(own, c.Nodes...).ID)
			}
			c.Counts["checked: call of any method"]++
		})
	}
}

// callWithInput makes a call with a command or a query.
func (c *client) callWithInput(timeout time.Duration) {
	m := simcluster.Pick(c.random, Apply, Submit, applyOnce, Query, QueryStale)
	switch {
	case m == QueryStale:
		c.read(c.at, m, NoDeadline)
	case m == Query:
		c.read(c.at, m, timeout)
	default:
		o := c.begin(m, c.Command(c.random, 0))
		o.Timeout = timeout
		c.perform(c.at, o)
	}
}

func (e *Program) callMethod(n *simcluster.Node, name string, timeout time.Duration, other int) {
	r := e.open(n)
	if r == nil {
		return
	}
	r.machine.wasBackedUp = r.machine.wasBackedUp || name == "Backup"
	if name == "TransferLeadership" {
		e.c.Disturb(timeout)
		e.c.Setback()
	}
	e.c.CallIn(r.machine.process, 0, func(run context.Context) error {
		ctx := r.watch(run, name, timeout)
		defer ctx.release()
		methods[name](ctx, r, other)
		return nil
	})
}
