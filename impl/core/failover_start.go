package core

import "slices"

// A voter that has just started may run on an older copy of its disk, and so may a majority. They would elect each other, although
// a voter with all records runs beside them. Rules 24 to 26 of failover.go let that voter win. They apply only until the replica has
// had a leader, and it gives way only once, so a voter that rejects others but cannot win delays a start by one election timeout.

// preVoteOutcome returns the result of this replica's pre-vote. For a starting voter, a majority is not enough.
func (r *Replica) preVoteOutcome() outcome {
	result := tally(r.nominee.votes)
	switch {
	case r.mustGiveWayAtStart():
		return lost
	case result == won && r.now < r.awaitsAllUntil() && r.expectsPreVote():
		return undecided
	}
	return result
}

// awaitsAllUntil returns the time until which a starting Prospective waits for a silent voter, or 0 (rule 24).
func (r *Replica) awaitsAllUntil() Ticks {
	if !r.isStarting || r.role != Prospective {
		return 0
	}
	return r.nominee.stood + r.cfg.ElectionTimeout/2
}

// expectsPreVote reports whether a voter has neither answered, nor failed a request.
func (r *Replica) expectsPreVote() bool {
	for i, vote := range r.nominee.votes {
		if vote == unrecorded && !r.peers[i].failed {
			return true
		}
	}
	return false
}

// mustGiveWayAtStart reports whether a voter has rejected a starting Prospective that might win without it (rule 25).
func (r *Replica) mustGiveWayAtStart() bool {
	return r.isStarting && slices.Contains(r.nominee.votes, rejected) && tally(r.nominee.votes) != lost
}
