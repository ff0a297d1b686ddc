package embedded

// This file has the faults and operator's steps that only embedded nodes get.

import (
	"context"
	"errors"
	"slices"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// burstSize is the number of extra clients in a burst. With more, porcupine can take long for an arbitrary model.
const burstSize = 6

// actions returns the faults and steps that only an embedded node has.
func (e *Program) actions() []simcluster.Action {
	c := e.c
	isOpen := func(n *simcluster.Node) bool { return e.open(n) != nil }
	mayFlood := func(n *simcluster.Node) bool { return e.Flood > 0 && c.Counts["action: flood"] == 0 }
	oneOfThree := func(n *simcluster.Node) bool { return n.Voter && len(c.VoterNodes()) == 3 }
	mayHang := func(n *simcluster.Node) bool { return e.Flood > 0 && n.Voter && len(c.VoterNodes()) > 1 && isOpen(n) }
	ofMachine := func(name string, do func(simcluster.Random, *machine)) simcluster.Action {
		return simcluster.Action{Name: name, Step: true, Allowed: isOpen, Do: func(r simcluster.Random, n *simcluster.Node) {
			do(r, e.replicas[n].machine)
		}}
	}
	// These calls may fail under faults. What they do to the cluster is checked.
	ofNode := func(name string, do func(ctx context.Context, r *replica, other int) error) simcluster.Action {
		return simcluster.Action{Name: name, Step: true, Allowed: isOpen, Do: func(r simcluster.Random, n *simcluster.Node) {
			other := simcluster.Pick(r, c.Nodes...).ID
			if name == "transfer" {
				c.Setback()
			}
			err := e.call(n, attemptUnits, func(ctx context.Context, r *replica) error { return do(ctx, r, other) })
			c.Logf("%s returns %v", name, err)
		}}
	}
	faults := e.bursts()
	if e.Flood > 0 {
		faults = append(faults, c.Rush(e.rush), simcluster.Action{Name: "mixed-calls", EveryRun: true, Allowed: isOpen, Do: e.mixCalls})
	}
	return append(faults, []simcluster.Action{
		ofMachine("stall-machine", func(r simcluster.Random, m *machine) {
			m.stalledUntil = max(m.stalledUntil, c.Now()+c.Outage(r)) // a call that already waits does not end earlier
		}),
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
		{Name: "hang-machine", Step: true, Allowed: mayHang, Do: e.hangMachine},
		{Name: "flood", Step: true, Allowed: mayFlood, Do: e.flood},
		{Name: "remove-too-early", Step: true, Allowed: oneOfThree, Do: e.removeTooEarly},
		{Name: "back-up", Step: true, Allowed: isOpen, Do: e.backUp},
		{Name: "restore-backup", Step: true, Do: e.restoreBackup},
		{Name: "restore-survivor", Step: true, Do: e.restoreSurvivor},
		{Name: "mistake", Step: true, Allowed: isOpen, Do: e.mistake},
		{Name: "any-calls", OneRunIn: 1, Allowed: isOpen, Do: e.callAnything},
		{Name: "scheduler", OneRunIn: 1, Do: e.schedule},
		c.StartTwice(e.openAgain),
	}...)
}

// submit submits a command to a node, once, as an extra client.
func (e *Program) submit(r simcluster.Random, n *simcluster.Node) error {
	extra := &client{Program: e, id: e.Clients, random: r}
	return e.perform(n, extra.begin(Submit, e.Command(r, 0)))
}

// hangMachine blocks a voter's machine until another voter has executed a command. A leader must hand over for that.
func (e *Program) hangMachine(r simcluster.Random, n *simcluster.Node) {
	m := e.replicas[n].machine
	others := slices.DeleteFunc(e.c.VoterNodes(), func(other *simcluster.Node) bool { return other == n })
	m.hung = true
	e.c.Until("execute a command while a machine hangs", func() error { return e.submit(r, simcluster.Pick(r, others...)) })
	m.hung = false
	m.busyUntil = max(m.busyUntil, e.c.Now()) // a hung call notices only at its next poll
}

// flood slows all machines down, lets a node notice that, and submits far more than they can execute in time. The node
// must turn some of it away, since a command in the log is executed even if its caller has given up.
func (e *Program) flood(r simcluster.Random, n *simcluster.Node) {
	c, submit := e.c, func() error { return e.submit(r, n) }
	e.allSlow = true
	defer func() { e.allSlow = false }()
	measured := e.open(n)
	if submit() != nil || c.Probe(n) != nil || e.open(n) != measured {
		return
	}
	pending, refused := e.Flood, 0
	for range e.Flood {
		c.Go(func() {
			if err := submit(); err != nil && !errors.Is(err, replicated.ErrUnknown) {
				refused++
			}
			pending--
		})
	}
	for pending > 0 {
		c.Sleep(c.Unit / 10)
	}
	if refused == 0 && e.open(n) == measured {
		c.Failf("stuck", "node %d has proposed all of %d commands to a machine that cannot keep up", n.ID, e.Flood)
	}
}

// removeTooEarly removes one of three voters while another is down. That must have no effect until the other is back.
func (e *Program) removeTooEarly(_ simcluster.Random, n *simcluster.Node) {
	c := e.c
	others := slices.DeleteFunc(c.VoterNodes(), func(other *simcluster.Node) bool { return other == n })
	down, up := others[0], others[1]
	down.Held = true
	simcluster.Reset(down, 0) // so that no delayed fetch makes it look alive
	down.Computer.PowerOff(0)
	c.Await(n)
	c.Await(up)
	if e.Demote(n) == nil {
		c.Failf("lost", "the removal of node %d has succeeded without a majority", n.ID)
	}
	c.Await(up)
	down.Held = false
	c.Demote(n)
}
