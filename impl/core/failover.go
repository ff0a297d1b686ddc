package core

// These rules shorten the time without a leader. A voter "stands" when it begins a pre-vote. The times are those of the
// default election timeout, and scale with it. Each rule names its function. Most are in this file, failover_rivals.go (11 to
// 16), failover_retries.go (9, 17 and 18), firstfetch.go (19 to 21) and failover_start.go (24 and 25).
//
// A follower loses its leader before the fetch timeout, and then grants pre-votes:
//
//  1. If the connection of its fetch closes, it connects again at once (requestFailed).
//  2. If the leader refuses a connection, or closes it before the handshake, it stands in its turn (leaderRefuses).
//  3. If the leader resigns, it stands in its turn at the latest (leaderResigns).
//  4. If the leader denies a fetch, it waits 250 ms for a resignation (leaderDenies).
//  5. A refused connection ends that wait (leaderRefuses).
//  6. A transfer of the leadership replaces that wait by Kafka's delays (leaderResigns).
//
// One refused connection deposes no leader:
//
//  7. A voter asks the leader again before it uses its pre-votes (awaitsLeaderUntil).
//  8. That request skips the first backoff of its connection (skipFirstWait in package peers).
//  9. The leader's rejection ends the pre-vote (handleRejection).
//
// Only one voter should become a candidate, since two would split the vote:
//
//  10. The voters' turns are 10 ms apart, in the order of the voter set (turn).
//  11. A voter that stands gives way for 100 ms and its turn to a rival with a longer log, or else a lower id (giveWay).
//  12. It also gives way to a rival that has rejected it (giveWay).
//  13. A follower that is about to stand gives way to any rival whose pre-vote it grants (giveWay).
//  14. But it keeps its turn if the rival is near enough to ask for votes before that (turnLeavesTimeForRival).
//  15. A voter gives way to the same rival at most twice in a row (maxYields).
//
// A failed attempt is repeated soon, and a slow one is not interrupted:
//
//  16. A voter without a leader that rejects a shorter log stands in its turn (standInstead).
//  17. A voter that is rejected stands again early: at most twice against a lost leader, and twice more once it has been a
//     candidate (retryEarly). Unless a rival has asked, it does not repeat a pre-vote that it can still win, or one against a
//     leader that has only timed out (handleRejection).
//  18. Storing a vote extends the election timer by three times the duration of that store (voteStored).
//
// A leader that no majority can connect to makes way:
//
//  19. It resigns one fetch timeout after a majority has learned of its election (expectFirstFetches).
//  20. It resigns after about 0.3 s if nobody fetches, and the others can elect a leader without it (expectFirstFetches).
//  21. It stands half a second later than the others, until it has seen a leader with a majority (handicap). So does a leader
//     that is deposed after half a fetch timeout without a majority (noteDeposal).
//
// A leader that was suspected wrongly can be lost again soon:
//
//  22. After a refused connection, a fetch is not parked, since rule 2 applies again only once one is served (sendFetch).
//
// A needless election costs more on slow disks:
//
//  23. For its turn, a voter replaces the 10 ms by four of its own flushes if the last two took longer, up to 100 ms (turn).
//     In rule 16, a voter whose own pre-vote the rival has rejected keeps the 10 ms.
//
// A majority that starts on older copies of its disks should not outvote a running voter. So until a voter has had a leader:
//
//  24. It waits half a second for all answers to its pre-vote, unless their requests have failed (awaitsAllUntil).
//  25. It gives way once, for a second and its turn, to a voter that rejects it (mustGiveWayAtStart).
//  26. Rule 16 applies also if it has restarted as a follower or as a resigned leader (standInstead).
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

// suspicion is a follower's evidence that its leader is lost. It changes in these ways:
//
//	event                                          effect
//	the leader refuses or resigns (loseLeader)     it is reset, active is set, and sign records the cause
//	a pre-vote begins (becomeProspective)          it is active, and keeps its sign, which is noSign after a mere timeout
//	a request to the leader fails (requestFailed)  failedAgain is set
//	the leader serves a fetch (leaderResponded)    it ends
//	it follows a new leader or epoch, or leads     it ends
type suspicion struct {
	// active is set after a sign or a fetch timeout.
	active bool
	sign   sign
	// failedAgain is set if another request to the leader has failed since the sign.
	failedAgain bool
	// roundTrip is the time that a refused connection has taken.
	roundTrip Ticks
}

