package core

// When several voters have lost their leader, their pre-votes cross. All of them could win a pre-vote, become candidates, and
// split the vote. So a voter that answers a rival's pre-vote also decides which of the two goes on. These are rules 11 to 16
// of failover.go. They move only this replica's own timer, and never change its answer.

// yields counts how often in a row this replica has given way to a peer.
type yields struct {
	count int
	last  Ticks
}

// maxYields limits the delay by a rival that keeps asking, but cannot win (rule 15). One is too few among distant voters.
const maxYields = 2

// answeredPreVote decides who goes on, after this replica has answered another voter's pre-vote.
func (r *Replica) answeredPreVote(m *Message, granted bool) {
	rival := voterIndex(r.voters, m.From)
	if rival < 0 || !r.mayStand() {
		return
	}
	r.nominee.hasRival = true
	if granted {
		r.giveWay(rival, m)
	} else {
		r.standInstead(rival)
	}
}

// giveWay postpones this replica's own pre-vote for a rival whose pre-vote it has granted, unless the rival will give way.
func (r *Replica) giveWay(rival int, m *Message) {
	until := r.now + r.patience() + r.turn()
	var isInTheWay bool
	switch r.role {
	case Prospective: // rules 11 and 12
		// The pre-vote was granted, so a log that differs is longer.
		hasLongerLog := m.Offset != r.log.end || m.LastEpoch != r.log.lastEpoch()
		// A rival that has rejected this replica is not asked again, so it has no occasion to give way.
		isInTheWay = hasLongerLog || m.From.ID < r.cfg.ID || r.wasRejectedBy(rival)
	case Follower: // rules 13 and 14
		isInTheWay = r.follow.deadline < until && !r.turnLeavesTimeForRival()
	}
	y := &r.peers[rival].yields
	if isNewElection := r.now >= y.last+r.cfg.ElectionTimeout; isNewElection {
		y.count = 0
	}
	if isInTheWay && y.count < maxYields {
		y.count++
		y.last = r.now
		r.standAt(until)
	}
}

// turnLeavesTimeForRival reports whether a rival that wins its pre-vote now will ask for votes before this follower's turn
// (rule 14). The follower then keeps its turn, so a rival that cannot win neither delays it nor lets later voters pass it.
func (r *Replica) turnLeavesTimeForRival() bool {
	knowsDistance := r.suspicion.sign == refusedConnection
	canWinWithoutRival := len(r.voters)-2 >= majority(len(r.voters)) // and without the leader
	// The rival needs a round trip for its other pre-votes, stores its own vote, and then sends its request.
	voteRequestArrives := r.now + 2*r.suspicion.roundTrip + r.timeToStoreVote()
	return knowsDistance && canWinWithoutRival && voteRequestArrives < r.follow.deadline
}

// standInstead makes a voter without a leader stand in its turn, after it has rejected a rival's shorter log (rule 16).
// It may be the only one that can win, and the rival, which has lost the leader too, will now grant its pre-vote.
func (r *Replica) standInstead(rival int) {
	mayStillVote := r.role == Unattached && r.voted.ID == NoReplica
	switch {
	case r.role == Follower && (r.suspicion.active || r.isStarting): // the latter is rule 26
		r.standAt(min(r.follow.deadline, r.now+r.turn()))
	case mayStillVote, r.role == Resigned && r.isStarting:
		r.standAt(min(r.electionDeadline, r.now+r.turn()))
	case r.wasRejectedBy(rival): // rule 23: it has waited for the leader already, so a slow disk is no reason to wait longer
		r.standAt(min(r.electionDeadline, r.now+r.turnWithStep(0)))
	}
}

func (r *Replica) wasRejectedBy(voter int) bool {
	return r.role == Prospective && r.nominee.votes[voter] == rejected
}
