package flow

import (
	"cmp"
	"container/list"
	"context"
	"sync"
	"time"
)

const (
	// MaxBytes bounds the commands in flight. A larger command is sent alone.
	MaxBytes = 8 << 20
	// Backlog is how much work a node's commands may queue at the machine, besides those that travel.
	Backlog = 50 * time.Millisecond
	// MinCommands is the size of the smallest window.
	MinCommands = 2
	// The window starts small, and doubles per round trip while it is in use, because a burst may cost more than
	// the earlier commands.
	firstCommands = 64
	// fastGrowth replaces the doubling while the window holds commands back. The first of their burst have been measured by then.
	fastGrowth = 16
	// maxLatency bounds the samples of latency, which may include an election.
	maxLatency = time.Second
)

// budget returns the work that keeps a machine busy. Commands complete in batches, so one round trip's worth would leave it
// idle half of the time.
func budget(trip time.Duration) time.Duration { return Backlog + 3*trip }

// ExceedsBudget reports whether some work is more than a window with a round trip holds, by half. That margin spares the
// batches of followers whose trip is only a little longer.
func ExceedsBudget(work, trip time.Duration) bool { return work > budget(trip)*3/2 }

// Window admits commands. It is safe for concurrent use.
type Window struct {
	mu              sync.Mutex
	commands, bytes int // in flight
	limit           int
	trip            time.Duration // the shortest round trip to a majority, or 0
	commit          time.Duration // the latency of a commit, which also includes flushes, or 0
	latency         time.Duration // the average latency of commands that had to wait

	// Callers are admitted in order of arrival, unless their deadline is too near for that: under overload, the oldest
	// caller would always be the one about to give up. Those become late, and get any spare room, the newest first.
	waiting, late list.List // of *waiter
}

type waiter struct {
	size     int
	arrived  time.Time
	deadline time.Time // zero: none
	admitted chan struct{}
	in       *list.List // nil once it is admitted
	at       *list.Element
}

// Ticket is the places of some commands in a Window.
type Ticket struct {
	commands, size int
	began          time.Time // zero unless a command had to wait
	full           bool
}

// Add merges another ticket into t.
func (t *Ticket) Add(other Ticket) {
	t.commands, t.size = t.commands+other.commands, t.size+other.size
	if t.began.IsZero() {
		t.began = other.began
	}
}

// Full reports whether the window has refused to extend the ticket.
func (t Ticket) Full() bool { return t.full }

// NewWindow returns an empty window.
func NewWindow() *Window { return &Window{limit: firstCommands} }

// Enter waits until there is room for a command. It fails only if the context ends.
func (w *Window) Enter(ctx context.Context, size int) (Ticket, error) {
	return w.EnterSince(ctx, size, time.Time{})
}

