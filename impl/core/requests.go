package core

import (
	"math"
	"slices"
)

// This file sends requests, and has what the handlers of requests share. responses.go handles the outcome of a request.
//
// A replica never queues a request. At the end of each step, sendRequests sends whatever its role still needs to each peer
// that is ready. So a request that fails is simply sent again, after a backoff.
//
// Invariants:
//
//   - One request is in flight to a peer (RequestManager). Only pipelined fetches and overlapping reads follow it.
//   - A request in flight was sent in the current role and epoch, since every transition forgets the others
//     (resetConnections). So a vote or a confirmation is never counted for a later round.

// peer is a replica that requests are sent to.
type peer struct {
	id    ReplicaID
	voter int // index in the voter set, or -1

	// busy is set while a request is in flight. The fields of this group describe the oldest one.
	busy        bool
	kind        MessageKind
	correlation int32
	sent        Ticks
	deadline    Ticks
	preVote     bool
	read        int64  // the read round that its response confirms
	offset      Offset // its fetch offset; UnknownOffset if it is Pipelined

	// The requests that follow it: either queued fetches, with consecutive correlations, or later BeginQuorumEpoch requests.
	queued int
	later  []laterRequest
	window int // how many fetches the peer allows in flight

	// The outcome of earlier requests.
	backoff  Ticks // the earliest time for the next request
	failed   bool  // the last request got no response, or none from a working replica
	failedAt Ticks
	reached  bool // the peer has responded once, which shows that the driver has its address

	yields yields // failover_rivals.go
}

type laterRequest struct {
	correlation int32
	sent        Ticks
	read        int64
}

// idle forgets the requests in flight.
func (p *peer) idle() {
	p.busy = false
	p.queued, p.later, p.window = 0, nil, 0
}

// isBehindOldest reports whether a request is in flight after the oldest one.
func (p *peer) isBehindOldest(correlation int32) bool {
	distance := int((correlation - p.correlation) & math.MaxInt32) // correlations wrap around
	return distance <= p.queued || slices.ContainsFunc(p.later, func(q laterRequest) bool { return q.correlation == correlation })
}

// nextCorrelation returns the correlation id after c. It is never negative, as in Kafka.
func nextCorrelation(c int32) int32 { return (c + 1) & math.MaxInt32 }

// peer returns the peer with the given id, and adds it if it is new. The pointer is valid until another peer is
// added, or the voter set changes.
func (r *Replica) peer(id ReplicaID) *peer {
	for i := range r.peers {
		if r.peers[i].id == id {
			return &r.peers[i]
		}
	}
	r.peers = append(r.peers, peer{id: id, voter: -1})
	return &r.peers[len(r.peers)-1]
}

// ready reports whether a request may be sent to a peer now.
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

// request ends an action by sending a request.
func (r *Replica) request(action string, p *peer, m *Message) {
	r.assert(!p.busy || m.Pipelined, "two requests in flight to one peer")
	r.correlation = nextCorrelation(r.correlation)
	switch {
	case !p.busy:
		r.await(p, m)
	case m.Kind == BeginQuorumEpoch:
		p.later = append(p.later, laterRequest{correlation: r.correlation, sent: r.now, read: m.Read})
	default:
		p.queued++
	}
	m.From = r.key()
	m.Epoch = r.epoch
	r.finish(action, noArgs, nil, &Op{Kind: OpSendRequest, Peer: p.id, Correlation: r.correlation, Message: *m})
}

// await remembers a request to an idle peer, with the fields that its response does not repeat.
func (r *Replica) await(p *peer, m *Message) {
	p.busy = true
	p.kind, p.correlation = m.Kind, r.correlation
	p.sent, p.deadline = r.now, r.now+r.cfg.RequestTimeout
	p.preVote = m.PreVote
	p.read = m.Read
	if m.Pipelined {
		p.offset = UnknownOffset // the response begins where the previous one ends
	} else {
		p.offset = m.Offset
		p.window = 0
	}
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

// The rest of this file is for the requests of other replicas.

// respond ends the action that handled a request. Every response names the epoch and the leader that this replica knows.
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
	namesNobody := m.To.ID < 0 // as in the first versions of these requests
	return namesNobody || m.To.matches(r.key())
}
