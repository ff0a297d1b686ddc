package core

// The leader's side of a fetch: the action HandleFetchRequest of the specification (KIP-595).
//
// KRaft has no separate acknowledgement. A follower flushes its log before it fetches, so a fetch at offset n both asks for
// the records from n on, and acknowledges all records below n. Every commit of several voters follows from a fetch.
//
// For example, A leads A, B and C in epoch 5, which starts at offset 20. It has flushed its log, which ends at 23.
//
//	B: offset 23, last epoch 5   Valid. A and B are a majority, so the high watermark rises to 23.
//	C: offset 22, last epoch 4   A's epoch 4 ends at 20, so C's records 20 and 21 are not A's. C is told to truncate,
//	                             and acknowledges nothing.
//	C: offset 20, last epoch 4   Valid. C acknowledges 20, and gets the records 20 to 22.
//
// Invariants:
//
//   - Only a fetch of the leader's epoch that continues the leader's log is counted. Any other would count records that
//     its sender does not have, and could commit them without a majority (KAFKA-13141).
//   - A fetch is counted for a voter only if its directory id matches too, where the voter set has one. A replaced disk
//     has none of the voter's records (KIP-853).
//   - A fetch is counted on arrival, so a response that waits (parked.go) delays no commit of records that its sender has.
//     When that wait ends, the fetch is validated and counted again.

// handleFetchRequest counts a valid fetch, and answers it now or later. (KafkaRaftClient.handleFetchRequest)
func (r *Replica) handleFetchRequest(in *Input) {
	m := in.Message
	fromVoter := voterIndex(r.voters, m.From) >= 0
	if fromVoter {
		r.lead.firstFetch.arrived() // even an invalid fetch shows that voters can connect
	}
	awaitsTurn := !fromVoter && r.awaitsTurn(m) // needs the observer's previous fetch, which countFetch overwrites

	answer, readTo := r.evaluateFetch(m)
	if r.parkPipelined(in, &answer) {
		return
	}
	if answer.continuesLog() && r.shouldPark(m, readTo > 0, awaitsTurn) {
		r.park(in, fromVoter)
		return
	}
	r.answerFetch(in, &answer, readTo)
	if answer.Error == UnknownLeaderEpoch && r.role == Leader {
		r.refusedAhead(m)
	}
}

// evaluateFetch validates and counts a fetch, and returns its response. The driver is to add the records from the fetch
// offset up to readTo, which is 0 if there are none. (KafkaRaftClient.tryCompleteFetchRequest)
func (r *Replica) evaluateFetch(m *Message) (answer Message, readTo Offset) {
	answer = r.validateFetch(m)
	if !answer.continuesLog() {
		return answer, 0
	}
	r.countFetch(m)
	answer.HighWatermark = r.hw // countFetch may have raised it
	if r.log.end <= m.Offset {
		return answer, 0
	}
	answer.Offset = m.Offset
	return answer, r.log.end
}

// validateFetch returns the response to a fetch, without records, and changes nothing. The response has one of four
// outcomes: an error, a snapshot to fetch, a point to truncate to, or none of those (continuesLog).
func (r *Replica) validateFetch(m *Message) Message {
	if err := r.checkFetchRequest(m); err != None {
		return fetchError(err)
	}
	answer := Message{HighWatermark: r.hw, Diverging: NoEpochEnd}
	if r.log.belowLog(m.Offset, m.LastEpoch) {
		answer.SnapshotID = r.log.latest()
		return answer
	}
	if d, diverges := r.log.diverges(m.Offset, m.LastEpoch); diverges {
		answer.Diverging = d
		return answer
	}
	if m.InBatch > 0 {
		// The sender's log ends inside one of the leader's batches. So the logs differ although their epochs agree:
		// reformatted disks have reused an epoch. The records before the batch may be the same.
		answer.Diverging = EpochEnd{Epoch: m.LastEpoch, End: m.Offset - m.InBatch}
	}
	return answer
}

// fetchError returns the Fetch response with an error.
func fetchError(err ErrorCode) Message {
	return Message{Error: err, HighWatermark: UnknownOffset, Diverging: NoEpochEnd}
}

// continuesLog reports whether a Fetch response accepts the position of its request.
func (m *Message) continuesLog() bool {
	return m.Error == None && m.Diverging.Epoch < 0 && m.SnapshotID == NoSnapshot
}

// checkFetchRequest returns the error of a Fetch request, or None. The checks are in Kafka's order.
func (r *Replica) checkFetchRequest(m *Message) ErrorCode {
	isNegative := m.MaxWait < 0 || m.Offset < 0 || m.LastEpoch < 0
	isImpossible := m.LastEpoch > m.Epoch || m.Epoch > MaxEpoch // no log is ahead of its replica's epoch
	if isNegative || isImpossible {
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

// countFetch records a valid fetch as an acknowledgement. A voter's may commit records, and keeps the leader from
// resigning. An observer's does neither.
func (r *Replica) countFetch(m *Message) {
	r.noteProgress(m.From, m.Offset)
	if i := voterIndex(r.voters, m.From); i >= 0 {
		v := &r.lead.voters[i]
		v.end = m.Offset
		v.hasFetch, v.lastFetch = true, r.now
		v.response.acknowledge(r.now, m.Offset)
		r.noteQuorum(i)
		r.advanceHighWatermark()
	}
}

// answerFetch ends the action with the response. The driver reads the records up to readTo.
func (r *Replica) answerFetch(in *Input, answer *Message, readTo Offset) {
	m := in.Message
	answer.Kind, answer.Response = Fetch, true
	answer.Epoch = r.epoch
	answer.Leader = r.namedLeader(m.From.ID)
	isPipelined := answer.Window > 0
	if i := voterIndex(r.voters, m.From); i >= 0 && readTo > 0 && !isPipelined {
		r.lead.voters[i].response.sent(r.now, readTo)
	}
	r.finish(actHandleFetchRequest, noArgs, in, &Op{
		Kind: OpSendResponse, Conn: in.Conn, Correlation: in.Correlation, Message: *answer,
		ReadTo: readTo, MaxBytes: m.MaxBytes,
	})
}
