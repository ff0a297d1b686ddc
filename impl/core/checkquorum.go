package core

// A leader that is cut off from a majority cannot commit, but would keep its clients waiting. So it resigns unless a
// majority fetches within 1.5 fetch timeouts (KAFKA-15489, the action CheckQuorumResign). The timer restarts whenever the
// voters that have fetched since its last start form a majority. expireRole resigns.

// LeadsUntil returns the time at which a leader resigns, unless a majority fetches before. It is undefined in other roles.
func (r *Replica) LeadsUntil() Ticks { return min(r.lead.checkQuorum, r.lead.firstFetch.deadline) }

// restartCheckQuorum forgets who has fetched, and sets the timer. An only voter is a majority, and has no timer.
func (r *Replica) restartCheckQuorum() {
	l := &r.lead
	for i := range l.voters {
		l.voters[i].fetched = false
	}
	l.quorumSince = r.now
	l.checkQuorum = r.now + r.cfg.FetchTimeout + r.cfg.FetchTimeout/2
	if r.isOnlyVoter() {
		l.checkQuorum = Never
	}
}

// noteQuorum counts a voter that has fetched. The leader counts itself unless it has left the voter set (KAFKA-16531).
func (r *Replica) noteQuorum(voter int) {
	l := &r.lead
	l.voters[voter].fetched = true
	l.firstFetch.arrived()
	n := 0
	if r.self >= 0 {
		n = 1
	}
	for i := range l.voters {
		if l.voters[i].fetched {
			n++
		}
	}
	if n >= majority(len(l.voters)) {
		l.hadQuorum = true
		r.lostQuorum = false
		r.restartCheckQuorum()
	}
}
