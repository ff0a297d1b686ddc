package core

// The follower's side of pipelined fetches (pipeline_leader.go). With several fetches in flight, a response no longer begins
// at the offset of its request, so it states its position. The follower applies it only if that is its own log end, with the
// same last epoch. After a gap, it abandons the window and starts again with one fetch.

// fillWindow sends fetches until as many are in flight as the leader has granted. It returns false if
// no window is open. Like any fetch, they wait until the log is durable.
func (r *Replica) fillWindow() bool {
	if r.role != Follower || r.self < 0 {
		return false
	}
	p := r.peer(r.leader)
	if p.window < 2 {
		return false
	}
	for r.log.settled() && (!p.busy || 1+p.queued < p.window) {
		r.sendFetch(p)
	}
	return true
}

// acceptPosition reports whether a Fetch response without an error refers to the end of the log.
// sent is the peer as it was before the response.
func (r *Replica) acceptPosition(sent *peer, m *Message) bool {
	if isPlain := m.Window == 0; isPlain {
		// A plain response applies at the offset of its request, which is unknown if the request was pipelined.
		return sent.offset != UnknownOffset
	}
	isAtLogEnd := m.Offset == r.log.end && m.LastEpoch == r.log.lastEpoch()
	// Records may be appended during a flush, but a truncation or a snapshot needs a durable log.
	if isAtLogEnd && (m.continuesLog() || r.log.settled()) {
		return true
	}
	if m.SnapshotID != NoSnapshot && m.Offset < r.log.end {
		// The leader's log start has passed an old fetch. This replica is further by now, and needs no snapshot.
		r.keepWindow(sent, m)
		r.restartFetchTimer()
	} else {
		r.backOff(r.peer(sent.id))
	}
	return false
}

// keepWindow keeps waiting for the remaining fetches after a pipelined response. Any other outcome abandons those
// fetches and their connection.
func (r *Replica) keepWindow(sent *peer, m *Message) {
	if m.Window == 0 || r.cfg.FetchWindow < 2 {
		return
	}
	p := r.peer(sent.id)
	p.window = min(m.Window, MaxFetchWindow)
	if sent.queued > 0 { // the next fetch becomes the oldest
		p.busy = true
		p.queued = sent.queued - 1
		p.offset = UnknownOffset
		p.correlation = nextCorrelation(sent.correlation)
		p.deadline = r.now + r.cfg.RequestTimeout
	}
}
