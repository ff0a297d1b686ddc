package core

// The follower's side of a fetch: the actions SendFetch and HandleFetchResponse of the specification (KIP-595).
//
// A follower repeats one cycle: fetch at the log end, append or truncate as the response says, flush, and fetch again. For
// example, its log has epoch 4 up to offset 22, and its leader's has epoch 4 up to 20 and then epoch 5 up to 23:
//
//	fetch at 22, last epoch 4   "epoch 4 ends at 20"                 truncate to 20, and flush
//	fetch at 20, last epoch 4   records 20 to 22, high watermark 21  append, and flush
//	fetch at 23, last epoch 5   this acknowledges them, and waits for more
//
// Invariants:
//
//   - A fetch is sent only while the whole log is durable, because it acknowledges that log (KAFKA-10533).
//   - Records are appended only at the log end, from the leader of the current epoch, and after that epoch is stored.
//   - The high watermark is taken only from a response that accepts the follower's log, and only up to the log end. So it
//     covers no record that differs from the leader's (KAFKA-14704).
//   - No truncation drops a record that is known to be committed. handleResponse ignores such a response (loss.go).

// sendFetches sends the next Fetch or FetchSnapshot request, if one may be sent.
func (r *Replica) sendFetches() {
	if r.fillWindow() {
		return
	}
	// Without a window, two fetches in flight would bring the same records twice.
	if !r.log.settled() || r.receiving.verifying || r.anyBusy() {
		return
	}
	p := r.fetchTarget()
	if p == nil {
		return
	}
	if r.receiving.id != NoSnapshot && r.follows(p) {
		r.sendFetchSnapshot(p)
	} else {
		r.sendFetch(p)
	}
}

// follows reports whether this replica is a Follower of the peer.
func (r *Replica) follows(p *peer) bool { return r.role == Follower && p.id == r.leader }

// sendFetch asks a peer for the records after the log end. (KafkaRaftClient.buildFetchRequest)
func (r *Replica) sendFetch(p *peer) {
	r.assert(r.log.settled(), "fetched while the log was not durable")
	m := Message{
		Kind: Fetch, Offset: r.log.end, LastEpoch: r.log.lastEpoch(),
		HighWatermark: r.hw, MaxBytes: r.cfg.MaxFetchBytes,
	}
	if r.asksEnd() { // this replica has lost records, and first needs to know how many (floor.go)
		m.Offset, m.LastEpoch = r.floor.End, r.floor.Epoch
	}
	// A fetch that looks for the leader, or checks a suspected one (failover rule 22), needs its response at once.
	if r.follows(p) && r.suspicion.sign != refusedConnection {
		m.MaxWait = r.cfg.MaxFetchWait
	}
	if r.cfg.FetchWindow > 1 {
		m.Window = 1 // offers to pipeline (pipeline_follower.go)
		m.Pipelined = p.window > 1 && r.self >= 0
	}
	r.request(actSendFetch, p, &m)
}

// handleFetchResponse applies a response without an error, of this epoch. roleChanged reports whether the leader that the
// response names has made this replica a Follower. (KafkaRaftClient.handleFetchResponse)
func (r *Replica) handleFetchResponse(in *Input, p *peer, roleChanged bool) {
	m := in.Message
	if !r.follows(p) { // the response only tells who leads
		if roleChanged {
			r.done(actHandleFetchResponse, in)
		} else {
			r.backOff(r.peer(p.id))
			r.rediscovered(m) // the leader itself, as a Kafka bootstrap server with a negative id (KAFKA-19354)
		}
		return
	}
	if p.offset == Beyond { // the request was that of asksEnd
		r.handleLeaderEnd(in, p)
		return
	}
	// acceptPosition has checked a pipelined response, which may arrive during a flush.
	r.assert(m.Window > 0 || r.log.end == p.offset, "the log changed while a fetch was in flight")
	r.assert(m.Window > 0 || r.log.settled(), "a fetch was in flight while the log was not durable")
	r.persist() // persist the epoch before appending its records
	switch {
	case m.Diverging.Epoch >= 0:
		// Records below the truncation point may diverge too, so the response's high watermark is ignored.
		if to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {
			r.truncate(to)
		} else {
			r.backOff(r.peer(p.id)) // no correct leader sends this, and an immediate retry would get the same
		}
	case m.SnapshotID != NoSnapshot:
		r.receive(m.SnapshotID)
	default:
		r.appendFetched(m)
		r.learnHighWatermark(min(r.log.end, m.HighWatermark))
		r.keepWindow(p, m)
		if leaderHasMajority := m.HighWatermark != UnknownOffset; leaderHasMajority {
			r.lostQuorum = false // ends the handicap of failover rule 21
		}
	}
	r.earlyRetries = 0 // the next loss of a leader may be retried early again (failover rule 17)
	r.leaderResponded()
	r.done(actHandleFetchResponse, in)
}

