package order

// This file chooses the node whose event is validated next.

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/traces/internal/step"
)

// Sender tracks the sent messages, in the states that explain the events so far.
type Sender interface {
	// Sent reports whether the message that node n receives next has been sent. With again, that includes a message
	// that another event has already received.
	Sent(n int, again bool) bool
	// Send tries hidden steps that send a message which one of the nodes is waiting for. It reports whether it
	// found such steps.
	Send(waiting []int) bool
}

// Choose returns a node whose next event can be taken, because the message that the event receives has been sent.
// It keeps choosing the same node while possible. If hidden steps are allowed, it delays a restart until no other
// node can continue, since hidden steps may be needed before the restart.
func (q *Queue) Choose() int {
	if len(q.Unlogged) > 0 {
		return q.chooseHidden()
	}
	if q.CanTake(q.at, false) {
		return q.at
	}
	if n := q.firstReady(false); n >= 0 {
		return n
	}
	if n := q.ending(); n >= 0 {
		return n
	}
	return q.firstReady(true)
}

// firstReady returns the first node whose next event can be taken.
func (q *Queue) firstReady(again bool) int {
	for n := range q.Members.IDs {
		if q.CanTake(n, again) {
			q.at = n
			return n
		}
	}
	return -1
}

// ending returns a node whose next event ends its recording. Such an event is taken only when no other node can
// continue, since the node's state is unknown afterwards.
func (q *Queue) ending() int {
	for n := range q.Members.IDs {
		if d := &q.Nodes[n]; d.Ready && d.Event.Detach != nil {
			return n
		}
	}
	return -1
}

// CanTake reports whether node n's next event does not wait for a message.
func (q *Queue) CanTake(n int, again bool) bool {
	d := &q.Nodes[n]
	return d.Ready && d.Event.Detach == nil && (!step.Receives(&d.Event) || q.By.Sent(n, again))
}

// chooseHidden is like Choose, for runs in which some received messages have no sending event. A process most
// likely sent these messages just before it died, so restarts are delayed until no other node can continue.
func (q *Queue) chooseHidden() int {
	for {
		for n := range q.Members.IDs {
			if q.CanTake(n, false) && !q.Restarts(n) {
				return n
			}
		}
		if n := q.ending(); n >= 0 {
			return n
		}
		if !q.findHidden(true) && !q.findHidden(false) {
			break
		}
	}
	owing := func(n int) bool {
		for id := range q.Unlogged {
			if id.Sender() == q.Members.IDs[n] {
				return true
			}
		}
		return false
	}
	last := -1
	for n := range q.Members.IDs {
		if q.CanTake(n, false) {
			if !owing(n) {
				return n
			}
			last = n
		}
	}
	return last
}

// Restarts reports whether a node's next event begins a new incarnation.
func (q *Queue) Restarts(n int) bool {
	d := &q.Nodes[n]
	return d.Ready && d.Inc != 0 && d.Event.Inc != d.Inc
}

// findHidden looks for hidden steps that send an awaited message. With ending, it tries only senders whose
// incarnation has no more events.
func (q *Queue) findHidden(ending bool) bool {
	var waiting []int
	for n := range q.Members.IDs {
		d := &q.Nodes[n]
		if !d.Ready || !step.Receives(&d.Event) || q.CanTake(n, false) {
			continue
		}
		s := q.Members.Index(step.IDOf(d.Event.Recv).Sender())
		if s >= 0 && (!ending || q.Nodes[s].Ended || q.Restarts(s)) {
			waiting = append(waiting, n)
		}
	}
	// Try responses first, and then requests in the order of their correlation ids.
	slices.SortStableFunc(waiting, func(a, b int) int {
		x, y := step.IDOf(q.Nodes[a].Event.Recv), step.IDOf(q.Nodes[b].Event.Recv)
		if x.Response || y.Response {
			return 0
		}
		return cmp.Compare(x.Corr, y.Corr)
	})
	return q.By.Send(waiting)
}
