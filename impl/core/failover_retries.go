package core

// After a failed round, Kafka waits for its election timer: one to two seconds. Most rounds fail only because another voter
// was a few milliseconds behind, so this replica tries again sooner, a limited number of times. It waits longer only where a
// slow disk would otherwise interrupt every election. These are rules 9, 17 and 18 of failover.go.

// maxRetries limits the early retries against a lost leader, and then those until the next leader. Without a limit, a voter
// that is cut off from the leader would never stop asking, and a candidate might never wait long enough for a slow voter.
const maxRetries = 2

// handleRejection decides what a voter's "no" means for this replica's round: it ends, it goes on, or it is repeated early.
func (r *Replica) handleRejection(by *peer) {
	leaderIsBack := by.id == r.leader && r.suspicion.sign == refusedConnection
	roundTrip := r.now - by.sent
	switch {
	case r.role == Prospective && leaderIsBack:
		// Rule 9. The leader may need this voter's fetches to commit.
		r.abandonPreVote()
	case r.role == Prospective && r.isWorthWaiting():
		// The round goes on, with its usual timer.
	case r.nominee.retriesEarly:
		// The round is shortened already: several rejections count once.
	case r.role == Prospective:
		// The voter may not have noticed the loss of the leader yet, and will have by this replica's next turn.
		r.retryEarly(roundTrip + r.turn())
	default:
		// The vote may be split, so each candidate waits for a different number of round trips. That replaces
		// its turn: a longer wait would favour a voter that no candidate can reach.
		r.retryEarly(2*r.rank()*roundTrip + r.handicap())
	}
}

// isWorthWaiting reports whether a pre-vote should keep its timer after a rejection (the exceptions of rule 17).
func (r *Replica) isWorthWaiting() bool {
	leaderIsOnlySilent := r.leader != NoReplica && r.suspicion.sign == noSign
	switch {
	case r.nominee.hasRival:
		// The rival's request may have overtaken its rejection, and it would not ask again.
		return false
	case leaderIsOnlySilent:
		// The voter either stands after its own timeout, or still reaches the leader. A leader without a majority then
		// resigns, and prefers that voter, which is more likely to be reachable than this replica.
		return true
	}
	// The missing answers may come from voters that are farther away than this one, and a new round would discard them.
	return r.mayStillWin()
}

// mayStillWin reports whether the voters that have not rejected this round are a majority without the leader.
func (r *Replica) mayStillWin() bool {
	possible := 0
	for i, vote := range r.nominee.votes {
		if vote != rejected && r.voters[i].ID != r.leader {
			possible++
		}
	}
	return possible >= majority(len(r.voters))
}

// missedCandidate handles a pre-vote that is rejected with a later epoch (rule 17). The candidate of that epoch has not
// asked this replica, and so may reach no majority.
func (r *Replica) missedCandidate(roundTrip Ticks) {
	r.retryEarly(storesPerElection*(roundTrip+r.timeToStoreVote()) + r.turn())
}

// retryEarly shortens the election timer after a rejection (rule 17). rest is the time in which the current round
// may still produce a winner, including the wait for voters of a lower rank.
func (r *Replica) retryEarly(rest Ticks) {
	if !r.cfg.PreVote || !r.mayStand() || r.earlyRetries == maxRetries {
		return
	}
	r.earlyRetries++
	r.nominee.retriesEarly = true
	r.electionDeadline = min(r.electionDeadline, r.now+rest+r.patience())
}

// storesPerElection counts the election states that are stored in a row: the candidate's, a voter's and the winner's.
const storesPerElection = 3

// voteStored gives an election the time to finish on disks as slow as this replica's, and drops the replica's own pre-vote
// (rule 18). Only a vote extends the timer. If each new epoch did, a candidate that cannot win could delay this replica for ever.
func (r *Replica) voteStored() {
	awaitsWinner := r.voted.ID != NoReplica && r.leader == NoReplica
	if !awaitsWinner || r.electionDeadline == Never {
		return
	}
	store := min(r.now-r.persistedAt, r.cfg.ElectionTimeout) // a disk that has hung once must not delay it for long
	r.standAt(r.electionDeadline + storesPerElection*store)
}
