package node

import (
	"context"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Service answers the requests of Kafka's protocol that are not part of KRaft.
type Service interface {
	// APIs returns the APIs and versions that the service handles. ApiVersions responses list them.
	APIs() map[wire.API]wire.Versions
	// Handle answers a decoded request; the node sets the version of the response. It is called
	// concurrently for different connections, and sequentially for one. The context carries the
	// [Caller], and ends when the node stops.
	Handle(ctx context.Context, q kmsg.Request) kmsg.Response
}

// Disconnected returns a channel that is closed if the client disconnects while a [Service] handles its request, so
// that the service can skip work whose response nobody would read. Call it only from the goroutine that runs Handle,
// with the context that Handle received. For any other context it returns nil.
func Disconnected(ctx context.Context) <-chan struct{} { return server.Disconnected(ctx) }

// Featured is a [Service] whose features are listed in ApiVersions responses.
type Featured interface {
	// Supported returns the service's features and their supported levels.
	Supported() []wire.Feature
	// Finalized returns the levels in use as of a committed offset, which is -1 if they are not known
	// yet.
	Finalized() (levels []wire.Feature, offset int64)
}

// answerOutsideCore answers a request that is not for the core. If it appends nothing, the connection
// must be closed.
func (n *Node) answerOutsideCore(ctx context.Context, dst []byte, req *wire.Request) []byte {
	began, start := time.Now(), len(dst)
	dst, r := n.respond(ctx, dst, req)
	if r != nil {
		dst = n.codec.AppendBody(dst, req.Header, r)
	}
	if n.cfg.Answered == nil || len(dst) == start {
		return dst
	}
	code := int16(req.Refused)
	if r == nil && code == 0 && req.Body != nil { // these responses are small
		r, _ = n.codec.ReadBody(dst[start+4:], req.Header, req.Body)
	}
	if r != nil {
		code = wire.FirstError(r)
	} else if code == 0 && req.Invalid {
		code = int16(core.InvalidRequest)
	}
	n.cfg.Answered(req.API, code, time.Since(began))
	return dst
}

// respond either appends the response to dst, or returns it.
func (n *Node) respond(ctx context.Context, dst []byte, req *wire.Request) ([]byte, kmsg.Response) {
	who := CallerOf(ctx)
	switch {
	case req.Refused != core.None:
		return n.codec.AppendRefusal(dst, req, req.Refused), nil
	case req.Invalid:
		s, ok := n.stateNow()
		if !ok {
			return dst, nil
		}
		m := req.Answer(s.Epoch, s.Leader)
		return n.codecOf(who).AppendResponse(dst, req.Header, &m), nil
	}
	switch req.API {
	case wire.ApiVersions:
		return n.codec.AppendApiVersions(dst, req.Header, core.None), nil
	case wire.DescribeQuorum:
		return n.codecOf(who).AppendDescribeQuorum(dst, req, n.describe()), nil
	case wire.DescribeCluster:
		return n.codecOf(who).AppendDescribeControllers(dst, req, n.State().Leader, n.controllers(who)), nil
	case wire.AddRaftVoter, wire.RemoveRaftVoter, wire.UpdateRaftVoter:
		return n.changeVoters(ctx, dst, req), nil
	case wire.Envelope:
		return dst, n.envelope(ctx, req.Body.(*kmsg.EnvelopeRequest))
	case sasl.Handshake, sasl.Authenticate: // the listener has no SASL, or the client has logged in
		return dst, wire.Failed(req.Body, kerr.IllegalSaslState.Code, "no SASL exchange is expected on this connection")
	}
	who.ClientID = req.ClientID
	return dst, n.cfg.Service.Handle(server.WithCaller(ctx, who), req.Body)
}

// stateNow returns the replica's state. Unlike State, it is never older than a response that was sent.
// ok is false if the node is stopping or stuck.
func (n *Node) stateNow() (s core.State, ok bool) { return askUnlessStuck(n, (*core.Replica).State) }

// describe returns the leader's view of the quorum.
func (n *Node) describe() *wire.Quorum {
	if q, ok := askUnlessStuck(n, n.describeReplica); ok {
		return q
	}
	q := &wire.Quorum{Error: core.NotLeaderOrFollower, Leader: core.NoReplica, Epoch: n.State().Epoch, HighWatermark: core.UnknownOffset}
	if impaired := n.Impairments(); len(impaired) > 0 {
		q.Message, q.Cause = impaired[0].Text, impaired[0].Cause
	}
	return q
}

func (n *Node) describeReplica(r *core.Replica) *wire.Quorum {
	s := r.State()
	q := &wire.Quorum{Leader: s.Leader, Epoch: s.Epoch, HighWatermark: s.HighWatermark}
	voters, observers, ok := r.Describe(n.loop.Now())
	q.Message = n.Trouble()
	if impaired := n.Impairments(); len(impaired) > 0 {
		q.Cause = impaired[0].Cause
	} else if c := n.cause.Load(); c != nil {
		q.Cause = c.Name
	}
	if !ok {
		// Kafka's tools read only the error. Other tools, and nodes without a leader, need this node's
		// identity and voters.
		q.Error, q.HighWatermark = core.NotLeaderOrFollower, core.UnknownOffset
		self := wire.QuorumReplica{Key: core.ReplicaKey{ID: n.cfg.ID, Directory: n.cfg.Directory}, LogEnd: s.LogEnd, LastFetch: -1, LastCaughtUp: -1}
		votes := false
		for _, v := range r.VoterSet().Voters {
			w := wire.QuorumReplica{Key: v.Key, LogEnd: core.UnknownOffset, LastFetch: -1, LastCaughtUp: -1}
			if v.Key.ID == self.Key.ID && (v.Key.Directory == self.Key.Directory || v.Key.Directory == core.DirectoryID{}) {
				w, votes = self, true
			}
			q.Voters = append(q.Voters, w)
		}
		if !votes {
			q.Observers = append(q.Observers, self)
		}
		return q
	}
	q.Voters, q.Observers = n.replicas(voters), n.replicas(observers)
	q.Listeners = listenersOf(r.VoterSet())
	return q
}

func (n *Node) replicas(all []core.Progress) (out []wire.QuorumReplica) {
	for _, p := range all {
		out = append(out, wire.QuorumReplica{Key: p.Key, LogEnd: p.End, LastFetch: n.unixMillis(p.LastFetch), LastCaughtUp: n.unixMillis(p.LastCaughtUp)})
	}
	return out
}

// unixMillis converts a time of the core to milliseconds since 1970, and Never to -1.
func (n *Node) unixMillis(t core.Ticks) int64 {
	if t == core.Never {
		return -1
	}
	return n.start.Add(time.Duration(t) * time.Millisecond).UnixMilli()
}
