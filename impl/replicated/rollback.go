package replicated

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// rollback returns a machine in memory to its first state, so that no log is applied to a machine that already has it. That is
// due after a failed Open, and when a later node of this process replays a log on the same machine. That node cannot resume where
// this one has ended, since the user may empty the machine between them.
//
// Nothing is saved for a DiskMachine, which resumes from its index, or for a machine that loads a snapshot before its first
// command, as it will again.
type rollback struct {
	user StateMachine
	// earlier is the first state, if the machine may hold what an earlier node has left. Otherwise captured is, once there is one.
	// isSettled is set when the machine is about to leave that state. Once the replica runs, they belong to the machine's goroutine.
	earlier, captured *savedState
	isSettled         bool
	first             atomic.Pointer[savedState]
	// unusable is why the machine could not return to earlier, until it loads a snapshot.
	unusable atomic.Pointer[error]
}

// savedState is a snapshot, or the reason why there is none.
type savedState struct {
	snapshot []byte
	err      error
}

func newRollback(user StateMachine) *rollback {
	if _, onDisk := user.(DiskMachine); onDisk {
		return &rollback{user: user, isSettled: true}
	}
	return &rollback{user: user}
}

// useCluster precedes the start. A node that has created its cluster imports the machine's present state.
func (r *rollback) useCluster(id string, hasCreatedIt bool) {
	if !r.isSettled {
		r.earlier = firstStateOf(r.user, id, hasCreatedIt)
	}
}

// hideEarlierState precedes all records, since a log without commands never calls the machine. If there is no first state to return
// to, the machine answers no query until it has loaded a snapshot, and a batch or a linearizable query that comes first stops the node.
func (r *rollback) hideEarlierState(machine *session.Machine) {
	if r.isSettled || r.earlier == nil || r.unusable.Load() != nil {
		return
	}
	if err := r.returnToFirst(machine); err != nil {
		r.isSettled = false
		r.first.Store(nil)
		r.unusable.Store(&err)
	}
}

// returnToFirst restores the first state of a used machine.
func (r *rollback) returnToFirst(machine *session.Machine) error {
	r.isSettled = true
	r.first.Store(r.earlier)
	if err := machine.Replace(r.restore); err != nil {
		return fmt.Errorf("an earlier node has used Config.Machine, so use a new one: %w", err)
	}
	r.unusable.Store(nil)
	return nil
}

// capture takes the snapshot of the first state, if that is still due. It is first called when the node learns of a leader,
// since a later snapshot might have to wait for a long query.
func (r *rollback) capture(machine *session.Machine) {
	if !r.isSettled && r.earlier == nil && r.captured == nil {
		r.captured = captureFirst(machine)
	}
}

// noteLoad precedes each load of a snapshot.
func (r *rollback) noteLoad() {
	if !r.isSettled && r.earlier == nil {
		noteUsed(r.user, cmp.Or(r.captured, &savedState{err: errors.New("that node began with a snapshot of the cluster instead")}))
	}
	r.isSettled = true
	r.unusable.Store(nil)
}

// before precedes each batch. It returns a used machine to its first state, or saves that state before the first command.
func (r *rollback) before(b node.Batch, machine *session.Machine) error {
	switch {
	case r.isSettled:
	case r.earlier != nil:
		return r.returnToFirst(machine)
	case slices.ContainsFunc(b.Records, hasUserCommand):
		r.leaveFirstState(machine)
	}
	return nil
}

// leaveFirstState precedes the first change of the machine.
func (r *rollback) leaveFirstState(machine *session.Machine) {
	if !r.isSettled {
		r.first.Store(r.firstState(machine))
		r.isSettled = true
		noteUsed(r.user, r.first.Load())
	}
}

// firstState returns the first state of a machine in memory that has not loaded a snapshot.
func (r *rollback) firstState(machine *session.Machine) *savedState {
	r.capture(machine)
	return cmp.Or(r.earlier, r.captured)
}

// captureFirst tries a few times. A machine without snapshots may still join, so it then gives up.
func captureFirst(machine *session.Machine) *savedState {
	var err error
	for _, pause := range []time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond} {
		time.Sleep(pause)
		var state limitedBuffer
		err = session.Recovering(func() error { return machine.WriteState(&state) })
		if state.isTooLarge {
			return &savedState{err: errLargeFirstState}
		} else if err == nil {
			return &savedState{snapshot: state.bytes}
		}
	}
	return &savedState{err: err}
}

// maxFirstState keeps a node from holding a second copy of imported data for as long as its machine lives.
const maxFirstState = 16 << 20

var errLargeFirstState = fmt.Errorf("it exceeds %d MiB", maxFirstState>>20)

// limitedBuffer collects a snapshot of up to maxFirstState bytes.
type limitedBuffer struct {
	bytes      []byte
	isTooLarge bool
}

func (s *limitedBuffer) Write(p []byte) (int, error) {
	if s.isTooLarge = s.isTooLarge || len(s.bytes)+len(p) > maxFirstState; s.isTooLarge {
		return 0, errLargeFirstState
	}
	s.bytes = append(s.bytes, p...)
	return len(p), nil
}

// hasUserCommand is false for the records that open a session, and for [node.Config].NoOp.
func hasUserCommand(r node.Record) bool {
	h, _, isCommand := session.ParseCommand(r.Value)
	return isCommand && h.ID != session.ID{}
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
