package core

// The leader's side of a snapshot transfer (KIP-630). It keeps no state for one: each request names the snapshot and the position.
// A request acknowledges no records, so it never raises the high watermark.

// handleFetchSnapshotRequest returns a chunk of a snapshot, or an error. Its only effect is to count the
// voter for check-quorum. (KafkaRaftClient.handleFetchSnapshotRequest)
func (r *Replica) handleFetchSnapshotRequest(in *Input) {
	m := in.Message
	answer := Message{Kind: FetchSnapshot, Response: true, SnapshotID: m.SnapshotID, Position: m.Position}
	size := r.log.size(m.SnapshotID)
	length := int32(0)
	answer.Error = r.checkFetchSnapshotRequest(m, size)
	if answer.Error == None {
		answer.Size = size
		length = int32(min(int64(max(m.MaxBytes, 0)), int64(r.cfg.MaxSnapshotBytes), size-m.Position))
		if i := voterIndex(r.voters, m.From); i >= 0 {
			// The voter follows this leader, but has not reported its log end.
			r.lead.voters[i].lastFetch, r.lead.voters[i].hasFetch = r.now, true
			r.noteQuorum(i)
		}
	}
	answer.Epoch, answer.Leader = r.epoch, r.namedLeader(in.Message.From.ID)
	send := Op{
		Kind: OpSendResponse, Conn: in.Conn, Correlation: in.Correlation, Message: answer,
		MaxBytes: length,
	}
	r.finish(actHandleFetchSnapshotRequest, noArgs, in, &send)
}

// checkFetchSnapshotRequest validates a FetchSnapshot request, with the checks in Kafka's order.
func (r *Replica) checkFetchSnapshotRequest(m *Message, size int64) ErrorCode {
	switch err := r.checkLeaderRequest(m); {
	case m.Epoch > MaxEpoch:
		return InvalidRequest
	case err != None:
		return err
	case size == 0:
		return SnapshotNotFound
	case m.Position < 0, m.Position >= size:
		return PositionOutOfRange
	}
	return None
}
