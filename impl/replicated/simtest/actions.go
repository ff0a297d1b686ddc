package simtest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/replicated"
)

// The operator never stops a majority or the last working machine. It does ask for changes of the voters that would
// leave no majority, which the cluster must refuse.

// act performs a random action, unless the cluster's state does not allow it.
func (o *operator) act() error {
	actions := []func() error{o.stop, o.stop, o.restart, o.join, o.join, o.leave, o.remove, o.transfer, o.stall, o.failSnapshots, o.restore}
	return actions[o.random.IntN(len(actions))]()
}

func (o *operator) note(format string, args ...any) {
	o.Actions = append(o.Actions, fmt.Sprintf(format, args...))
}

// pick returns a random voter that satisfies a condition, or nil.
func (o *operator) pick(is func(*member) bool) *member {
	if some := o.those(is); len(some) > 0 {
		return some[o.random.IntN(len(some))]
	}
	return nil
}

// leader returns the leader, or another running node if none is known.
func (o *operator) leader() *member {
	if m := o.pick(func(m *member) bool { return running(m) && m.node.Status().Leader == m.cfg.ID }); m != nil {
		return m
	}
	return o.pick(running)
}

// spare reports whether another voter than m has a working machine.
func (o *operator) spare(m *member) bool {
	return slices.ContainsFunc(o.voters, func(other *member) bool { return other != m && healthy(other) })
}

func (o *operator) stop() error {
	if m := o.pick(running); o.spare(m) && len(o.those(running))-1 > len(o.voters)/2 {
		o.note("stop %d", m.cfg.ID)
		o.close(m)
	}
	return nil
}

func (o *operator) restart() error {
	m := o.pick(func(m *member) bool { return !running(m) })
	if m == nil {
		return nil
	}
	o.note("restart %d", m.cfg.ID)
	m.cfg.Bootstrap, m.cfg.Join = false, nil
	for _, other := range o.those(running) {
		m.cfg.Join = append(m.cfg.Join, other.cfg.Addr)
	}
	if err := o.open(m); err != nil {
		return err
	}
	return o.within(func(ctx context.Context) error { // it must know the voters before the next action relies on it
		_, err := m.node.NewSession(ctx)
		return err
	})
}

func (o *operator) join() error {
	if len(o.voters) > o.cfg.Nodes {
		return nil
	}
	o.note("join")
	return o.add(replicated.Config{})
}

func (o *operator) leave() error {
	m := o.pick(healthy)
	return o.retire(m, fmt.Sprint("leave ", m.cfg.ID), m.node.Leave)
}

func (o *operator) remove() error {
	m, at := o.voters[o.random.IntN(len(o.voters))], o.pick(running)
	return o.retire(m, fmt.Sprintf("remove %d at %d", m.cfg.ID, at.cfg.ID), func(ctx context.Context) error { return at.node.Remove(ctx, m.cfg.ID) })
}

// retire takes a voter out of the cluster, which may refuse.
func (o *operator) retire(m *member, action string, change func(context.Context) error) error {
	if !o.spare(m) {
		return nil
	}
	o.note("%s", action)
	if err := o.within(change); errors.Is(err, replicated.ErrNoMajority) && !errors.Is(err, replicated.ErrUnknown) {
		o.note("refused")
		return nil
	} else if err != nil {
		return fmt.Errorf("%s: %w", action, err)
	}
	o.close(m)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.voters = o.those(func(other *member) bool { return other != m })
	return nil
}

func (o *operator) transfer() error {
	to, at := o.pick(running), o.pick(running)
	o.note("transfer to %d at %d", to.cfg.ID, at.cfg.ID)
	ctx, cancel := context.WithTimeout(o.ctx, attemptTimeout)
	defer cancel()
	at.node.TransferLeadership(ctx, to.cfg.ID) // it may fail, since the voter may be behind
	return nil
}

// stall ends a stall, or starts one, mostly at the leader.
func (o *operator) stall() error {
	if m := o.pick(stalled); m != nil {
		o.note("resume %d", m.cfg.ID)
		m.machine.resume()
		return nil
	}
	m := o.leader()
	if o.random.IntN(4) == 0 {
		m = o.pick(running)
	}
	if o.spare(m) {
		o.note("stall %d", m.cfg.ID)
		stall := make(chan struct{})
		m.machine.stall.Store(&stall)
	}
	return nil
}

func (o *operator) failSnapshots() error {
	o.note("fail the next snapshots")
	for _, m := range o.those(running) {
		if o.random.IntN(2) == 0 {
			m.machine.failSnapshot.Store(true)
		} else {
			m.machine.failWrite.Store(true)
		}
	}
	return nil
}

// restore replaces the cluster by a backup. Clients pause, so the backup must have every command of the history.
func (o *operator) restore() error {
	o.quiet.Lock()
	defer o.quiet.Unlock()
	m, backup := o.pick(running), o.newDir()
	o.note("restore a backup of %d", m.cfg.ID)
	if err := o.within(func(ctx context.Context) error { return m.node.Backup(ctx, backup) }); err != nil {
		return err
	}
	o.closeAll()
	err := o.createCluster(backup, o.cfg.Nodes)
	o.fail(err) // before the clients continue
	return err
}
