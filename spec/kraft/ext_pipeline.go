package kraft

// Pipelined fetches (docs/pipelining.md); Kafka has none. A follower has several fetches in
// flight, and the leader answers each from where the previous response ended. The response states
// its position, so [HandleFetchResponse] ignores one that does not continue the follower's log.
//
// The specification keeps no position at the leader: it may answer from any offset at or above the
// fetch's. With reordering and loss, that covers every way to track the position.

// answerPipelined answers a valid fetch with records from a.From on. The fetch offset counted as
// progress when the fetch was parked. Sending records never counts.
//
// Rules:
//
//	BelowLog = BelowLog, in snapshot.go
//	Pipelined does nothing
//	Tells(r, _) = r.HighWatermark
func (c *Ctx) answerPipelined(r *Replica, m *Msg, a Args, out *Outbox) bool {
	endEpoch, end := r.EndOffsetForEpoch(m.LastEpoch)
	valid := m.Offset >= r.LogStart && endEpoch == m.LastEpoch && m.Offset <= end && !c.Rules.BelowLog(r, m)
	most := int64(r.Log.End() - a.From)
	if !c.Require(ServesFetch, r.Role == Leader && r.Election.Epoch == m.Epoch) ||
		!c.Require(PrefixInRange, valid && !a.Park && a.From >= m.Offset && a.Records >= min(1, most) && a.Records <= most && most >= 0) {
		return false
	}
	to := a.From + Offset(a.Records)
	c.Rules.Pipelined(c, r, m.Src, to)
	answer := respond(r, m, NoErrorCode)
	answer.Offset, answer.LastEpoch, answer.HighWatermark = a.From, r.epochBefore(a.From), c.Rules.Tells(r, m)
	answer.Records = r.Log.Slice(a.From, to)
	out.send(answer)
	return true
}
