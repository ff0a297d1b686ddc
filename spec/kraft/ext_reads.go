package kraft

// StartRead begins a linearizable read at a leader. The leader records its high watermark, which must be in its own
// epoch, and then needs a majority to confirm its leadership. Kafka does not serve such reads. This is the read
// index of the Raft dissertation, section 6.4, implemented with BeginQuorumEpoch.
//
// Rules:
//
//	MayRead(r) = r.HighWatermark != Unknown
func StartRead(c *Ctx, r *Replica, _ Args, _ *Outbox) bool {
	if !c.Require(IsLeader, r.Role == Leader) ||
		!c.Require(NotReading, !r.Reading) ||
		!c.Require(EpochCommitted, c.Rules.MayRead(r)) {
		return false
	}
	r.Reading = true
	r.ReadRound++
	r.Confirmed = SetOf(r.ID)
	r.ReadOffset = max(r.HighWatermark, 0)
	return true
}

// ServeRead completes a read once a majority has confirmed the leader since the read began, so no other leader had
// committed anything by then. The read sees all records up to the noted offset.
//
// Rules:
//
//	IsConfirmed(c, r) {
//		voters := c.VoterSet(r)
//		return (r.Confirmed & voters).Len() >= Majority(voters.Len())
//	}
//	Majority(n) = n/2 + 1
func ServeRead(c *Ctx, r *Replica, _ Args, _ *Outbox) bool {
	if !c.Require(IsLeader, r.Role == Leader) ||
		!c.Require(IsReading, r.Reading) ||
		!c.Require(ReadConfirmed, c.Rules.IsConfirmed(c, r)) {
		return false
	}
	r.Reading, r.Confirmed, r.ReadOffset = false, 0, 0
	return true
}
