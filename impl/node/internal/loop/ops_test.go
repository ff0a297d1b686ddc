package loop

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/stretchr/testify/require"
)

func outcome(t *testing.T, f *Failure) bool {
	require.NotNil(t, f)
	return f.Unknown
}

// An append that may have reached the core has an unknown outcome. A read, or an operation that never left the
// queue, does not.
func TestOutcomes(t *testing.T) {
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	idle := func(room int) *Loop { // idle returns a loop that never reads its queues.
		n := newLoop(Config{}, lifecycle.New(nil))
		n.ops, n.appends = make(chan *Op, room), make(chan *Op, room)
		return n
	}
	taking := func(end func(*Loop, *Op)) *Loop { // taking returns a loop that dequeues every operation and completes none.
		n := idle(0)
		t.Cleanup(func() { n.group.Fail(nil) })
		go func() {
			for {
				var op *Op
				select {
				case op = <-n.ops:
				case op = <-n.appends:
				case <-n.group.Ctx.Done():
					return
				}
				op.taken.Store(true)
				end(n, op)
			}
		}()
		return n
	}
	do := func(n *Loop, ctx context.Context) (appended, read bool) {
		op, _ := new(Loop).NewAppend(0, [][]byte{[]byte("a")}, nil)
		return outcome(t, n.Do(ctx, op).Err), outcome(t, n.Do(ctx, NewRead()).Err)
	}
	check := func(wantAppend bool, n *Loop, ctx context.Context) {
		t.Helper()
		appended, read := do(n, ctx)
		require.Equal(t, wantAppend, appended)
		require.False(t, read)
	}
	check(false, idle(0), canceled) // the operation was never dequeued
	stopped := idle(0)
	stopped.group.Fail(nil)
	check(false, stopped, context.Background())
	soon, cancel := context.WithTimeout(context.Background(), 20*time.Millisecond)
	defer cancel()
	check(true, taking(func(*Loop, *Op) {}), soon)
	check(false, idle(2), canceled) // taken back
	ended := idle(2)
	close(ended.Ended)
	check(false, ended, context.Background())
	var once sync.Once
	check(true, taking(func(n *Loop, op *Op) {
		once.Do(func() { close(n.Ended) })
		op.stop(true)
	}), context.Background())

	// The node stops with operations pending in the core and in the queue.
	op := func(values ...string) *Op {
		o := &Op{isAppend: len(values) > 0, done: make(chan Result, 1)}
		for _, v := range values {
			o.records = append(o.records, []byte(v))
		}
		return o
	}
	ops := []*Op{op("a"), op("b"), op(), op("c"), op()}
	n := idle(2)
	l := n.stepper
	l.waiting[1], l.waiting[2] = ops[:2], ops[2:3]
	n.appends <- ops[3]
	n.ops <- ops[4]
	l.abandon()
	for i, want := range []bool{true, true, false, false, false} {
		r := <-ops[i].done
		require.ErrorIs(t, r.Err.Cause, lifecycle.ErrStopped)
		require.Equal(t, want, outcome(t, r.Err), "%d", i)
	}

	// The core's results are passed to the caller.
	var out core.Effects
	replica, err := core.New(core.Config{ID: 1}, core.DiskState{}, 0, &out)
	require.NoError(t, err)
	l = idle(0).stepper
	l.replica = replica
	for _, unknown := range []bool{true, false} {
		l.waiting[1], l.waiting[2] = ops[:2], ops[2:3]
		for id := core.ClientID(1); id <= 2; id++ {
			l.Complete(id, core.Result{Error: core.NotLeaderOrFollower, Unknown: unknown})
		}
		l.finish()
		for i, want := range []bool{unknown, unknown, false} {
			require.Equal(t, want, outcome(t, (<-ops[i].done).Err), "%d", i)
		}
	}
}

func TestBatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		two := make([][]byte, 2)
		require.False(t, newBatcher([]*Op{{records: two}}).waiting())
		require.True(t, newBatcher([]*Op{{records: two, collect: func() [][]byte { return two }}}).waiting(), "two writers share it")
		g := newBatcher([]*Op{{}, {}})
		require.False(t, g.writerDone())
		require.True(t, g.waiting())
		require.True(t, g.writerDone())
		require.False(t, g.waiting())
	})
}

// A sole voter has no timer, but its loop still steps, so the Observer sees that it is alive.
func TestStepsWithoutTimers(t *testing.T) {
	l := newLoop(Config{Start: time.Now()}, nil).stepper
	l.effects.Wake = core.Never
	require.LessOrEqual(t, l.untilWake(), StepsWithin)
}