// sign is the latest event, other than a timeout, that has shown the loss of the leader.
type sign uint8

const (
	noSign sign = iota
	// refusedConnection means that the leader's address has refused a connection.
	refusedConnection
	// deniedLeading means that the leader has answered a fetch with NotLeaderOrFollower.
	deniedLeading
	// endedEpoch means that the leader has sent an EndQuorumEpoch.
	endedEpoch
)

// rejectsPreVotes reports whether a follower still defends its leader. Only then does a sign count: so it counts once until
// the leader serves a fetch again, and only with Pre-Vote, which keeps a single follower from deposing a leader.
func (r *Replica) rejectsPreVotes() bool { return r.cfg.PreVote && r.mayStand() && r.follow.fetched }

// leaderRefuses handles a refused connection to the leader (rules 2 and 5).
func (r *Replica) leaderRefuses(roundTrip Ticks) {
	awaitsResignation := r.suspicion.sign == deniedLeading
	if r.rejectsPreVotes() || awaitsResignation {
		r.loseLeader(refusedConnection, r.turn())
		r.suspicion.roundTrip = roundTrip
	}
}

// leaderDenies handles a fetch that a resigned leader has rejected (rule 4). Its EndQuorumEpoch may still name a successor,
// or never arrive. The follower waits for that, but stands before the former leader would.
func (r *Replica) leaderDenies(action string, in *Input) {
	if r.rejectsPreVotes() {
		r.done(action, in) // the response has an effect, so it must not count as lost
		waitForResignation := r.cfg.ElectionTimeout / 4
		r.loseLeader(deniedLeading, waitForResignation+r.turn())
	}
}

// leaderResigns handles an EndQuorumEpoch. Kafka's long delays remain without Pre-Vote, and if the leader has chosen one
// successor.
func (r *Replica) leaderResigns(preferred []ReplicaKey) {
	delay := endQuorumDelay(preferred, r.key(), r.cfg.ElectionBackoffMax)
	isTransfer := len(preferred) == 1
	switch {
	case r.cfg.PreVote && !isTransfer: // rule 3
		delay = min(delay+r.handicap(), r.turn())
	case r.suspicion.sign == deniedLeading: // rule 6: the chosen voter gets its full time
		r.restartFetchTimer()
	}
	r.loseLeader(endedEpoch, delay)
}

// loseLeader makes a follower grant pre-votes, and stand after a delay at the latest. It keeps fetching until then.
func (r *Replica) loseLeader(why sign, delay Ticks) {
	r.suspicion = suspicion{active: true, sign: why}
	at := min(r.follow.deadline, r.now+delay)
	if r.rejectsPreVotes() && at > r.now {
		// The follower must forget its last fetch to grant pre-votes. The specification's only way to do that is a pre-vote of
		// its own, so it begins one, which standAt abandons before any request is sent.
		r.becomeProspective()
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

// awaitsLeaderUntil returns the time before which a Prospective must not use its pre-votes, or 0 (rule 7). After a single
// refused connection, it waits for the outcome of its request to the leader, which may have been away for only a moment.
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

// patience is the time that a rival gets to become a candidate: 100 ms. It is short, since the rival's disk may hang.
func (r *Replica) patience() Ticks { return r.cfg.ElectionTimeout / 10 }

// turn returns a delay that lets a nearby voter hear of those with a lower rank before it stands (rules 10 and 23). It grows
// on a slow disk, where a needless election costs more than the wait for a leader that has only refused connections for a
// moment. One slow flush does not count, since an idle quorum may not flush again before its next failover.
func (r *Replica) turn() Ticks {
	return r.turnWithStep(min(flushesPerVote*r.flushTime.sustained(), r.patience()))
}

// turnWithStep returns the replica's turn if turns are a step apart, or 10 ms if that is more.
func (r *Replica) turnWithStep(step Ticks) Ticks {
	shortestStep := max(r.cfg.ElectionTimeout/100, 1)
	return r.rank()*max(step, shortestStep) + r.handicap()
}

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

// flushesPerVote is a generous estimate of the time to store a vote, in flushes of the log.
const flushesPerVote = 4

func (r *Replica) timeToStoreVote() Ticks { return flushesPerVote * r.flushTime.latest }
