package core

// A candidate asks for votes on its own connections, so it can win although nobody can connect to it. Such a leader
// never commits, and should make way early. These are rules 19 to 21 of failover.go, which only move timers.

// firstFetch is a new leader's wait for a sign that some voter can connect to it.
type firstFetch struct {
	isUrgent bool // the leader may resign before a fetch timeout has passed
	deadline Ticks
}

func (f *firstFetch) arrived() { *f = firstFetch{deadline: Never} }

// mayResignEarly reports whether a new leader's wait is urgent. It is if the previous epoch had a leader that wrote
// records, and this replica has not lacked a majority itself. So at most every other leader resigns early.
func (r *Replica) mayResignEarly() bool {
	return r.log.end > 0 && r.log.lastEpoch() == r.epoch-1 && !r.lostQuorum
}

// expectFirstFetches shortens a new leader's wait for fetches, after a voter has answered its BeginQuorumEpoch.
//
// Once a majority knows of it, it waits one fetch timeout. By then, voters that have not fetched have given up on it themselves.
//
// If those voters are a majority without it, and none of them fetches, it resigns sooner. Its own election has shown how long
// connections and flushes take. In case they have become slower, the next leader waits the whole time.
func (r *Replica) expectFirstFetches() {
	l := &r.lead
	if hasWorked := l.hadQuorum || r.hw != UnknownOffset; hasWorked {
		return
	}
	informed, others := 0, 0 // the voters that know of this leader, with and without itself
	for i := range l.voters {
		switch {
		case i == r.self:
			informed++
		case l.voters[i].answered:
			informed++
			others++
		}
	}
	if informed >= majority(len(l.voters)) {
		l.checkQuorum = min(l.checkQuorum, r.now+r.cfg.FetchTimeout)
	}
	if others >= majority(len(l.voters)) && l.firstFetch.isUrgent && r.cfg.PreVote {
		// Before its first fetch, a voter stores the leader and connects to it. The election took both, and is counted twice.
		election := r.now - r.nominee.stood
		margin := r.cfg.ElectionTimeout / 4
		l.firstFetch.deadline = min(l.firstFetch.deadline, r.now+2*election+margin)
	}
}

// noteDeposal is called before a replica adopts another epoch or leader. Followers give up on a leader before its check-quorum
// timer expires, so a leader that has missed a majority for half a fetch timeout counts as if it had resigned for that reason.
func (r *Replica) noteDeposal() {
	if r.role == Leader && r.now >= r.lead.quorumSince+r.cfg.FetchTimeout/2 {
		r.lostQuorum = true
	}
}

// handicap delays a former leader from which no majority has fetched. Its log is often the longest, so two such voters
// could otherwise win in turn, and never commit. It applies to the replica's turn, and to its wait for a leader's first response.
func (r *Replica) handicap() Ticks {
	if r.lostQuorum && r.cfg.PreVote {
		return r.cfg.ElectionTimeout / 2
	}
	return 0
}
