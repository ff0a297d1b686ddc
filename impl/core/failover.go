package core

// A follower whose leader has resigned or refuses connections does not wait for the fetch timeout. It grants pre-votes at
// once, and stands in its turn. If two voters stand together, one gives way, since both would get their pre-votes and then
// split the vote. The voter with the longer log goes on, or else the one with the lower id.
//
// For example, with default timeouts, leader 3 is killed when only voter 2 has its last record:
//
//	 0 ms  voters 1 and 2 are refused a connection
//	10 ms  voter 1 stands, and voter 2 rejects its shorter log
//	20 ms  voter 2 stands. Voter 1 grants the pre-vote, and gives way until 130 ms
//	21 ms  the leader has refused voter 2 again, which becomes the only candidate
//
// All this only chooses when timers fire, which the specification leaves open. The messages are Kafka's, and the other
// voters need not follow the same rule. docs/availability.md has the measured times.

// suspicion is a follower's evidence that its leader is lost. It ends with a new leader, or when the leader serves a fetch.
type suspicion struct {
	// active is set after a sign or a fetch timeout.
	active bool
	sign   sign
	// failedAgain is set if another request to the leader has failed since the sign.
	failedAgain bool
	// isChosen is set if the leader transfers its leadership to this replica.
	isChosen bool
	retries  int // of lost pre-votes
	// roundTrip is the time that a refused connection has taken.
	roundTrip Ticks
}

// sign is the latest event, other than a timeout, that has shown the loss of the leader.
type sign uint8

const (
	refusedConnection sign = iota + 1
	// deniedLeading means that the leader has answered a fetch with NotLeaderOrFollower.
	deniedLeading
	endedEpoch
)

// yields counts how often in a row this replica has given way to a peer.
type yields struct {
	count int
	last  Ticks
}

// maxYields limits the delay by a rival that keeps asking, but cannot win. One is too few among distant voters.
const maxYields = 2

// maxRetries limits the early repetitions of a lost pre-vote. A voter that is cut off alone would otherwise never stop asking.
const maxRetries = 2

// patience is the time that a rival gets to become a candidate. It is short, since the rival's disk may hang.
func (r *Replica) patience() Ticks { return r.cfg.ElectionTimeout / 10 }

// rank returns the replica's place among the voters other than its leader, from 1.
func (r *Replica) rank() Ticks {
	rank := Ticks(1)
	for _, v := range r.voters[:max(0, r.self)] {
		if v.ID != r.leader {
			rank++
		}
	}
	return rank
}

// turn returns a delay that lets a nearby voter hear of those with a lower rank before it stands. It grows on a slow disk, where
// a rival needs longer to store its vote, and a needless election costs more.
func (r *Replica) turn() Ticks {
	step := min(r.timeToStoreVote(), r.patience())
	return r.rank()*max(step, r.cfg.ElectionTimeout/100, 1) + r.handicap()
}

func (r *Replica) timeToStoreVote() Ticks {
	const flushesPerVote = 4
	return flushesPerVote * r.flushTime.latest
}

// handicap delays a former leader from which no majority has fetched. Votes travel on its own connections and its log is the
// longest, so it could otherwise win again and again, and never commit.
func (r *Replica) handicap() Ticks {
	if r.lostQuorum && r.cfg.PreVote {
		return r.cfg.ElectionTimeout / 2
	}
	return 0
}

// leaderRefuses handles a refused connection to the leader. That counts only once until the leader serves a fetch again, and
// only with Pre-Vote, which keeps a single follower from deposing a leader.
func (r *Replica) leaderRefuses(roundTrip Ticks) {
	if r.rejectsPreVotes() || r.suspicion.sign == deniedLeading {
		r.loseLeader(refusedConnection, r.turn())
		r.suspicion.roundTrip = roundTrip
	}
}

// awaitsLeaderUntil returns the time before which a Prospective must not use its pre-votes. After a single refused connection, it
// waits for the outcome of its request to the leader, which may have been unavailable for only a moment.
func (r *Replica) awaitsLeaderUntil() Ticks {
	isUnsure := r.suspicion.sign == refusedConnection && !r.suspicion.failedAgain
	if r.role != Prospective || r.leader == NoReplica || !isUnsure {
		return 0
	}
	if p := r.peer(r.leader); p.busy {
		return p.sent + r.patience()
	}
	return 0
}

// leaderDenies handles a fetch that a resigned leader has rejected. Its EndQuorumEpoch may still name a successor, or never
// arrive. The follower waits for that, but stands before the former leader would.
func (r *Replica) leaderDenies(action string, in *Input) {
	if r.rejectsPreVotes() {
		r.done(action, in) // the response has an effect, so it must not count as lost
		r.loseLeader(deniedLeading, r.cfg.ElectionTimeout/4+r.turn())
	}
}

// leaderResigns handles an EndQuorumEpoch. Kafka's long delays remain without Pre-Vote, and if the leader has chosen one successor.
func (r *Replica) leaderResigns(preferred []ReplicaKey) {
	delay := endQuorumDelay(preferred, r.key(), r.cfg.ElectionBackoffMax)
	isTransfer := len(preferred) == 1
	switch {
	case r.cfg.PreVote && !isTransfer:
		delay = min(delay+r.handicap(), r.turn())
	case r.suspicion.sign == deniedLeading:
		r.follow.deadline = r.now + r.cfg.FetchTimeout // the chosen voter gets its full time
	}
	r.loseLeader(endedEpoch, delay)
	r.suspicion.isChosen = isTransfer && preferred[0].matches(r.key())
}

func (r *Replica) rejectsPreVotes() bool { return r.cfg.PreVote && r.mayStand() && r.follow.fetched }

