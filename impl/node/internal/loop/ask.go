package loop

import (
	"context"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// Other parts of the node read or change the replica between two steps. A worker runs their function during a turn, so it
// must not wait for another step.

// Ask calls f between two steps. It returns false if the node stops instead.
func (l *Loop) Ask(f func(*core.Replica)) bool { return l.ask(func(st *stepper) { f(st.replica) }) }

// AskWithin is Ask for a caller with a context. After an error, f may still run, so its results must not be used.
func (l *Loop) AskWithin(ctx context.Context, f func(*core.Replica)) error {
	asked := make(chan bool, 1)
	go func() { asked <- l.Ask(f) }()
	select {
	case ok := <-asked:
		if !ok {
			return lifecycle.ErrStopped
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ask calls f with the stepper, and waits until it has returned. It returns false if the node stops instead.
func (l *Loop) ask(f func(*stepper)) bool {
	done := make(chan struct{})
	select {
	case l.asks <- func(st *stepper) { f(st); close(done) }:
		select {
		case <-done:
			return true
		case <-l.Ended:
			return false
		}
	case <-l.group.Ctx.Done():
		return false
	}
}

// Needs returns the log offsets that a leader must retain for replicas that are catching up.
func (l *Loop) Needs() (needs []catchup.Need) {
	l.ask(func(st *stepper) {
		if st.replica.State().Role == core.Leader {
			needs = st.catchUp.Needs(l.Now())
		}
	})
	return needs
}

// Failing returns the time at which each peer became unreachable, or the zero time.
func (l *Loop) Failing() (since map[core.ReplicaID]time.Time) {
	l.ask(func(*stepper) { since = l.pool.Failing() })
	return since
}
