package core

import "slices"

// A replica finds the leader by fetching from any peer: every response names the epoch and the leader that its sender knows,
// and handleResponse follows that leader (KIP-595, "Discovery"). This file chooses the peer. A wrong choice costs only time.

// fetchTarget returns the peer to fetch from, or nil if none is ready.
func (r *Replica) fetchTarget() *peer {
	if r.follow.mayBeRemoved { // once: the leader that it knows may be gone, with all voters that it knows
		r.follow.mayBeRemoved = false
		return r.randomSource()
	}
	if r.role != Follower {
		return r.randomSource()
	}
	// A voter leaves a lost leader by an election or a BeginQuorumEpoch. An observer has neither, so it must ask others.
	leader := r.peer(r.leader)
	seemsLost := leader.failed || r.now >= r.follow.deadline
	if r.self < 0 && seemsLost {
		return r.randomSource()
	}
	if r.ready(leader) {
		return leader
	}
	return nil
}

// randomSource returns one of the peers that may be asked for the leader now, or nil.
func (r *Replica) randomSource() *peer {
	n := 0
	for i := range r.peers {
		if r.mayAsk(&r.peers[i]) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	pick := r.random(uint64(n))
	for i := range r.peers {
		if p := &r.peers[i]; r.mayAsk(p) {
			if pick == 0 {
				return p
			}
			pick--
		}
	}
	return nil
}

// mayAsk reports whether a peer may be asked for the leader now.
func (r *Replica) mayAsk(p *peer) bool {
	if !r.ready(p) {
		return false
	}
	switch {
	case slices.Contains(r.cfg.Bootstrap, p.id), p.id == r.earlierLeader:
		return true
	case p.voter >= 0:
		// Configured bootstrap servers replace configured voters. Voters from the log may be newer than either.
		return len(r.cfg.Bootstrap) == 0 || r.voterSet.Dynamic()
	}
	return p.id == r.leader // a leader that this replica does not know as a voter
}

// addBootstrap adds a replica that may be asked for the leader.
func (r *Replica) addBootstrap(id ReplicaID) {
	if id == r.cfg.ID || slices.Contains(r.cfg.Bootstrap, id) {
		return
	}
	r.cfg.Bootstrap = append(r.cfg.Bootstrap, id)
	r.peer(id)
}

// rediscovered makes an observer retry an unreachable leader after a peer confirms that the leader still leads.
func (r *Replica) rediscovered(m *Message) {
	isFollowingObserver := r.self < 0 && r.role == Follower
	confirmsLeader := m.Leader == r.leader && m.Epoch == r.epoch
	if !isFollowingObserver || !confirmsLeader {
		return
	}
	// A removed voter that may still stand keeps its timer: voters name a lost leader until they have elected another, and
	// may need this replica's log for that.
	if !r.mayStand() {
		r.restartFetchTimer()
	}
	r.peer(r.leader).failed = false
}