// EnterSince is Enter for a caller that has waited elsewhere since a time, unless that is zero. It goes before those
// that have arrived later.
func (w *Window) EnterSince(ctx context.Context, size int, arrived time.Time) (Ticket, error) {
	if err := ctx.Err(); err != nil {
		return Ticket{}, err
	}
	w.mu.Lock()
	if w.waiting.Len()+w.late.Len() == 0 && w.fits(size) {
		w.commands, w.bytes = w.commands+1, w.bytes+size
		w.mu.Unlock()
		return Ticket{commands: 1, size: size}, nil
	}
	me := &waiter{size: size, arrived: cmp.Or(arrived, time.Now()), admitted: make(chan struct{}), in: &w.waiting}
	me.deadline, _ = ctx.Deadline()
	me.at = w.waiting.PushBack(me)
	for before := me.at.Prev(); before != nil && before.Value.(*waiter).arrived.After(me.arrived); before = me.at.Prev() {
		w.waiting.MoveBefore(me.at, before)
	}
	w.admit()
	w.mu.Unlock()
	select {
	case <-me.admitted:
		return Ticket{commands: 1, size: size, began: time.Now()}, nil
	case <-ctx.Done():
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if me.in != nil {
		me.in.Remove(me.at)
	} else {
		w.commands, w.bytes = w.commands-1, w.bytes-size
	}
	w.admit()
	return Ticket{}, ctx.Err()
}

// Extend adds a command to the ticket of an ordered batch if there is room, without waiting. Such a batch stands for many
// callers, and only one is in flight. So it may always have half a window, also beside a full one.
func (w *Window) Extend(t *Ticket, size int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	share := w.limit / 2
	isFree := w.waiting.Len()+w.late.Len() == 0 && w.fits(size)
	isWithinShare := t.commands < share && w.commands < w.limit+share && w.bytes+size <= MaxBytes
	if !isFree && !isWithinShare {
		t.full = true
		return false
	}
	w.commands, w.bytes = w.commands+1, w.bytes+size
	t.commands, t.size = t.commands+1, t.size+size
	return true
}

// Leave frees a ticket's places, once the machine has no more work with them. cost is the time that the leader's
// machine takes per command, or 0 if that is unknown.
func (w *Window) Leave(t Ticket, cost time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !t.began.IsZero() {
		w.latency += (min(time.Since(t.began), maxLatency) - w.latency) / 8
	}
	if cost > 0 {
		isCongested := t.full || w.waiting.Len()+w.late.Len() > 0
		if isCongested && w.commands >= w.limit {
			w.limit += (fastGrowth - 1) * t.commands
		} else if isCongested || 2*w.commands >= w.limit {
			w.limit += t.commands
		}
		w.limit = max(MinCommands, min(w.limit, int(budget(max(w.trip, w.commit))/cost)))
	}
	w.commands, w.bytes = w.commands-t.commands, w.bytes-t.size
	w.admit()
}

// GiveBack frees the places of commands that were not sent.
func (w *Window) GiveBack(t Ticket) { w.Leave(Ticket{commands: t.commands, size: t.size}, 0) }

// Trip returns how long a command takes without any wait for the machine, or 0 if that has not been measured.
func (w *Window) Trip() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return max(w.trip, w.commit)
}

// Congested reports whether callers wait.
func (w *Window) Congested() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.waiting.Len()+w.late.Len() > 0
}

// AddTrip records the latency of a request that reached a majority, and did not wait for the machine.
func (w *Window) AddTrip(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trip = min(cmp.Or(w.trip, maxLatency), max(took, 1)) // 0 would mean unmeasured
}

// SetCommit records how long the leader takes to commit a command, without any wait for the machine.
func (w *Window) SetCommit(takes time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	// A leader refuses commands once its machine is a second behind.
	w.commit = min(takes, maxLatency/4)
}

// Reset forgets the measured latencies, for a new leader.
func (w *Window) Reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.trip, w.commit, w.latency = 0, 0, 0
}

func (w *Window) fits(size int) bool {
	return w.commands == 0 || w.commands < w.limit && w.bytes+size <= MaxBytes
}

// admit admits waiting callers while there is room.
func (w *Window) admit() {
	for w.commands < w.limit && w.waiting.Len()+w.late.Len() > 0 {
		next := w.next()
		if !w.fits(next.size) {
			return
		}
		next.in.Remove(next.at)
		next.in, w.commands, w.bytes = nil, w.commands+1, w.bytes+next.size
		close(next.admitted)
	}
}

// next returns the caller whose turn it is. There must be one.
func (w *Window) next() *waiter {
	for w.waiting.Len() > 0 {
		first := w.waiting.Front().Value.(*waiter)
		if first.deadline.IsZero() || time.Until(first.deadline) > 2*max(w.latency, 2*Backlog) {
			return first
		}
		w.waiting.Remove(first.at)
		first.in, first.at = &w.late, w.late.PushBack(first)
	}
	return w.late.Back().Value.(*waiter)
}
