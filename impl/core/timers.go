package core

// The transitions that need no message: a timer has expired, or the votes that have arrived decide a round. Each role has one
// timer (the poll methods of KafkaRaftClient):
//
//	role         timer                 when it expires
//	Unattached   electionDeadline      stands for election; an observer has no timer
//	Prospective  electionDeadline      abandons the pre-vote
//	Candidate    electionDeadline      begins a pre-vote; without Pre-Vote, backs off and then stands again
//	Follower     follow.deadline       stands; an observer only looks for another leader (discovery.go)
//	Leader       lead.checkQuorum      resigns
//	Resigned     electionDeadline      moves to the next epoch
//
// Safety depends on no timer: the specification lets each of these happen at any time. After a step, no timer is due
// (nextWake asserts that), so the driver may sleep until Effects.Wake.

// expireRole performs the role transition that is due, and reports whether there was one.
func (r *Replica) expireRole() bool {
	if r.epoch >= MaxEpoch {
		r.postpone()
	}
	switch r.role {
	case Unattached:
		if r.now < r.electionDeadline {
			return false
		}
		r.stand()
	case Prospective:
		return r.expireProspective()
	case Candidate:
		return r.expireCandidate()
	case Follower:
		if !r.mayStand() || r.now < r.follow.deadline || r.isFetchTimerPaused() {
			return false
		}
		r.stand()
	case Leader:
		if r.now < r.LeadsUntil() {
			return false
		}
		r.lostQuorum = true
		r.resign(actCheckQuorumResign)
	case Resigned:
		if r.now < r.electionDeadline {
			return false
		}
		if r.mayStand() && !r.cfg.PreVote {
			r.becomeCandidate()
		} else {
			r.leaveResigned() // a pre-vote that fails would return it to an epoch that it has led
		}
	}
	return true
}

// stand starts an election.
func (r *Replica) stand() {
	if r.cfg.PreVote {
		r.becomeProspective()
	} else {
		r.becomeCandidate()
	}
}

// expireProspective ends a pre-vote that is decided or has timed out, and reports whether it did.
func (r *Replica) expireProspective() bool {
	switch result := r.preVoteOutcome(); {
	case result == won && r.now < min(r.awaitsLeaderUntil(), r.electionDeadline): // failover rule 7
		return false
	case result == won, r.nominee.oldPeer:
		r.becomeCandidate()
	case result == lost || r.now >= r.electionDeadline:
		r.losePreVote()
	default:
		return false
	}
	return true
}

// expireCandidate ends a candidacy that is won or has timed out, and reports whether anything changed.
func (r *Replica) expireCandidate() bool {
	n := &r.nominee
	result := tally(n.votes)
	switch {
	case result == won:
		r.becomeLeader()
		return true
	case r.cfg.PreVote:
		// A candidate that has lost waits until its election timer expires.
		if r.now < r.electionDeadline {
			return false
		}
		r.becomeProspective()
		return true
	case n.backingOff:
		if r.now < n.backoffUntil {
			return false
		}
		r.becomeCandidate()
		return true
	case result == lost || r.now >= r.electionDeadline:
		n.backingOff = true
		n.backoffUntil = r.now + r.electionBackoff()
		return true
	}
	return false
}

// postpone defers the timers that would start an epoch after MaxEpoch. In MaxEpoch, a replica can follow, lead and
// resign, but cannot start an election.
func (r *Replica) postpone() {
	later := r.now + r.cfg.ElectionTimeout
	switch {
	case r.role == Follower && r.mayStand() && r.now >= r.follow.deadline:
		r.follow.deadline = later
	case r.role == Candidate && r.nominee.backingOff && r.now >= r.nominee.backoffUntil:
		r.nominee.backoffUntil = later
	case r.role != Follower && r.role != Leader && r.now >= r.electionDeadline:
		r.electionDeadline = later
	}
}

// nextWake returns the time of the earliest pending timer.
func (r *Replica) nextWake() Ticks {
	wake := r.roleWake()
	for i := range r.peers {
		p := &r.peers[i]
		switch {
		case p.busy:
			wake = min(wake, p.deadline)
		case p.backoff > r.now:
			wake = min(wake, p.backoff)
		}
	}
	for _, until := range [...]Ticks{r.awaitsLeaderUntil(), r.awaitsAllUntil()} {
		if until > r.now {
			wake = min(wake, until)
		}
	}
	r.assert(wake > r.now, "a timer that is due was not handled")
	return wake
}

// roleWake returns the time of the role's timer.
func (r *Replica) roleWake() Ticks {
	switch {
	case r.role == Leader:
		return r.leaderWake()
	case r.role == Follower:
		staysExpired := r.follow.deadline <= r.now && !r.mayStand() // an observer's, until it finds a leader
		if staysExpired || r.isFetchTimerPaused() {
			return Never
		}
		return r.follow.deadline
	case r.role == Candidate && r.nominee.backingOff:
		return r.nominee.backoffUntil
	}
	return r.electionDeadline
}

func (r *Replica) restartFetchTimer() { r.follow.deadline = r.now + r.cfg.FetchTimeout }

// isFetchTimerPaused reports whether a follower waits for its own disk, to verify a snapshot, and not for its leader.
func (r *Replica) isFetchTimerPaused() bool { return r.receiving.verifying }

// restartElectionTimer picks a new random election deadline. An observer's timer never expires.
func (r *Replica) restartElectionTimer() {
	r.restartElectionTimerAlways()
	if !r.mayStand() {
		r.electionDeadline = Never
	}
}

// restartElectionTimerAlways also sets the timer of a replica that may not stand, which must still leave the Resigned role.
// The time is between one and two election timeouts, so that voters seldom stand together.
func (r *Replica) restartElectionTimerAlways() {
	t := uint64(r.cfg.ElectionTimeout)
	r.electionDeadline = r.now + Ticks(t+r.random(t))
}

// electionBackoff returns how long a candidate waits after a lost election when Pre-Vote is disabled: a random number of
// units, from a range that doubles with each election (KafkaRaftClient.binaryExponentialElectionBackoffMs, before Kafka 4).
func (r *Replica) electionBackoff() Ticks {
	const unit, maxDoublings = 100, 20
	choices := uint64(2) << min(maxDoublings, max(r.nominee.retries, 1)-1)
	return min(Ticks(unit*r.random(choices)), r.cfg.ElectionBackoffMax)
}

// random returns a number below n, which must be positive (splitmix64, seeded by the configuration).
func (r *Replica) random(n uint64) uint64 {
	r.rng += 0x9e3779b97f4a7c15
	z := r.rng
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	z ^= z >> 31
	return z % n
}
