package core

import (
	"math"
	"slices"
)

// peer is a replica that requests are sent to, one at a time (RequestManager), except for pipelined
// fetches and overlapping reads.
type peer struct {
	id    ReplicaID
	voter int // index in the voter set, or -1
	// busy is set while a request is in flight. The following fields describe that request.
	busy        bool
	kind        MessageKind
	correlation int32
	sent        Ticks
	deadline    Ticks
	preVote     bool
	read        int64
	offset      Offset // UnknownOffset if the request is Pipelined
	// queued is how many pipelined fetches follow that request, with consecutive correlations. window is
	// how many fetches the peer allows in flight.
	queued, window int
	// later lists the BeginQuorumEpoch requests that follow that request.
	later []laterRequest
	// backoff is the earliest time for the next request.
	backoff Ticks
	// failed is set if the last request got no response, or none from a working replica.
	failed   bool
	failedAt Ticks
	// reached is set once the peer has responded, which shows that the driver has its address.
	reached bool
	yields  yields
}

type laterRequest struct {
	correlation int32
	sent        Ticks
	read        int64
}

// idle forgets the requests in flight.
func (p *peer) idle() { p.busy, p.queued, p.window, p.later = false, 0, 0, nil }

// follows reports whether a request is in flight behind the first.
func (p *peer) follows(correlation int32) bool {
	behind := int((correlation - p.correlation) & math.MaxInt32)
	return behind <= p.queued || slices.ContainsFunc(p.later, func(q laterRequest) bool { return q.correlation == correlation })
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

// peer returns the peer with the given id, and adds it if it is new. The pointer is valid until another peer is
// added.
func (r *Replica) peer(id ReplicaID) *peer {
	for i := range r.peers {
		if r.peers[i].id == id {
			return &r.peers[i]
		}
	}
	r.peers = append(r.peers, peer{id: id, voter: -1})
	return &r.peers[len(r.peers)-1]
}

// addBootstrap adds a replica that may be asked for the leader.
func (r *Replica) addBootstrap(id ReplicaID) {
	if id == r.cfg.ID || slices.Contains(r.cfg.Bootstrap, id) {
		return
	}
	r.cfg.Bootstrap = append(r.cfg.Bootstrap, id)
	r.peer(id)
}

func (r *Replica) ready(p *peer) bool {
	return !p.busy && r.now >= p.backoff && p.id != r.cfg.ID
}

func (r *Replica) anyBusy() bool {
	for i := range r.peers {
		if r.peers[i].busy {
			return true
		}
	}
	return false
}

// resetConnections forgets every request in flight, because the role has changed. In a new epoch it also
// abandons a snapshot transfer.
func (r *Replica) resetConnections() {
	if r.receiving.id != NoSnapshot && r.receiving.epoch != r.epoch {
		r.abandon()
	}
	for i := range r.peers {
		p := &r.peers[i]
		p.idle()
		p.backoff, p.failed = 0, false
	}
}

// expireRequests abandons requests that have timed out.
func (r *Replica) expireRequests() {
	for i := range r.peers {
		if p := &r.peers[i]; p.busy && r.now >= p.deadline {
			p.idle()
			p.failed, p.failedAt = true, r.now
		}
	}
}

// request ends an action by sending a request.
func (r *Replica) request(action string, p *peer, m *Message) {
	r.assert(!p.busy || m.Pipelined, "two requests in flight to one peer")
	r.correlation = (r.correlation + 1) & math.MaxInt32
	switch {
	case p.busy && m.Kind == BeginQuorumEpoch:
		p.later = append(p.later, laterRequest{r.correlation, r.now, m.Read})
	case p.busy:
		p.queued++
	default:
		p.busy, p.kind, p.correlation = true, m.Kind, r.correlation
		p.sent, p.deadline = r.now, r.now+r.cfg.RequestTimeout
		p.preVote, p.read, p.offset = m.PreVote, m.Read, m.Offset
		if m.Pipelined {
			p.offset = UnknownOffset
		} else {
			p.window = 0
		}
	}
	m.From = r.key()
	m.Epoch = r.epoch
	r.finish(action, noArgs, nil, &Op{Kind: OpSendRequest, Peer: p.id, Correlation: r.correlation, Message: *m})
}

// respond ends the action that handled a request.
func (r *Replica) respond(action string, in *Input, m *Message) {
	m.Kind, m.Response = in.Message.Kind, true
	m.Epoch, m.Leader = r.epoch, r.namedLeader(in.Message.From.ID)
	r.finish(action, noArgs, in, &Op{Kind: OpSendResponse, Conn: in.Conn, Correlation: in.Correlation, Message: *m})
}

// namedLeader returns the leader that responses name. It omits one whose address the driver may lack, because a Kafka
// replica exits on such a response (leader-without-address in docs/findings.md).
func (r *Replica) namedLeader(to ReplicaID) ReplicaID {
	if r.leader == r.cfg.ID || r.leader == to || r.leader == NoReplica {
		return r.leader
	}
	if p := r.peer(r.leader); p.voter < 0 && !p.reached {
		return NoReplica
	}
	return r.leader
}

// awaited returns the peer whose in-flight request the input completes, or nil if the request was abandoned.
func (r *Replica) awaited(in *Input) *peer {
	for i := range r.peers {
		p := &r.peers[i]
		if p.id == in.Peer && p.busy && (p.correlation == in.Correlation || in.Kind == InputRequestFailed && p.follows(in.Correlation)) {
			return p
		}
	}
	return nil
}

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
	leads := r.role == Follower && p.id == r.leader
	switch {
	case leads && in.Refused:
		r.leaderRefuses(r.now - p.sent)
		r.backOff(p)
	case leads && p.kind == Fetch && in.Error == BrokerNotAvailable && !p.failed:
		p.failed = true // the connection closed; retry at once to learn whether the peer is still up
	default:
		r.backOff(p)
	}
	if in.Error == UnsupportedVersion && p.kind == Vote && p.preVote && r.role == Prospective {
		// The peer's version predates Pre-Vote, so a majority of pre-votes may be impossible (KIP-996).
		r.nominee.oldPeer = true
	}
}

