package core

import (
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// fetchRequest is a parked fetch, which waits for new data.
type fetchRequest struct {
	conn        ConnID
	correlation int32
	message     Message
	deadline    Ticks
	expires     Ticks // the deadline before it was hastened
}

// hasten shortens a fetch's wait if there is something to send. A higher high watermark waits for at least one
// tick: records that arrive meanwhile share the response, so a commit costs one response instead of two.
func (f *fetchRequest) hasten(r *Replica) {
	switch m := &f.message; {
	case r.waitsForWriters(m):
	case m.Offset < r.log.end:
		f.deadline = min(f.deadline, r.now+r.reserve(m))
	case m.HighWatermark < r.hw: // always false for NoHighWatermark
		f.deadline = min(f.deadline, r.now+max(1, r.reserve(m)))
	}
}

// handleFetchRequest answers or parks a fetch.
func (r *Replica) handleFetchRequest(in *Input) {
	m := in.Message
	observer := voterIndex(r.voters, m.From) < 0
	if !observer {
		r.lead.firstFetch.arrived() // even if its log diverges
	}
	awaitsTurn := observer && r.awaitsTurn(m) // before the fetch is recorded
	answer, readTo := r.fetchRequest(m)
	if r.parkPipelined(in, &answer) {
		return
	}
	mayWait := answer.continuesLog() && m.MaxWait > 0
	if mayWait && (readTo == 0 || awaitsTurn || r.waitsForWriters(m) || r.reserve(m) > 0) {
		wait := m.MaxWait
		if m.From.ID >= 0 {
			// A Kafka replica requests a 500 ms wait even if its fetch timeout is shorter.
			wait = min(wait, r.cfg.MaxFetchWait)
		}
		f := fetchRequest{conn: in.Conn, correlation: in.Correlation, message: *m, deadline: r.now + wait, expires: r.now + wait}
		f.hasten(r)
		if observer {
			r.observers.park(&f)
		} else {
			r.parked = append(r.parked, f)
		}
		r.finish(actHandleFetchRequest, event.Args{Park: true}, in, nil)
		return
	}
	r.answerFetch(in, &answer, readTo)
	if answer.Error == UnknownLeaderEpoch && r.role == Leader {
		r.refusedAhead(m)
	}
}

// fetchRequest validates a fetch, records the sender's progress, and returns the response. The response is to carry
// the records from the fetch offset up to readTo, which is 0 if there are none. An invalid fetch does not count as
// progress (KAFKA-13141). (KafkaRaftClient.tryCompleteFetchRequest)
func (r *Replica) fetchRequest(m *Message) (answer Message, readTo Offset) {
	answer = r.validateFetch(m)
	if !answer.continuesLog() {
		return answer, 0
	}
	r.lead.follow(r, m.From, m.Offset)
	if i := voterIndex(r.voters, m.From); i >= 0 {
		v := &r.lead.voters[i]
		v.end, v.lastFetch, v.hasFetch = m.Offset, r.now, true
		v.response.acknowledge(r.now, m.Offset)
		r.noteQuorum(i)
		r.advanceHighWatermark()
	}
	answer.HighWatermark = r.hw
	if r.log.end <= m.Offset {
		return answer, 0
	}
	answer.Offset = m.Offset
	return answer, r.log.end
}

// validateFetch returns the response to a fetch, without records.
func (r *Replica) validateFetch(m *Message) (answer Message) {
	answer = Message{HighWatermark: UnknownOffset, Diverging: NoEpochEnd}
	answer.Error = r.checkFetchRequest(m)
	if answer.Error != None {
		return answer
	}
	if r.log.belowLog(m.Offset, m.LastEpoch) {
		answer.SnapshotID, answer.HighWatermark = r.log.latest(), r.hw
		return answer
	}
	if d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {
		answer.Diverging, answer.HighWatermark = d, r.hw
		return answer
	}
	if m.InBatch > 0 {
		// The epochs agree, but the logs do not: reformatted disks have reused an epoch. The records
		// before the batch may be the same.
		answer.Diverging, answer.HighWatermark = EpochEnd{Epoch: m.LastEpoch, End: m.Offset - m.InBatch}, r.hw
		return answer
	}
	answer.HighWatermark = r.hw
	return answer
}

// checkFetchRequest validates a Fetch request, with the checks in Kafka's order.
func (r *Replica) checkFetchRequest(m *Message) ErrorCode {
	switch {
	case m.MaxWait < 0, m.Offset < 0, m.LastEpoch < 0, m.LastEpoch > m.Epoch, m.Epoch > MaxEpoch:
		return InvalidRequest
	}
	return r.checkLeaderRequest(m)
}

// checkLeaderRequest performs the checks common to Fetch and FetchSnapshot. It does not adopt a higher epoch,
// because the sender may only have learned that epoch from another replica. See refusedAhead.
func (r *Replica) checkLeaderRequest(m *Message) ErrorCode {
	switch {
	case m.Epoch < r.epoch:
		return FencedLeaderEpoch
	case m.Epoch > r.epoch:
		return UnknownLeaderEpoch
	case r.role != Leader:
		return NotLeaderOrFollower
	case m.From.ID == r.cfg.ID:
		return InvalidRequest // a second replica with our id; we do not fetch from ourselves
	}
	return None
}

// answerFetch ends the action with the response. The driver reads the records.
func (r *Replica) answerFetch(in *Input, answer *Message, readTo Offset) {
	m := in.Message
	answer.Kind, answer.Response = Fetch, true
	answer.Epoch, answer.Leader = r.epoch, r.namedLeader(in.Message.From.ID)
	send := Op{
		Kind: OpSendResponse, Conn: in.Conn, Correlation: in.Correlation, Message: *answer,
		ReadTo: readTo, MaxBytes: m.MaxBytes,
	}
	if i := voterIndex(r.voters, m.From); readTo > 0 && answer.Window == 0 && i >= 0 {
		v := &r.lead.voters[i].response
		v.end, v.at = readTo, r.now
	}
	r.finish(actHandleFetchRequest, noArgs, in, &send)
}

// wakeParked completes the voters' parked fetches that have new data or have timed out. Completing a fetch
// validates it again and records its progress.
func (r *Replica) wakeParked() {
	kept := 0
	for i := range r.parked {
		f := &r.parked[i]
		f.hasten(r)
		if r.now >= f.deadline {
			r.completeFetch(f)
			continue
		}
		if kept != i {
			r.parked[kept] = *f
		}
		kept++
	}
	r.parked = r.parked[:kept]
}

func (r *Replica) completeFetch(f *fetchRequest) {
	answer, readTo := r.fetchRequest(&f.message)
	in := Input{Kind: InputRequest, Conn: f.conn, Correlation: f.correlation, Message: &f.message}
	r.answerFetch(&in, &answer, readTo)
}

// unpark forgets the fetches of a connection that was closed.
func (r *Replica) unpark(conn ConnID) {
	r.dropPipeline(conn)
	closed := func(f fetchRequest) bool { return f.conn == conn }
	r.parked = slices.DeleteFunc(r.parked, closed)
	r.observers.parked = slices.DeleteFunc(r.observers.parked, closed)
}

// failWaiting fails the fetches and client operations that wait on a replica that is no longer the
// leader.
func (r *Replica) failWaiting() {
	for _, p := range r.pipelines {
		r.parked = append(r.parked, p.fetches...)
	}
	r.parked = append(r.parked, r.observers.parked...)
	r.pipelines, r.observers.parked = nil, nil
	for i := range r.parked {
		f := &r.parked[i]
		answer := Message{Error: NotLeaderOrFollower, HighWatermark: UnknownOffset, Diverging: NoEpochEnd}
		in := Input{Kind: InputRequest, Conn: f.conn, Correlation: f.correlation, Message: &f.message}
		r.answerFetch(&in, &answer, 0)
	}
	r.parked = r.parked[:0]
	r.failAppends()
	r.failReads()
	r.failVoterChange()
	if r.flush {
		r.askFlush()
	}
}
