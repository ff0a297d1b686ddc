package core

// A voter in epoch 0 that hears of a leader or of records has either started late or lost its disk, and cannot tell which. So it
// takes a floor (floor.go), as if it had lost every record of that epoch. spec/kraft/ext_newvoter.go has the rule's assumptions.

// isNewVoter reports whether this replica is a voter that has no trace of any election. Of two voters, each is in every majority.
func (r *Replica) isNewVoter() bool {
	return r.cfg.DoubtsDisk && r.epoch == 0 && r.self >= 0 && len(r.voters) > 2
}

// doubtDisk gives a new voter the floor of an epoch, if a message of that epoch shows that a leader has been elected. The caller
// then moves to that epoch, so both are stored together.
func (r *Replica) doubtDisk(epoch Epoch, showsLeader bool) {
	if r.isNewVoter() && showsLeader && epoch > 0 {
		r.floor, r.self = Position{End: Beyond, Epoch: epoch}, -1
	}
}

// redirectNewVoter handles a response from a later epoch that names no leader which a new voter could follow. It returns false for
// any other response or replica.
//
// Without a leader, the response does not show whether the first election is still under way. The sender's own vote request will.
// The voter therefore stays in epoch 0, and does not stand while it gets such responses: it might win with other empty voters.
func (r *Replica) redirectNewVoter(in *Input, p *peer) bool {
	m := in.Message
	switch {
	case !r.isNewVoter() || m.Epoch == 0:
		return false
	case m.Leader == r.cfg.ID: // it has led that epoch with its former disk
		r.doubtDisk(m.Epoch, true)
		r.toUnattached(m.Epoch)
		r.done(responseActions[m.Kind], in)
	case m.Leader == NoReplica:
		r.standAt(r.now + r.cfg.ElectionTimeout + r.turn())
		p.backoff = r.now + r.cfg.RetryBackoff // it has not failed, so the next pre-vote waits for its answer too
	default:
		return false
	}
	return true
}