func (r *Replica) backOff(p *peer) {
	p.failed, p.backoff = true, r.now+r.cfg.RetryBackoff
	p.failedAt = r.now
}

func (r *Replica) handleRequest(in *Input) {
	switch in.Message.Kind {
	case Vote:
		r.handleVoteRequest(in)
	case BeginQuorumEpoch:
		r.handleBeginQuorumEpochRequest(in)
	case EndQuorumEpoch:
		r.handleEndQuorumEpochRequest(in)
	case Fetch:
		r.handleFetchRequest(in)
	case FetchSnapshot:
		r.handleFetchSnapshotRequest(in)
	}
}

// handleResponse performs the steps common to all responses, in Kafka's order
// (KafkaRaftClient.maybeHandleCommonResponse). A response that changes nothing is dropped without an event.
func (r *Replica) handleResponse(in *Input) {
	p := r.awaited(in)
	if p == nil || p.kind != in.Message.Kind || !in.Message.Response {
		return
	}
	answered := *p // a transition resets p
	p.idle()
	p.failed, p.reached = false, true
	if m := in.Message; m.Kind == Fetch && m.Error == None && !r.acceptPosition(&answered, m) {
		return
	}
	r.completed, r.completedMessage = *in, *in.Message
	in = &r.completed
	in.Message = &r.completedMessage
	m := in.Message
	m.PreVote, m.Read = p.preVote, p.read // not on the wire
	if m.Epoch > MaxEpoch || r.cutsCommitted(m) {
		r.backOff(p) // ignore the rest of the response too
		return
	}
	action := [...]string{
		Vote:             actHandleVoteResponse,
		BeginQuorumEpoch: actHandleBeginQuorumEpochResponse,
		EndQuorumEpoch:   actHandleEndQuorumEpochResponse,
		Fetch:            actHandleFetchResponse,
		FetchSnapshot:    actHandleFetchSnapshotResponse,
	}[m.Kind]
	switch {
	case m.Epoch < r.epoch, m.Error == UnknownLeaderEpoch:
		r.backOff(p) // the peer must catch up before a retry can succeed
		r.noteEarlierLeader(m)
		return
	case m.Epoch > r.epoch, m.Error == FencedLeaderEpoch, m.Error == NotLeaderOrFollower:
		epoch, role := r.epoch, r.role
		switch {
		case !r.learn(m.Epoch, m.Leader, false):
			r.backOff(p)
		case role == Prospective && r.role == Unattached:
			r.done(action, in)
			r.missedCandidate(r.now - answered.sent)
		case epoch != r.epoch || role != r.role:
			r.done(action, in)
		default:
			if r.role == Follower && p.id == r.leader && m.Error == NotLeaderOrFollower {
				r.leaderDenies(action, in)
			}
			r.backOff(p)
			r.rediscovered(m)
		}
		return
	}
	role := r.role
	if !r.learn(m.Epoch, m.Leader, false) {
		r.backOff(p)
		return
	}
	gone := m.Kind == FetchSnapshot && (m.Error == SnapshotNotFound || m.Error == PositionOutOfRange)
	if m.Error != None && !gone {
		// This includes INVALID_REQUEST, which is fatal in Kafka. A peer must not be able to stop this replica.
		if role != r.role {
			r.done(action, in)
		} else {
			r.backOff(p)
		}
		return
	}
	switch m.Kind {
	case Vote:
		r.handleVoteResponse(in, &answered, role != r.role)
	case BeginQuorumEpoch:
		r.handleBeginQuorumEpochResponse(in, &answered)
	case EndQuorumEpoch:
		r.handleEndQuorumEpochResponse(in, &answered, role != r.role)
	case Fetch:
		r.handleFetchResponse(in, &answered, role != r.role)
	case FetchSnapshot:
		r.handleFetchSnapshotResponse(in, &answered)
	}
}

