package kraft

// SendFetch asks the leader for the records after the follower's log. That acknowledges the whole log, so all of it
// must be durable (KAFKA-10533). A replica without a leader, and an observer whose leader does not respond, fetch
// from any known replica to find the leader. KIP-595 "Fetch"; KafkaRaftClient.buildFetchRequest.
//
// Rules:
//
//	MayAsk(c, r, dst) = r.Role == Unattached || !c.IsVoter(r) || dst == r.Election.Leader || c.mayBeRemoved(r)
//	MayAcknowledge(r) = r.Flushed()
//	FetchFrom = fetchFrom, in ext_floor.go
func SendFetch(c *Ctx, r *Replica, a Args, out *Outbox) bool {
	if !c.Require(IsFetcher, r.Role == Follower || r.Role == Unattached) ||
		!c.Require(ToOther, a.Dst != r.ID && a.Dst != Nobody) ||
		!c.Require(ToLeader, c.Rules.MayAsk(c, r, a.Dst)) ||
		!c.Require(LogFlushed, c.Rules.MayAcknowledge(r)) {
		return false
	}
	m := request(r, Fetch, a.Dst)
	m.Offset, m.LastEpoch = c.Rules.FetchFrom(r)
	m.Losses = r.Losses
	out.send(m)
	return true
}

// HandleFetchRequest makes a leader respond with any non-empty prefix of the following records, with the point
// where the logs diverge, or with the snapshot to fetch instead. A valid fetch acknowledges all earlier records,
// and may move the high watermark. A fetch that finds no new records may be parked: its progress counts
// immediately, and its response comes later and may be pipelined (ext_pipeline.go). See KIP-595,
// KafkaRaftClient.handleFetchRequest and tryCompleteFetchRequest.
//
// Rules:
//
//	EpochEnd = (*Replica).EndOffsetForEpoch
//	BelowLog = BelowLog, in snapshot.go
//	CountsAsProgress(_, _, valid) = valid
//	KnowsDirectory(c, r, m) = m.NewDirectory == c.knowsNewDirectory(r, m.Src) || c.awaitsUpgrade(r)
//	Tells(r, _) = r.HighWatermark
func HandleFetchRequest(c *Ctx, r *Replica, m *Msg, a Args, out *Outbox) bool {
	if !c.Require(IsUp, r.Role != Down) {
		return false
	}
	if a.From > 0 {
		return c.answerPipelined(r, m, a, out)
	}
	e := NoErrorCode
	switch {
	case m.Epoch < r.Election.Epoch:
		e = FencedLeaderEpoch
	case m.Epoch > r.Election.Epoch:
		e = UnknownLeaderEpoch
	case !c.Require(ServesFetch, r.Role == Leader):
		e = NotLeaderOrFollower
	}
	endEpoch, end := c.Rules.EpochEnd(r, m.LastEpoch)
	valid := m.Offset >= r.LogStart && (m.Offset == 0 || endEpoch == m.LastEpoch && m.Offset <= end)
	below := e == NoErrorCode && !c.Require(NotBelowLog, !c.Rules.BelowLog(r, m))
	valid = valid && !below
	most := int64(0)
	if e == NoErrorCode && valid {
		most = int64(r.Log.End() - m.Offset)
	}
	if !c.Require(PrefixInRange, a.Count >= 0 && a.Count <= most && (a.Count > 0 || most == 0 || a.Park)) {
		return false
	}
	if e != NoErrorCode {
		answer := respond(r, m, e)
		answer.Offset, answer.LastEpoch, answer.HighWatermark = m.Offset, m.LastEpoch, Unknown
		out.send(answer)
		return true
	}
	c.fetchedBy(r, m)
	if c.Require(FetchIsValid, c.Rules.CountsAsProgress(r, m, valid) && c.Rules.KnowsDirectory(c, r, m)) {
		ofVoter := c.Require(OfVoter, c.VoterSet(r).Has(m.Src))
		if ofVoter || c.Dynamic { // an observer that becomes a voter counts at once
			r.End[m.Src.Index()] = m.Offset
		}
		if ofVoter {
			c.AdvanceHighWatermark(r)
		}
	}
	if a.Park {
		return true
	}
	answer := respond(r, m, NoErrorCode)
	answer.Offset, answer.LastEpoch, answer.HighWatermark = m.Offset, m.LastEpoch, c.Rules.Tells(r, m)
	if below {
		answer.Snapshot = r.Snapshots.Latest().name()
	} else if valid {
		answer.Records = r.Log.Slice(m.Offset, m.Offset+Offset(a.Count))
	} else {
		answer.Diverging, answer.DivergingEpoch, answer.DivergingEnd = true, endEpoch, end
		c.sometimes(DivergenceFound)
	}
	out.send(answer)
	return true
}

