package core

// Followers fetch, so a leader commits and stays in office without opening a connection. Only its reads need requests of its own.

// UnreachedVoters returns the voters that fetch from this leader although its requests to them fail. It returns nil if the
// other voters are enough to confirm reads.
func (r *Replica) UnreachedVoters() (unreached []ReplicaID) {
	if r.role != Leader || r.reachesMajority(0) {
		return nil
	}
	for i := range r.lead.voters {
		v := &r.lead.voters[i]
		fetches := v.hasFetch && r.now < v.lastFetch+r.cfg.FetchTimeout
		if fetches && r.peers[i].failed {
			unreached = append(unreached, r.voters[i].ID)
		}
	}
	return unreached
}

// reachesMajority reports whether a majority remains without the voters whose latest request has failed since some time.
func (r *Replica) reachesMajority(since Ticks) bool {
	reached := 0
	for i := range r.voters {
		if p := &r.peers[i]; !p.failed || p.failedAt < since {
			reached++
		}
	}
	return reached >= majority(len(r.voters))
}

// idleConnectionEnded makes a leader try a new connection with its next heartbeat, so that it notices a fault before a read does.
func (r *Replica) idleConnectionEnded(to ReplicaID) {
	if i := r.voterSet.index(to); r.role == Leader && i >= 0 {
		r.lead.voters[i].disconnected = true
	}
}
