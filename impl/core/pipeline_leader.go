package core

import (
	"slices"

	"github.com/quorate/quorate/internal/shared/event"
)

// The leader's side of pipelined fetches (docs/pipelining.md). While it is distant, the leader grants a voter a window of
// fetches in flight on one connection. It parks each, and answers them in order, each from where the previous response ended.
// For example, a follower at offset 10 has three fetches in flight, all at 10. They get the records 10 to 12, 13 to 17 and
// 18 to 20, as those are written. The follower's next fetch, at 13, acknowledges the first response.
//
// Invariants:
//
//   - Only the offset of a fetch counts as an acknowledgement, on its arrival. What the leader has sent never does.
//   - The responses of a pipeline are consecutive. The follower checks that (pipeline_follower.go).
//   - No records are sent while the unacknowledged bytes reach the MaxBytes of one fetch, unless the pipeline is closing.

// MaxFetchWindow is the most fetches that a follower has in flight.
const MaxFetchWindow = 32

// pipeline is a leader's state for one connection with pipelined fetches.
type pipeline struct {
	conn ConnID
	from ReplicaKey

	fetches  []parkedFetch // unanswered, oldest first
	deadline Ticks         // when the oldest is answered even without records
	granted  bool          // the follower was told of its window; until then it has only one fetch
	closing  bool          // the follower is asked to return to one fetch at a time

	// What has been sent. The driver limits the size of a response, so only it knows where one ends.
	next    Offset   // where the next response begins
	serving bool     // next is unknown until InputFetchServed
	sentHW  Offset   // the high watermark that the follower will have
	unacked []served // oldest first
	bytes   int64    // the sum of unacked
}

// served is a response with records.
type served struct {
	end   Offset
	bytes int64
}

func (r *Replica) pipelineOf(conn ConnID) *pipeline {
	for _, p := range r.pipelines {
		if p.conn == conn {
			return p
		}
	}
	return nil
}

func (r *Replica) dropPipeline(conn ConnID) {
	r.pipelines = slices.DeleteFunc(r.pipelines, func(p *pipeline) bool { return p.conn == conn })
}

// parkPipelined parks a fetch in its connection's pipeline, and creates the pipeline if necessary. It returns false
// if the fetch must be handled without pipelining. answer is the result of evaluateFetch.
func (r *Replica) parkPipelined(in *Input, answer *Message) bool {
	m, p := in.Message, r.pipelineOf(in.Conn)
	if p != nil && (!m.Pipelined || answer.Error != None) { // the follower has left the pipeline, or must leave it
		r.dropPipeline(in.Conn)
		p = nil
	}
	if p == nil {
		if !r.opensPipeline(m, answer) {
			return false
		}
		p = &pipeline{conn: in.Conn, from: m.From, next: m.Offset, sentHW: m.HighWatermark}
		r.pipelines = append(r.pipelines, p)
	}
	for len(p.unacked) > 0 && p.unacked[0].end <= m.Offset {
		p.bytes -= p.unacked[0].bytes
		p.unacked = p.unacked[1:]
	}
	if len(p.fetches) == 0 {
		p.deadline = r.now + min(m.MaxWait, r.cfg.MaxFetchWait)
	}
	p.fetches = append(p.fetches, newParkedFetch(in))
	r.finish(actHandleFetchRequest, event.Args{Park: true}, in, nil)
	return true
}

// opensPipeline reports whether a fetch on a connection without a pipeline starts one.
func (r *Replica) opensPipeline(m, answer *Message) bool {
	isWanted := m.Pipelined || m.Window > 0 && r.Distant()
	switch {
	case !isWanted || r.cfg.FetchWindow < 2:
		return false
	case !answer.continuesLog() || m.MaxWait == 0: // the sender needs this response before it sends another fetch
		return false
	case m.Offset == 0: // a snapshot taken meanwhile would redirect every fetch of the window (belowLog)
		return false
	}
	return voterIndex(r.voters, m.From) >= 0 // no commit waits for an observer
}

// wakePipelines answers the pipelined fetches that are due.
func (r *Replica) wakePipelines() {
	for _, p := range r.pipelines {
		if isCaughtUp := p.next == r.log.end; isCaughtUp && !r.Distant() {
			p.closing = true
		}
		// Spend a fetch on a high watermark update only if more than half of the window is parked, so that enough remain
		// for records. As in hasten, the update waits a tick for records to share its response.
		hasSpare := !p.granted || 2*len(p.fetches) > r.cfg.FetchWindow
		if p.sentHW < r.hw && hasSpare {
			p.deadline = min(p.deadline, r.now+1)
		}
		for p.due(r) <= r.now {
			r.answerPipelined(p)
		}
	}
}

// due returns when the oldest fetch is to be answered.
func (p *pipeline) due(r *Replica) Ticks {
	switch {
	case len(p.fetches) == 0 || p.serving:
		return Never
	case p.closing: // the follower's fetches must all end before it can send a plain one
		return r.now
	case p.next >= r.log.end: // there are no records to send
		return p.deadline
	case p.bytes < max(1, int64(p.fetches[0].message.MaxBytes)):
		return r.now
	}
	return Never // until the follower acknowledges more
}

// answerPipelined answers the oldest fetch. Its offset is old, so it counts neither as progress nor for check-quorum.
// The response states the position at which it applies, in Offset and LastEpoch.
func (r *Replica) answerPipelined(p *pipeline) {
	f := p.fetches[0]
	m := &f.message
	p.fetches = p.fetches[1:]
	p.granted = true
	p.deadline = r.now + min(m.MaxWait, r.cfg.MaxFetchWait)

	answer := r.validateFetch(m)
	answer.Offset, answer.LastEpoch = m.Offset, m.LastEpoch
	answer.Window = r.cfg.FetchWindow
	if p.closing {
		answer.Window = 1
	}
	readTo := Offset(0)
	if answer.continuesLog() { // otherwise the log start has passed the fetch position
		p.next = max(p.next, m.Offset)
		answer.Offset, answer.LastEpoch = p.next, r.log.epochBefore(p.next)
		p.sentHW = r.hw
		p.serving = p.next < r.log.end
		if p.serving {
			readTo = r.log.end
		}
	}
	in := f.input()
	r.answerFetch(&in, &answer, readTo)
}

// fetchServed records where the driver ended a pipelined response.
func (r *Replica) fetchServed(in *Input) {
	if p := r.pipelineOf(in.Conn); p != nil && p.serving {
		r.assert(in.End > p.next && in.End <= r.log.end, "a response ends outside its requested range")
		p.serving = false
		p.next = in.End
		p.bytes += in.Size
		p.unacked = append(p.unacked, served{end: in.End, bytes: in.Size})
	}
}

// unackedBytes returns the size of the pipelined responses that a voter has not acknowledged.
func (r *Replica) unackedBytes(voter ReplicaKey) (bytes int64) {
	for _, p := range r.pipelines {
		if voter.matches(p.from) {
			bytes = max(bytes, p.bytes)
		}
	}
	return bytes
}