// fencedVoterRequest performs the checks common to Vote, BeginQuorumEpoch and EndQuorumEpoch. It does
// not check that sender or receiver is a voter: voter sets may be stale (KIP-853).
func (r *Replica) fencedVoterRequest(m *Message) ErrorCode {
	switch {
	case m.Epoch < r.epoch:
		return FencedLeaderEpoch
	case m.Epoch > MaxEpoch, m.From.ID < 0, m.From.ID == r.cfg.ID:
		return InvalidRequest
	}
	return None
}

// addressedToSelf reports whether a request names this replica's id and directory id. As in Kafka, it is checked
// after the role transition.
func (r *Replica) addressedToSelf(m *Message) bool {
	return m.To.ID < 0 || m.To.ID == r.cfg.ID && (m.To.Directory == DirectoryID{} || m.To.Directory == r.cfg.Directory)
}

// sendRequests sends the role's requests to the peers that are ready.
func (r *Replica) sendRequests() {
	switch r.role {
	case Prospective, Candidate:
		r.sendVoteRequests()
	case Leader:
		r.sendBeginQuorumEpochs()
	case Resigned:
		r.sendEndQuorumEpochs()
	case Follower, Unattached:
		r.sendFetches()
	}
}

// nextWake returns the time of the earliest pending timer.
func (r *Replica) nextWake() Ticks {
	wake := Never
	for i := range r.peers {
		p := &r.peers[i]
		switch {
		case p.busy:
			wake = min(wake, p.deadline)
		case p.backoff > r.now:
			wake = min(wake, p.backoff)
		}
	}
	switch r.role {
	case Follower:
		// An observer never starts an election, and the timer is paused while a snapshot is verified.
		if !r.receiving.verifying && (r.mayStand() || r.follow.deadline > r.now) {
			wake = min(wake, r.follow.deadline)
		}
	case Leader:
		wake = min(wake, r.leaderWake())
	case Candidate:
		if r.nominee.backingOff {
			wake = min(wake, r.nominee.backoffUntil)
		} else {
			wake = min(wake, r.electionDeadline)
		}
	default:
		wake = min(wake, r.electionDeadline)
	}
	if until := r.awaitsLeaderUntil(); until > r.now {
		wake = min(wake, until)
	}
	r.assert(wake > r.now, "a timer that is due was not handled")
	return wake
}

// restartElectionTimer picks a new random election deadline. An observer's timer never expires.
func (r *Replica) restartElectionTimer() {
	r.restartElectionTimerAlways()
	if !r.mayStand() {
		r.electionDeadline = Never
	}
}

func (r *Replica) restartElectionTimerAlways() {
	t := uint64(r.cfg.ElectionTimeout)
	r.electionDeadline = r.now + Ticks(t+r.random(t))
}

// electionBackoff returns how long a candidate waits after a lost election when Pre-Vote is disabled.
func (r *Replica) electionBackoff() Ticks {
	n := uint64(2) << min(20, max(r.nominee.retries, 1)-1)
	return min(Ticks(100*r.random(n)), r.cfg.ElectionBackoffMax)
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
