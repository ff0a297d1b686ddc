package core

import (
	"math"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// Pipelined fetches (docs/pipelining.md). While it is distant, the leader grants voters a window
// of fetches in flight on one connection. It parks each, which counts its offset as progress, and
// answers them in order, each from where the previous response ended.

// MaxFetchWindow is the most fetches that a follower has in flight.
const MaxFetchWindow = 32

// pipeline is a leader's state for one connection with pipelined fetches.
type pipeline struct {
	conn     ConnID
	from     ReplicaKey
	fetches  []fetchRequest // unanswered, oldest first
	deadline Ticks          // deadline of the oldest fetch
	next     Offset         // where the next response begins
	serving  bool           // next is unknown until InputFetchServed
	unacked  []served
	bytes    int64  // of unacked
	sentHW   Offset // the high watermark that the follower will have
	granted  bool   // the follower was told of its window; until then it has only one fetch
	closing  bool   // the follower was asked to return to one fetch at a time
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
// if the fetch must be handled without pipelining. answer is the result of fetchRequest.
func (r *Replica) parkPipelined(in *Input, answer *Message) bool {
	m, p := in.Message, r.pipelineOf(in.Conn)
	if p != nil && (!m.Pipelined || answer.Error != None) {
		r.dropPipeline(in.Conn)
		p = nil
	}
	if p == nil {
		wanted := m.Pipelined || m.Window > 0 && r.Distant()
		if !wanted || r.cfg.FetchWindow < 2 || !answer.continuesLog() || m.Offset == 0 || m.MaxWait == 0 || voterIndex(r.voters, m.From) < 0 {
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
	p.fetches = append(p.fetches, fetchRequest{conn: in.Conn, correlation: in.Correlation, message: *m})
	r.finish(actHandleFetchRequest, event.Args{Park: true}, in, nil)
	return true
}

// continuesLog reports whether a Fetch response accepts the position of its request.
func (m *Message) continuesLog() bool {
	return m.Error == None && m.Diverging.Epoch < 0 && m.SnapshotID == NoSnapshot
}

// fetchServed records where the driver ended a pipelined response.
func (r *Replica) fetchServed(in *Input) {
	if p := r.pipelineOf(in.Conn); p != nil && p.serving {
		r.assert(in.End > p.next && in.End <= r.log.end, "a response ends outside its requested range")
		p.serving, p.next, p.bytes = false, in.End, p.bytes+in.Size
		p.unacked = append(p.unacked, served{end: in.End, bytes: in.Size})
	}
}

// wakePipelines answers the pipelined fetches that are due.
func (r *Replica) wakePipelines() {
	for _, p := range r.pipelines {
		p.closing = p.closing || !r.Distant() && p.next == r.log.end
		// Spend a fetch on a high watermark update only if enough fetches remain for records.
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
	case p.closing:
		return r.now
	case p.next >= r.log.end:
		return p.deadline
	case p.bytes < max(1, int64(p.fetches[0].message.MaxBytes)):
		return r.now
	}
	return Never // until the follower acknowledges more
}

// answerPipelined answers the oldest fetch. Its offset is old, so it counts neither as progress nor
// for check-quorum.
func (r *Replica) answerPipelined(p *pipeline) {
	f := p.fetches[0]
	p.fetches, p.granted = p.fetches[1:], true
	m := &f.message
	p.deadline = r.now + min(m.MaxWait, r.cfg.MaxFetchWait)
	answer, readTo := r.validateFetch(m), Offset(0)
	answer.Offset, answer.LastEpoch = m.Offset, m.LastEpoch
	answer.Window = r.cfg.FetchWindow
	if p.closing {
		answer.Window = 1
	}
	if answer.continuesLog() { // otherwise the log start has passed the fetch position
		p.next = max(p.next, m.Offset)
		answer.Offset, answer.LastEpoch, p.sentHW = p.next, r.log.epochBefore(p.next), r.hw
		p.serving = p.next < r.log.end
		if p.serving {
			readTo = r.log.end
		}
	}
	r.answerFetch(&Input{Kind: InputRequest, Conn: f.conn, Correlation: f.correlation, Message: m}, &answer, readTo)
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

// The remaining functions are the follower's side of pipelining.

// fillWindow sends fetches until as many are in flight as the leader has granted. It returns false if
// no window is open. Like any fetch, they wait until the log is durable.
func (r *Replica) fillWindow() bool {
	if r.role != Follower || r.self < 0 {
		return false
	}
	p := r.peer(r.leader)
	if p.window < 2 {
		return false
	}
	for r.log.settled() && (!p.busy || 1+p.queued < p.window) {
		r.sendFetch(p)
	}
	return true
}

// acceptPosition reports whether a Fetch response without an error refers to the end of the log.
// sent is the peer as it was before the response.
func (r *Replica) acceptPosition(sent *peer, m *Message) bool {
	if m.Window == 0 {
		return sent.offset != UnknownOffset
	}
	if m.Offset == r.log.end && m.LastEpoch == r.log.lastEpoch() && (m.continuesLog() || r.log.settled()) {
		return true
	}
	if m.SnapshotID != NoSnapshot && m.Offset < r.log.end {
		r.keepWindow(sent, m) // the leader's log start has passed an old fetch
		r.follow.deadline = r.now + r.cfg.FetchTimeout
	} else {
		r.backOff(r.peer(sent.id))
	}
	return false
}

// keepWindow keeps waiting for the remaining fetches after a pipelined response. Any other outcome abandons those
// fetches and their connection.
func (r *Replica) keepWindow(sent *peer, m *Message) {
	if m.Window == 0 || r.cfg.FetchWindow < 2 {
		return
	}
	p := r.peer(sent.id)
	p.window = min(m.Window, MaxFetchWindow)
	if sent.queued > 0 {
		p.busy, p.queued, p.offset = true, sent.queued-1, UnknownOffset
		p.correlation, p.deadline = (sent.correlation+1)&math.MaxInt32, r.now+r.cfg.RequestTimeout
	}
}