// HandleFetchResponse makes a follower truncate its log at the divergence, start fetching the named snapshot, or
// append the records. It adopts the high watermark up to its own log end. The response must match its request in
// this epoch. KIP-595; KafkaRaftClient.handleFetchResponse.
//
// Rules:
//
//	TakesLate = false
//	ContinuesLog(r, m) = m.Offset == r.Log.End() && m.LastEpoch == r.Log.LastEpoch()
//	Wants = wants, in snapshot.go
//	TruncationPoint = truncationPoint, in rules.go
//	MayAppend(r) = !r.TruncationPending()
func HandleFetchResponse(c *Ctx, r *Replica, m *Msg, _ Args, _ *Outbox) bool {
	if !c.Require(IsUp, r.Role != Down) {
		return false
	}
	c.heard(r, m)
	if !c.Rules.TakesLate(r, m) {
		if !c.learn(r, m) || !c.Require(FromLeader, r.Role == Follower && r.Election.Leader == m.Src) {
			return true
		}
	}
	c.lowerFloor(r, m)
	if !c.Require(AnswersFetch, c.Rules.ContinuesLog(r, m)) {
		return true
	}
	toSnapshot := c.Require(NamesSnapshot, m.Snapshot.End > 0)
	if toSnapshot && !c.Require(SnapshotWanted, c.Rules.Wants(r, m.Snapshot)) {
		return true // not believed
	}
	if r.Role == Follower {
		r.HasFetched = true
	}
	if c.Require(FetchDiverges, m.Diverging) {
		if to := c.Rules.TruncationPoint(r, m); to < r.Log.End() {
			r.Log.TruncateTo(to)
			c.takeVoters(r, Truncated)
		}
		return true
	}
	if toSnapshot {
		if !r.Fetching.Snapshot.names(m.Snapshot) {
			r.Fetching = Fetching{Snapshot: m.Snapshot, From: m.Src}
		}
		return true
	}
	if m.Records.End() > 0 {
		if !c.Require(TruncationFlushed, c.Rules.MayAppend(r)) {
			return true
		}
		r.Log.AppendAll(&m.Records)
		if v, _ := m.Records.lastVoters(); v != 0 {
			c.takeVoters(r, Appended)
		}
	}
	if hw := min(m.HighWatermark, r.Log.End()); c.Require(MovesForward, hw > r.HighWatermark) {
		r.HighWatermark = hw
		c.takeVoters(r, Committed)
	}
	c.dropFloor(r)
	return true
}

// Flush makes the log durable up to an offset, including a truncation. A leader's flushed records count as
// replicated on itself. A slow flush covers the log as it was when the flush began; later writes lie after that
// offset. KIP-595 "Log durability".
//
// Rules:
//
//	FlushEnded does nothing
func Flush(c *Ctx, r *Replica, a Args, _ *Outbox) bool {
	if !c.Require(IsUp, r.Role != Down) ||
		!c.Require(SomethingToFlush, !r.Flushed()) ||
		!c.Require(FlushInRange, Offset(a.Count) >= r.FlushedEnd() && Offset(a.Count) <= r.Log.End()) {
		return false
	}
	r.Disk = r.Log.Slice(0, Offset(a.Count))
	c.dropFloor(r)
	if r.Role == Leader {
		c.Rules.FlushEnded(r)
		c.AdvanceHighWatermark(r)
	}
	return true
}
