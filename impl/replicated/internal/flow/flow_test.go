package flow

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// server is a machine on a virtual clock, behind a network with a round trip.
type server struct {
	cost, trip time.Duration
	log        chan chan struct{}
	meter      Meter
	executed   atomic.Int64
}

func newServer(t *testing.T, cost, trip time.Duration) *server {
	s := &server{cost: cost, trip: trip, log: make(chan chan struct{}, 100_000)}
	go func() {
		for done := range s.log {
			time.Sleep(s.cost)
			s.meter.Add(1, s.cost)
			s.executed.Add(1)
			close(done)
		}
	}()
	t.Cleanup(func() { close(s.log); time.Sleep(time.Hour) })
	return s
}

func (s *server) call(ctx context.Context, w *Window) bool {
	ticket, err := w.Enter(ctx, 1)
	if err != nil {
		return false
	}
	w.AddTrip(s.trip)
	time.Sleep(s.trip)
	done := make(chan struct{})
	s.log <- done
	select {
	case <-done:
		w.Leave(ticket, s.meter.Cost())
		return true
	case <-ctx.Done():
		go func() { <-done; w.Leave(ticket, s.meter.Cost()) }()
		return false
	}
}

// At three times the capacity, nearly all of the capacity goes to calls that succeed.
func TestOverload(t *testing.T) {
	for _, c := range []struct {
		nodes          int
		trip, deadline time.Duration
	}{{1, time.Millisecond, time.Second}, {3, time.Millisecond, 300 * time.Millisecond}, {3, 50 * time.Millisecond, time.Second}, {5, time.Millisecond, 5 * time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			s, windows := newServer(t, 10*time.Millisecond, c.trip), make([]*Window, c.nodes)
			for i := range windows {
				windows[i] = NewWindow()
			}
			var succeeded atomic.Int64
			var calls sync.WaitGroup
			for i := range 3000 {
				calls.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), c.deadline)
					defer cancel()
					if s.call(ctx, windows[i%c.nodes]) {
						succeeded.Add(1)
					}
				})
				time.Sleep(10 * time.Millisecond / 3)
			}
			calls.Wait()
			time.Sleep(time.Minute)
			require.Greater(t, succeeded.Load(), int64(950), "%+v", c)
			require.Less(t, s.executed.Load()-succeeded.Load(), succeeded.Load()/10, "wasted work: %+v", c)
		})
	}
}

// Callers without a deadline all get their turn, and keep a distant machine busy.
func TestWaitingCallersKeepTheMachineBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, w, began := newServer(t, 100*time.Microsecond, 200*time.Millisecond), NewWindow(), time.Now()
		var calls sync.WaitGroup
		for range 4000 {
			calls.Go(func() {
				for range 20 {
					s.call(t.Context(), w)
				}
			})
		}
		calls.Wait()
		require.Less(t, time.Since(began), 10*time.Second, "the machine needs 8 s")
	})
}

func TestBytesAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWindow()
		first, err := w.Enter(t.Context(), MaxBytes+1)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err = w.Enter(ctx, 1)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		w.Leave(first, 0)
		_, err = w.Enter(ctx, 1)
		require.ErrorIs(t, err, context.DeadlineExceeded, "the context has ended")
		require.Zero(t, w.commands+w.bytes+w.waiting.Len()+w.late.Len())
	})
}

// On a slow disk, a read's round trip is much shorter than a commit.
func TestWindowCoversSlowCommits(t *testing.T) {
	const cost, commit = time.Millisecond, 100 * time.Millisecond
	w := NewWindow()
	w.AddTrip(time.Millisecond)
	w.SetCommit(commit)
	var ticket Ticket
	for range 10 { // it grows in each round
		w.Leave(ticket, cost)
		for ticket = (Ticket{}); w.Extend(&ticket, 1); {
		}
	}
	require.Equal(t, Backlog+3*commit, time.Duration(ticket.commands)*cost)
}

func TestCallerThatGivesUpAsItIsAdmittedKeepsNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWindow()
		first, err := w.Enter(t.Context(), MaxBytes)
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { _, err = w.Enter(ctx, 1) }()
		synctest.Wait()

		w.mu.Lock() // the first command leaves after the cancellation, but before the caller has left the queue
		cancel()
		w.commands, w.bytes = w.commands-first.commands, w.bytes-first.size
		w.admit()
		w.mu.Unlock()
		synctest.Wait()
		require.ErrorIs(t, err, context.Canceled)
		require.Equal(t, []int{0, 0}, []int{w.commands, w.bytes})
	})
}
