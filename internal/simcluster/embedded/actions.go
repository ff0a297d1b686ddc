package embedded

import (
	"context"

	"github.com/quorate/quorate/internal/simcluster"
)

// burstSize is the number of extra clients in a burst. With more, porcupine can take long for an arbitrary model.
const burstSize = 6

// actions returns the faults and steps that only an embedded node has.
func (e *Program) actions() []simcluster.Action {
	c := e.c
	isOpen := func(n *simcluster.Node) bool { return e.open(n) != nil }
	ofMachine := func(name string, do func(simcluster.Random, *machine)) simcluster.Action {
		return simcluster.Action{Name: name, Step: true, Allowed: isOpen, Do: func(r simcluster.Random, n *simcluster.Node) {
			do(r, e.replicas[n].machine)
		}}
	}
	// These calls may fail under faults. What they do to the cluster is checked.
	ofNode := func(name string, do func(ctx context.Context, r *replica, other int) error) simcluster.Action {
		return simcluster.Action{Name: name, Step: true, Allowed: isOpen, Do: func(r simcluster.Random, n *simcluster.Node) {
			other := simcluster.Pick(r, c.Nodes...).ID
			err := e.call(n, attemptUnits, func(ctx context.Context, r *replica) error { return do(ctx, r, other) })
			c.Logf("%s returns %v", name, err)
		}}
	}
	return []simcluster.Action{
		ofMachine("stall-machine", func(r simcluster.Random, m *machine) { m.stalledUntil = c.Now() + c.Outage(r) }),
		ofMachine("fail-snapshot", func(r simcluster.Random, m *machine) { m.failSnapshot, m.failWrite = r.OneIn(2), true }),
		ofMachine("overload", func(r simcluster.Random, m *machine) {
			m.slowUntil = c.Now() + c.Outage(r)
			for i := range burstSize {
				extra := &client{Program: e, id: e.Clients + i, random: r.Fork()}
				c.Go(func() { extra.operate() })
			}
		}),
		ofNode("snapshot", func(ctx context.Context, r *replica, _ int) error { return r.Snapshot(ctx) }),
		ofNode("transfer", func(ctx context.Context, r *replica, to int) error { return r.TransferLeadership(ctx, to) }),
		ofNode("lags", func(ctx context.Context, r *replica, _ int) error {
			_, err := r.Lags(ctx)
			return err
		}),
		{Name: "back-up", Step: true, Allowed: isOpen, Do: e.backUp},
		{Name: "restore-backup", Step: true, Do: e.restoreBackup},
		{Name: "restore-survivor", Step: true, Do: e.restoreSurvivor},
		{Name: "mistake", Step: true, Allowed: isOpen, Do: e.mistake},
	}
}
