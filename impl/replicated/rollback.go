package replicated

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// rollback returns a machine in memory to its first state after a failed Open. The next Open would otherwise apply the log to
// a machine that already has it. That Open cannot resume where this one has ended, since the user may empty the machine between them.
//
// Nothing is saved for a DiskMachine, which resumes from its index, or for a machine that loads a snapshot before its first
// command, as it will again.
type rollback struct {
	user StateMachine
	// admitted is closed when Open has succeeded, or waits for commands to be executed.
	admitted      chan struct{}
	admitCommands func()
	hasOpened     atomic.Bool
	// isSettled belongs to the machine's goroutine. It is set when the first state has been saved, or is not needed.
	isSettled bool
	first     atomic.Pointer[savedState]
}

// savedState is a snapshot, or the reason why there is none.
type savedState struct {
	snapshot []byte
	err      error
}

// openPatience is how long the first command waits for Open to return. A restart then needs no snapshot.
const openPatience = 100 * time.Millisecond

func newRollback(user StateMachine) *rollback {
	_, onDisk := user.(DiskMachine)
	r := &rollback{user: user, admitted: make(chan struct{}), isSettled: onDisk}
	r.admitCommands = sync.OnceFunc(func() { close(r.admitted) })
	return r
}

// noteLoad precedes each load of a snapshot.
func (r *rollback) noteLoad() { r.isSettled = true }

// before precedes each batch. It saves the state if that has the first command, and Open may still fail.
func (r *rollback) before(b node.Batch, machine *session.Machine) {
	if r.isSettled || !slices.ContainsFunc(b.Records, hasUserCommand) {
		return
	}
	r.isSettled = true
	select {
	case <-r.admitted:
	case <-time.After(openPatience):
	}
	if r.hasOpened.Load() {
		return
	}
	r.first.Store(captureFirst(machine))
	if r.hasOpened.Load() { // forget may have run meanwhile
		r.first.Store(nil)
	}
}

// captureFirst tries a few times. A machine without snapshots may still join, so it then gives up.
func captureFirst(machine *session.Machine) *savedState {
	var err error
	for _, pause := range []time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond} {
		time.Sleep(pause)
		var snapshot bytes.Buffer
		if err = session.Recovering(func() error { return machine.WriteState(&snapshot) }); err == nil {
			return &savedState{snapshot: snapshot.Bytes()}
		}
	}
	return &savedState{err: err}
}

// hasUserCommand is false for the records that open a session, and for [node.Config].NoOp.
func hasUserCommand(r node.Record) bool {
	h, _, isCommand := session.ParseCommand(r.Value)
	return isCommand && h.ID != session.ID{}
}

// forget follows a successful Open.
func (r *rollback) forget() {
	r.hasOpened.Store(true)
	r.first.Store(nil)
	r.admitCommands()
}

// isNeeded reports whether the machine may have left its first state.
func (r *rollback) isNeeded() bool { return r.first.Load() != nil }

// restore restores the first state. No other call of the machine may be running.
func (r *rollback) restore() error {
	first := r.first.Load()
	if first.err != nil {
		return fmt.Errorf("take a snapshot of the empty machine: %w", first.err)
	}
	if err := session.Recovering(func() error { return r.user.Restore(bytes.NewReader(first.snapshot)) }); err != nil {
		return fmt.Errorf("restore the snapshot of the empty machine: %w", err)
	}
	return nil
}
