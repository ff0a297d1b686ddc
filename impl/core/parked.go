package core

import (
	"slices"

	"github.com/quorate/quorate/internal/shared/event"
)

// A leader that has nothing new for a valid fetch holds its response back: it parks the fetch. The next record or commit
// then reaches the follower at once, without polling. This file decides only when the action of fetch_leader.go
// is taken a second time, to respond. That repeats an acknowledgement which is still true.
//
// Invariants:
//
//   - A parked fetch is in exactly one place: Replica.parked if it is a voter's, Replica.observers if it is an observer's
//     (observers.go), or the pipeline of its connection (pipeline_leader.go).
//   - It is answered once, unless its connection closes. A leader that steps down answers all of them (failParked).

// parkedFetch is a fetch that awaits its response.
type parkedFetch struct {
	conn        ConnID
	correlation int32
	message     Message
	// expires is the end of the longest wait. deadline is when the response is due: at first expires, and earlier once there
	// is something to send (hasten). A pipeline has its own timer, and uses neither.
	deadline, expires Ticks
}

func newParkedFetch(in *Input) parkedFetch {
	return parkedFetch{conn: in.Conn, correlation: in.Correlation, message: *in.Message}
}

// input returns the request as it arrived.
func (f *parkedFetch) input() Input {
	return Input{Kind: InputRequest, Conn: f.conn, Correlation: f.correlation, Message: &f.message}
}

// shouldPark reports whether the response to a valid fetch waits.
func (r *Replica) shouldPark(m *Message, hasRecords, awaitsTurn bool) bool {
	switch {
	case m.MaxWait == 0:
		return false
	case !hasRecords: // Kafka's only reason
		return true
	case awaitsTurn: // many observers must not delay the voters (observers.go)
		return true
	}
	// Over a long distance, a fetch may be worth more for the next records than for these (writers.go, reserve.go).
	return r.waitsForWriters(m) || r.reserve(m) > 0
}

// park ends the action without a response.
func (r *Replica) park(in *Input, fromVoter bool) {
	wait := in.Message.MaxWait
	if isReplica := in.Message.From.ID >= 0; isReplica {
		// A Kafka replica requests a 500 ms wait even if its fetch timeout is shorter.
		wait = min(wait, r.cfg.MaxFetchWait)
	}
	f := newParkedFetch(in)
	f.expires = r.now + wait
	f.deadline = f.expires
	r.hasten(&f)
	if fromVoter {
		r.parked = append(r.parked, f)
	} else {
		r.observers.park(&f)
	}
	r.finish(actHandleFetchRequest, event.Args{Park: true}, in, nil)
}

// hasten shortens a fetch's wait if there is something to send.
func (r *Replica) hasten(f *parkedFetch) {
	m := &f.message
	if r.waitsForWriters(m) {
		return
	}
	switch {
	case m.Offset < r.log.end:
		f.deadline = min(f.deadline, r.now+r.reserve(m))
	case m.HighWatermark < r.hw: // always false for NoHighWatermark
		// A commit alone waits for at least a tick. Records that arrive meanwhile share its response, which halves the
		// responses under load.
		f.deadline = min(f.deadline, r.now+max(1, r.reserve(m)))
	}
}

// wakeParked answers the voters' fetches that are due.
func (r *Replica) wakeParked() {
	kept := 0
	for i := range r.parked {
		f := &r.parked[i]
		r.hasten(f)
		if r.now >= f.deadline {
			r.completeFetch(f)
			continue
		}
		if kept != i { // avoids copying a large struct onto itself
			r.parked[kept] = *f
		}
		kept++
	}
	r.parked = r.parked[:kept]
}

// completeFetch answers a parked fetch. As in Kafka, the fetch is validated and counted again: the log may have grown
// since, or its start may have passed the fetch offset.
func (r *Replica) completeFetch(f *parkedFetch) {
	answer, readTo := r.evaluateFetch(&f.message)
	in := f.input()
	r.answerFetch(&in, &answer, readTo)
}

// parkedWake returns the next time at which a parked fetch may be due.
func (r *Replica) parkedWake() Ticks {
	wake := Never
	for i := range r.parked {
		wake = min(wake, r.parked[i].deadline)
	}
	if len(r.parked) > 0 && r.awaitsWriters() { // hasten has left their deadlines alone until then
		wake = min(wake, r.lead.returns.waitUntil)
	}
	if len(r.observers.parked) > 0 {
		wake = min(wake, r.observers.due)
	}
	for _, p := range r.pipelines {
		wake = min(wake, p.due(r))
	}
	return wake
}

// unpark forgets the fetches of a connection that was closed.
func (r *Replica) unpark(conn ConnID) {
	r.dropPipeline(conn)
	closed := func(f parkedFetch) bool { return f.conn == conn }
	r.parked = slices.DeleteFunc(r.parked, closed)
	r.observers.parked = slices.DeleteFunc(r.observers.parked, closed)
}

// failParked answers all parked fetches with NotLeaderOrFollower.
func (r *Replica) failParked() {
	for _, p := range r.pipelines {
		r.parked = append(r.parked, p.fetches...)
	}
	r.pipelines = nil
	r.parked = append(r.parked, r.observers.parked...)
	r.observers.parked = nil
	for i := range r.parked {
		in, answer := r.parked[i].input(), fetchError(NotLeaderOrFollower)
		r.answerFetch(&in, &answer, 0)
	}
	r.parked = r.parked[:0]
}
