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
func (c *Ctx) SendFetch(r *Replica, a Args, out *Outbox) bool {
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
func (c *Ctx) HandleFetchRequest(r *Replica, m *Msg, a Args, out *Outbox) bool {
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
	if !c.Require(PrefixInRange, a.Records >= 0 && a.Records <= most && (a.Records > 0 || most == 0 || a.Park)) {
		return false
	}
	if e != NoErrorCode {
		out.send(fetchResponse(r, m, e, Unknown))
		return true
	}
	c.countFetch(r, m, valid)
	switch {
	case a.Park:
	case below:
		c.answerWithSnapshot(r, m, out)
	case valid:
		c.answerWithRecords(r, m, a.Records, out)
	default:
		c.answerWithDivergence(r, m, endEpoch, end, out)
	}
	return true
}

// countFetch counts a valid fetch towards check-quorum, and as an acknowledgement of all earlier records. Any other fetch counts
// for neither. LeaderState.updateReplicaState.
//
// Rules:
//
//	CountsAsProgress(_, _, valid) = valid
//	KnowsDirectory(c, r, m) = m.NewDirectory == c.knowsNewDirectory(r, m.Src) || c.awaitsUpgrade(r)
func (c *Ctx) countFetch(r *Replica, m *Msg, valid bool) {
	if !c.Require(FetchIsValid, c.Rules.CountsAsProgress(r, m, valid) && c.Rules.KnowsDirectory(c, r, m)) {
		return
	}
	c.fetchedBy(r, m)
	ofVoter := c.Require(OfVoter, c.VoterSet(r).Has(m.Src))
	if ofVoter || c.Dynamic { // an observer that becomes a voter counts at once
		r.End[m.Src.Index()] = m.Offset
	}
	if ofVoter {
		c.AdvanceHighWatermark(r)
	}
}

// fetchResponse returns the part of a response that all outcomes of a fetch share.
func fetchResponse(r *Replica, m *Msg, e Error, highWatermark Offset) Msg {
	answer := respond(r, m, e)
	answer.Offset, answer.LastEpoch, answer.HighWatermark = m.Offset, m.LastEpoch, highWatermark
	return answer
}

// answerWithRecords returns the n records that follow the follower's log.
//
// Rules:
//
//	Tells(r, _) = r.HighWatermark
func (c *Ctx) answerWithRecords(r *Replica, m *Msg, n int64, out *Outbox) {
	answer := fetchResponse(r, m, NoErrorCode, c.Rules.Tells(r, m))
	answer.Records = r.Log.Slice(m.Offset, m.Offset+Offset(n))
	out.send(answer)
}

// answerWithSnapshot sends a follower that needs deleted records to the latest snapshot.
//
// Rules:
//
//	Tells(r, _) = r.HighWatermark
func (c *Ctx) answerWithSnapshot(r *Replica, m *Msg, out *Outbox) {
	answer := fetchResponse(r, m, NoErrorCode, c.Rules.Tells(r, m))
	answer.Snapshot = r.Snapshots.Latest().name()
	out.send(answer)
}

// answerWithDivergence names the leader's latest epoch that the follower can share, and its end.
//
// Rules:
//
//	Tells(r, _) = r.HighWatermark
func (c *Ctx) answerWithDivergence(r *Replica, m *Msg, endEpoch Epoch, end Offset, out *Outbox) {
	answer := fetchResponse(r, m, NoErrorCode, c.Rules.Tells(r, m))
	answer.Diverging, answer.DivergingEpoch, answer.DivergingEnd = true, endEpoch, end
	c.sometimes(DivergenceFound)
	out.send(answer)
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
func (c *Ctx) HandleFetchResponse(r *Replica, m *Msg, _ Args, _ *Outbox) bool {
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
	switch {
	case c.Require(FetchDiverges, m.Diverging):
		c.truncateAtDivergence(r, m)
	case toSnapshot:
		startTransfer(r, m)
	default:
		c.appendFetched(r, m)
	}
	return true
}

// truncateAtDivergence drops the records that the leader lacks.
//
// Rules:
//
//	TruncationPoint = truncationPoint, in rules.go
func (c *Ctx) truncateAtDivergence(r *Replica, m *Msg) {
	if to := c.Rules.TruncationPoint(r, m); to < r.Log.End() {
		r.Log.TruncateTo(to)
		c.takeVoters(r, Truncated)
	}
}

// startTransfer begins to fetch the snapshot that m names, unless that transfer is in progress.
func startTransfer(r *Replica, m *Msg) {
	if !r.Fetching.Snapshot.names(m.Snapshot) {
		r.Fetching = Fetching{Snapshot: m.Snapshot, From: m.Src}
	}
}

// appendFetched appends the records of a response, and adopts its high watermark up to the log end.
//
// Rules:
//
//	MayAppend(r) = !r.TruncationPending()
func (c *Ctx) appendFetched(r *Replica, m *Msg) {
	if m.Records.End() > 0 {
		if !c.Require(TruncationFlushed, c.Rules.MayAppend(r)) {
			return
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
}

// Flush makes the log durable up to an offset, including a truncation. A leader's flushed records count as
// replicated on itself. A slow flush covers the log as it was when the flush began; later writes lie after that
// offset. KIP-595 "Log durability".
//
// Rules:
//
//	FlushEnded does nothing
func (c *Ctx) Flush(r *Replica, a Args, _ *Outbox) bool {
	if !c.Require(IsUp, r.Role != Down) ||
		!c.Require(SomethingToFlush, !r.Flushed()) ||
		!c.Require(FlushInRange, a.UpTo >= r.FlushedEnd() && a.UpTo <= r.Log.End()) {
		return false
	}
	r.Disk = r.Log.Slice(0, a.UpTo)
	c.dropFloor(r)
	if r.Role == Leader {
		c.Rules.FlushEnded(r)
		c.AdvanceHighWatermark(r)
	}
	return true
}