// loseLeader makes a follower grant pre-votes, and stand after a delay at the latest. It keeps fetching until then.
func (r *Replica) loseLeader(why sign, delay Ticks) {
	r.suspicion = suspicion{active: true, sign: why}
	at := min(r.follow.deadline, r.now+delay)
	if r.rejectsPreVotes() && at > r.now {
		r.becomeProspective() // the specification's only way to forget the last fetch; no request is sent
	}
	r.standAt(at)
}

// standAt abandons any pre-vote, and sets the time of the next one.
func (r *Replica) standAt(at Ticks) {
	if r.role == Prospective {
		r.abandonPreVote()
	}
	if r.role == Follower {
		r.follow.deadline = at
	} else {
		r.electionDeadline = at
	}
}

// answeredPreVote decides who goes on, after this replica has answered another voter's pre-vote.
func (r *Replica) answeredPreVote(m *Message, granted bool) {
	rival := voterIndex(r.voters, m.From)
	if rival < 0 || !r.mayStand() {
		return
	}
	switch {
	case granted:
		r.giveWay(rival, m)
	case r.wasRejectedBy(rival):
		// The rival's log is too short. It rejected this replica only because it still had a leader, so ask it again.
		r.nominee.votes[rival] = unrecorded
		if len(r.voters) > 3 && r.rank() > 1 { // others may wait for the same pre-vote, and would win it at the same moment
			r.peers[rival].backoff = r.now + r.turn()
		}
	case r.role == Follower && r.suspicion.active:
		// This replica has stood too early, and may be the only one that can win.
		r.standAt(min(r.follow.deadline, r.now+r.turn()))
	case r.role == Unattached && r.voted.ID == NoReplica:
		// Likewise if the rival has deposed a leader, and then lost the election.
		r.standAt(min(r.electionDeadline, r.now+r.turn()))
	}
}

func (r *Replica) wasRejectedBy(voter int) bool {
	return r.role == Prospective && r.nominee.votes[voter] == rejected
}

// giveWay postpones this replica's own pre-vote for a rival whose pre-vote it has granted, unless the rival will give way.
func (r *Replica) giveWay(rival int, m *Message) {
	until := r.now + r.patience() + r.turn()
	var isInTheWay bool
	switch r.role {
	case Prospective:
		hasLongerLog := m.Offset != r.log.end || m.LastEpoch != r.log.lastEpoch()
		// A rival that has rejected this replica is not asked again, so it has no occasion to give way.
		isInTheWay = hasLongerLog || m.From.ID < r.cfg.ID || r.wasRejectedBy(rival)
	case Follower:
		isInTheWay = r.follow.deadline < until && !r.turnLeavesTimeForRival()
	case Unattached:
		isInTheWay = r.electionDeadline < until
	}
	y := &r.peers[rival].yields
	if r.now >= y.last+r.cfg.ElectionTimeout {
		y.count = 0
	}
	if isInTheWay && y.count < maxYields {
		y.count++
		y.last = r.now
		r.standAt(until)
	}
}

// turnLeavesTimeForRival reports whether a rival that wins its pre-vote now will ask for votes before this follower's turn.
// The follower then keeps its turn, so a rival that cannot win neither delays it nor lets later voters pass it.
func (r *Replica) turnLeavesTimeForRival() bool {
	knowsDistance := r.suspicion.sign == refusedConnection
	canWinWithoutRival := len(r.voters)-2 >= majority(len(r.voters)) // and without the leader
	return knowsDistance && canWinWithoutRival && r.now+2*r.suspicion.roundTrip+r.timeToStoreVote() < r.follow.deadline
}

// rejected handles a voter's "no" to this replica's vote or pre-vote.
func (r *Replica) rejected(by *peer) {
	leaderIsBack := by.id == r.leader && r.suspicion.sign == refusedConnection
	switch {
	case r.role == Prospective && leaderIsBack:
		r.abandonPreVote() // the leader may need this voter's fetches to commit
	case r.role == Prospective && r.hasStoodTooEarly():
		r.suspicion.retries++
		r.standAt(r.now + r.patience() + r.handicap())
	case r.role == Candidate && r.cfg.PreVote && !r.hurried:
		// Rivals that have not heard of each other in time may have split the vote. Each tries again early, after a
		// different number of round trips, by when a winner would have announced itself. It does so only once,
		// or else it might never wait long enough for a slow voter.
		r.hurried = true
		roundTrip := r.now - by.sent
		r.electionDeadline = min(r.electionDeadline, r.now+r.patience()+2*r.rank()*roundTrip)
	}
}

// hasStoodTooEarly reports whether a pre-vote after a refused connection cannot be won without the leader, and may be repeated.
// Voters that wait for a slow flush notice the loss of the leader later. Among three voters, the other one is asked when it stands.
func (r *Replica) hasStoodTooEarly() bool {
	if r.suspicion.sign != refusedConnection || r.suspicion.retries == maxRetries || len(r.voters) <= 3 {
		return false
	}
	possible := 0
	for i, vote := range r.nominee.votes {
		if vote != rejected && r.voters[i].ID != r.leader {
			possible++
		}
	}
	return possible < majority(len(r.voters))
}

// missedCandidate handles a later epoch in the answer to a pre-vote. Its candidate has not asked this replica, and so may reach
// no majority. Unless it still asks or wins, this replica stands again early, once.
func (r *Replica) missedCandidate(roundTrip Ticks) {
	if r.hurried || !r.mayStand() {
		return
	}
	r.hurried = true
	restOfElection := 3 * (roundTrip + r.timeToStoreVote())
	r.standAt(min(r.electionDeadline, r.now+restOfElection+r.patience()+r.turn()))
}
