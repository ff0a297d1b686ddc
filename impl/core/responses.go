package core

// A request ends with a response, a failure or a timeout. Every response names its sender's epoch and leader, and so may
// change this replica's role before anything else is read from it. This file has that common part, in Kafka's order
// (KafkaRaftClient.maybeHandleCommonResponse).
//
// Invariants:
//
//   - The handler of a kind gets only responses to a request in flight, and of the current epoch.
//   - A response that changes the protocol's state ends an action (done). Any other has no event, and counts as lost.
//   - No response stops the replica. Kafka exits on several, but here a faulty peer only causes a backoff.

// handleResponse matches a response with its request, and passes it on according to its epoch.
func (r *Replica) handleResponse(in *Input) {
	p := r.awaited(in)
	if p == nil || p.kind != in.Message.Kind || !in.Message.Response {
		return
	}
	answered := *p // keeps the description of the request, which a transition would reset
	p.idle()
	p.failed, p.reached = false, true
	if m := in.Message; m.Kind == Fetch && m.Error == None && !r.acceptPosition(&answered, m) {
		return
	}
	in = r.withRequestFields(in, &answered)
	m := in.Message
	switch {
	case m.Epoch > MaxEpoch, r.cutsCommitted(m):
		r.backOff(p) // the peer is faulty, so not even its epoch is used
	case m.Epoch < r.epoch, m.Error == UnknownLeaderEpoch:
		r.backOff(p) // the peer must catch up before a retry can succeed
		r.noteEarlierLeader(m)
	case m.Epoch > r.epoch, m.Error == FencedLeaderEpoch, m.Error == NotLeaderOrFollower:
		r.handleRedirect(in, p, answered.sent)
	default:
		r.handleCurrentResponse(in, p, &answered)
	}
}

// withRequestFields returns a copy of a response, with the fields that only its request has on the wire.
func (r *Replica) withRequestFields(in *Input, request *peer) *Input {
	r.completed, r.completedMessage = *in, *in.Message
	r.completed.Message = &r.completedMessage
	r.completedMessage.PreVote = request.preVote
	r.completedMessage.Read = request.read
	return &r.completed
}

// handleRedirect handles a response which says that the request was for an earlier epoch, or for the wrong replica. Only its
// epoch and leader count.
func (r *Replica) handleRedirect(in *Input, p *peer, sent Ticks) {
	m := in.Message
	action := responseActions[m.Kind]
	epoch, role := r.epoch, r.role
	switch {
	case r.redirectNewVoter(in, p):
	case !r.learn(m.Epoch, m.Leader, fromPeer):
		r.backOff(p)
	case role == Prospective && r.role == Unattached:
		r.done(action, in)
		r.missedCandidate(r.now - sent)
	case epoch != r.epoch || role != r.role:
		r.done(action, in)
	default: // the peer knows nothing new
		if r.follows(p) && m.Error == NotLeaderOrFollower {
			r.leaderDenies(action, in)
		}
		r.backOff(p)
		r.rediscovered(m)
	}
}

// handleCurrentResponse handles any other response of the current epoch. answered is the peer as it was before.
func (r *Replica) handleCurrentResponse(in *Input, p, answered *peer) {
	m := in.Message
	role := r.role
	if !r.learn(m.Epoch, m.Leader, fromPeer) {
		r.backOff(p)
		return
	}
	roleChanged := role != r.role // the response has named a leader that this replica did not know
	endsTransfer := m.Kind == FetchSnapshot && (m.Error == SnapshotNotFound || m.Error == PositionOutOfRange)
	if m.Error != None && !endsTransfer {
		if roleChanged {
			r.done(responseActions[m.Kind], in)
		} else {
			r.backOff(p)
		}
		return
	}
	r.dispatchResponse(in, answered, roleChanged)
}

// awaited returns the peer whose request the input completes, or nil if that request was abandoned. Responses arrive in
// order, so only the oldest request can be answered, but any can fail.
func (r *Replica) awaited(in *Input) *peer {
	for i := range r.peers {
		p := &r.peers[i]
		if p.id != in.Peer || !p.busy {
			continue
		}
		if p.correlation == in.Correlation || in.Kind == InputRequestFailed && p.isBehindOldest(in.Correlation) {
			return p
		}
	}
	return nil
}

// awaitLater keeps waiting for the remaining BeginQuorumEpoch requests after a successful response. Any other outcome
// abandons them and their connection. answered is the peer as it was before the response.
func (r *Replica) awaitLater(answered *peer) {
	if len(answered.later) == 0 {
		return
	}
	p, next := r.peer(answered.id), answered.later[0]
	p.busy, p.later = true, answered.later[1:]
	p.correlation, p.read = next.correlation, next.read
	p.sent, p.deadline = next.sent, next.sent+r.cfg.RequestTimeout
}

// requestFailed handles a request that got no response. All others to that peer end with it, since they share a connection.
func (r *Replica) requestFailed(in *Input) {
	p := r.awaited(in)
	if p == nil {
		r.idleConnectionEnded(in.Peer)
		return
	}
	p.idle()
	if p.id == r.leader {
		r.suspicion.failedAgain = true
	}
	closedDuringFetch := p.kind == Fetch && in.Error == BrokerNotAvailable
	switch {
	case r.follows(p) && in.Refused:
		r.leaderRefuses(r.now - p.sent)
		r.backOff(p)
	case r.follows(p) && closedDuringFetch && !p.failed:
		p.failed = true // failover rule 1: retry at once, to learn whether the leader is still up
	default:
		r.backOff(p)
	}
	refusesPreVote := in.Error == UnsupportedVersion && p.kind == Vote && p.preVote
	if refusesPreVote && r.role == Prospective {
		// The peer's version predates Pre-Vote, so a majority of pre-votes may be impossible (KIP-996).
		r.nominee.oldPeer = true
	}
}

// expireRequests abandons requests that have timed out. They have waited long enough, so they get no backoff.
func (r *Replica) expireRequests() {
	for i := range r.peers {
		if p := &r.peers[i]; p.busy && r.now >= p.deadline {
			p.idle()
			p.failed, p.failedAt = true, r.now
		}
	}
}

// backOff delays the next request to a peer whose last one has achieved nothing.
func (r *Replica) backOff(p *peer) {
	p.failed, p.failedAt = true, r.now
	p.backoff = r.now + r.cfg.RetryBackoff
}