// truncate drops the records from an offset on, with their voter sets. The log is not settled until that is durable:
// otherwise a crash could bring dropped records back behind new ones.
func (r *Replica) truncate(to Offset) {
	r.assert(r.role == Follower, "a replica that is not a follower truncated its log")
	r.assert(to >= r.highestHW, "truncation below the high watermark")
	r.log.cut(to)
	if r.history.cut(to) {
		r.takeEffect()
	}
	r.op(OpTruncate).End = to
	r.recordTruncation(to)
	r.askFlush()
	r.log.truncating = true
	r.log.truncFlush = r.log.lastFlush
}

// appendFetched appends the batches of a response. It stops at the first batch that does not fit, and the next fetch
// requests that batch again.
func (r *Replica) appendFetched(m *Message) {
	base := r.log.end
	batches, bytes := 0, 0
	for i := range m.Batches {
		b := &m.Batches[i]
		isWhole := b.Size >= 0 && bytes+b.Size <= len(m.Records)
		if !isWhole || !r.mayAppend(b) || !r.takeControls(b) {
			break
		}
		r.log.grow(b.Epoch, b.End)
		r.recordBatch(b)
		batches++
		bytes += b.Size
	}
	if batches == 0 {
		return
	}
	if r.history.last() != r.voterSet { // a voter set applies once it is in the log, committed or not
		r.takeEffect()
	}
	o := r.op(OpAppendRaw)
	o.Base, o.End = base, r.log.end
	o.Raw, o.Batches = m.Records[:bytes], m.Batches[:batches]
	r.askFlush()
}

// mayAppend reports whether a batch keeps the log's offsets consecutive and its epochs in order.
func (r *Replica) mayAppend(b *BatchInfo) bool {
	isConsecutive := b.Base == r.log.end && b.Count > 0 && b.End == b.Base+Offset(b.Count)
	isInOrder := r.log.lastEpoch() <= b.Epoch && b.Epoch <= r.epoch
	return isConsecutive && isInOrder
}

// takeControls adds the voter sets of a batch to the history. It adds nothing and returns false if a set differs from its
// predecessor by more than one voter, which only a recovery may do.
func (r *Replica) takeControls(b *BatchInfo) bool {
	if b.Controls != nil && int64(len(b.Controls)) != b.Count {
		return false // the offsets of the sets would be wrong
	}
	for i, c := range b.Controls {
		if c.Kind != KRaftVotersRecord {
			continue
		}
		// Only a recovery starts an epoch with LeaderChange, KRaftVersion and other voters than those in the log.
		startsEpoch := i == firstVotersIndex && b.Controls[i-1].Kind == KRaftVersionRecord
		isRecovered := startsEpoch && checkVoters(c.Voters) == ""
		if !isRecovered && !r.history.mayFollow(c.Voters) {
			r.history.cut(b.Base)
			return false
		}
		r.history.add(b.Base+Offset(i), c.Voters)
	}
	return true
}

// learnHighWatermark raises a follower's high watermark. A lower value comes from a new leader that does not know its own
// yet, and is ignored.
func (r *Replica) learnHighWatermark(hw Offset) {
	if hw > r.hw {
		r.hw = hw
		r.highestHW = max(r.highestHW, hw)
	}
}

// leaderResponded notes that the leader works. The follower rejects pre-votes until its fetch timer expires.
func (r *Replica) leaderResponded() {
	r.follow.fetched, r.isStarting = true, false
	r.suspicion = suspicion{}
	r.restartFetchTimer()
}
