package core

import "slices"

// sendFetches sends a fetch if none is in flight. Without pipelining, two fetches would append the same offsets
// twice. A fetch acknowledges all records below its offset, so it waits until they are durable (KAFKA-10533).
func (r *Replica) sendFetches() {
	if r.fillWindow() {
		return
	}
	if !r.log.settled() || r.receiving.verifying || r.anyBusy() {
		return
	}
	switch p := r.fetchTarget(); {
	case p == nil:
	case r.receiving.id != NoSnapshot && r.role == Follower && p.id == r.leader:
		r.sendFetchSnapshot(p)
	default:
		r.sendFetch(p)
	}
}

// fetchTarget returns the peer to fetch from. A follower uses its leader. A replica without one uses a
// bootstrap server, and so does an observer whose leader is unreachable or silent, since observers get
// no BeginQuorumEpoch. A voter that may be an observer by now does so once.
func (r *Replica) fetchTarget() *peer {
	if r.follow.mayBeRemoved {
		r.follow.mayBeRemoved = false
	} else if r.role == Follower {
		leader := r.peer(r.leader)
		if r.self >= 0 || !leader.failed && r.now < r.follow.deadline {
			if r.ready(leader) {
				return leader
			}
			return nil
		}
	}
	n := 0
	for i := range r.peers {
		if r.mayAsk(&r.peers[i]) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	pick := r.random(uint64(n))
	for i := range r.peers {
		if p := &r.peers[i]; r.mayAsk(p) {
			if pick == 0 {
				return p
			}
			pick--
		}
	}
	return nil
}

// mayAsk reports whether a peer may be contacted to find the leader. Bootstrap servers qualify. Voters qualify if
// no bootstrap servers are configured or if the voter set is dynamic. So does a leader outside that set.
func (r *Replica) mayAsk(p *peer) bool {
	known := p.voter >= 0 && (len(r.cfg.Bootstrap) == 0 || r.voterSet.Dynamic())
	leads := p.voter < 0 && p.id == r.leader || p.id == r.earlierLeader
	return (known || leads || slices.Contains(r.cfg.Bootstrap, p.id)) && r.ready(p)
}

func (r *Replica) sendFetch(p *peer) {
	m := Message{
		Kind: Fetch, Offset: r.log.end, LastEpoch: r.log.lastEpoch(),
		HighWatermark: r.hw, MaxBytes: r.cfg.MaxFetchBytes,
	}
	if r.asksEnd() {
		m.Offset, m.LastEpoch = r.floor.End, r.floor.Epoch
	}
	if r.role == Follower && p.id == r.leader && r.suspicion.sign != refusedConnection {
		m.MaxWait = r.cfg.MaxFetchWait // find the leader, or confirm it, without delay
	}
	if r.cfg.FetchWindow > 1 {
		m.Window, m.Pipelined = 1, p.window > 1 && r.self >= 0
	}
	r.request(actSendFetch, p, &m)
}

// handleFetchResponse truncates the log, or appends records and updates the high watermark. If the response named
// the leader, handleResponse has already made this replica a follower. (KafkaRaftClient.handleFetchResponse)
func (r *Replica) handleFetchResponse(in *Input, p *peer, changed bool) {
	m := in.Message
	if r.role != Follower || r.leader != p.id {
		if changed {
			r.done(actHandleFetchResponse, in)
		} else {
			r.backOff(r.peer(p.id))
			r.rediscovered(m) // the leader itself, as a Kafka bootstrap server with a negative id (KAFKA-19354)
		}
		return
	}
	if p.offset == Beyond {
		r.handleLeaderEnd(in, p)
		return
	}
	r.assert(m.Window > 0 || r.log.end == p.offset, "the log changed while a fetch was in flight")
	r.assert(m.Window > 0 || r.log.settled(), "a fetch was in flight while the log was not durable")
	r.persist() // persist the epoch before appending its records
	switch {
	case m.Diverging.Epoch >= 0:
		// The high watermark of this response is ignored: it may lie above records that still diverge
		// (KAFKA-14704).
		if to := r.log.truncationPoint(m.Diverging, m.InBatch); to >= 0 && to < r.log.end {
			r.truncate(to)
		} else {
			r.backOff(r.peer(p.id))
		}
	case m.SnapshotID != NoSnapshot:
		r.receive(m.SnapshotID)
	default:
		r.appendFetched(m)
		r.learnHighWatermark(min(r.log.end, m.HighWatermark))
		r.keepWindow(p, m)
		r.lostQuorum = r.lostQuorum && m.HighWatermark == UnknownOffset
	}
	r.earlyRetries = 0
	r.follow.fetched, r.suspicion = true, suspicion{}
	r.follow.deadline = r.now + r.cfg.FetchTimeout
	r.done(actHandleFetchResponse, in)
}

func (r *Replica) truncate(to Offset) {
	r.assert(to >= r.hwFloor, "truncation below the high watermark")
	r.log.cut(to)
	if r.history.cut(to) {
		r.takeEffect()
	}
	r.op(OpTruncate).End = to
	r.recordTruncation(to)
	r.askFlush()
	r.log.truncating, r.log.truncFlush = true, r.log.lastFlush
}

// appendFetched appends the whole batches of a response. It stops at the first batch that does not continue the
// log, and the next fetch requests that batch again.
func (r *Replica) appendFetched(m *Message) {
	base, size, n := r.log.end, 0, 0
	last := r.log.lastEpoch()
	for i := range m.Batches {
		b := &m.Batches[i]
		fits := b.Base == r.log.end && b.Count > 0 && b.End == b.Base+Offset(b.Count) &&
			b.Epoch >= last && b.Epoch <= r.epoch && b.Size >= 0 && size+b.Size <= len(m.Records)
		if !fits || !r.takeControls(b) {
			break
		}
		r.log.grow(b.Epoch, b.End)
		last = b.Epoch
		size += b.Size
		n++
		r.recordBatch(b)
	}
	if n == 0 {
		return
	}
	if r.history.last() != r.voterSet {
		r.takeEffect()
	}
	o := r.op(OpAppendRaw)
	o.Base, o.End, o.Raw, o.Batches = base, r.log.end, m.Records[:size], m.Batches[:n]
	r.askFlush()
}

// takeControls adds the voter sets of a batch to the history. It adds nothing if any set is not a valid successor
// of the previous set. A leader never writes such a set, but a recovery may.
func (r *Replica) takeControls(b *BatchInfo) bool {
	if b.Controls != nil && int64(len(b.Controls)) != b.Count {
		return false
	}
	for i, c := range b.Controls {
		if c.Kind != KRaftVotersRecord {
			continue
		}
		// Only a recovery starts an epoch with KRaftVersion and KRaftVoters records in a log that already has them.
		recovered := i == 2 && b.Controls[1].Kind == KRaftVersionRecord && checkVoters(c.Voters) == ""
		if !recovered && !r.history.mayFollow(c.Voters) {
			r.history.cut(b.Base)
			return false
		}
		r.history.add(b.Base+Offset(i), c.Voters)
	}
	return true
}

// learnHighWatermark raises a follower's high watermark. It ignores lower values, which are stale.
func (r *Replica) learnHighWatermark(hw Offset) {
	if hw > r.hw {
		r.hw = hw
		r.hwFloor = max(r.hwFloor, hw)
	}
}

// rediscovered makes an observer retry an unreachable leader after a peer confirms that the leader still leads.
// A removed voter that may still stand keeps its timer: voters name a lost leader until they have elected another, and may
// need this replica's log for that.
func (r *Replica) rediscovered(m *Message) {
	if r.self >= 0 || r.role != Follower || m.Leader != r.leader || m.Epoch != r.epoch {
		return
	}
	if !r.mayStand() {
		r.follow.deadline = r.now + r.cfg.FetchTimeout
	}
	r.peer(r.leader).failed = false
}
