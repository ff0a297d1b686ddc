// Package server accepts a node's connections. It authenticates and limits them, decodes requests, and
// passes each to the [Replica] or to [Config].Answer.
//
// A connection has one goroutine that reads and one that writes. A parked fetch needs no goroutine.
package server

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/wire"
)

// Limits bound the resources that clients may use.
type Limits struct {
	// Handshake bounds the TLS handshake and the SASL exchange together.
	Handshake time.Duration
	// Trial is how long a connection beyond the limit has to prove that it is a voter's.
	Trial time.Duration
	// Idle is how long a connection may be unused (connections.max.idle.ms).
	Idle time.Duration
	// Frame is how long a request may take to arrive.
	Frame time.Duration
	// Write is how long a client may take to read the next writeBytes of a response.
	Write time.Duration
	// Unsent bounds the unread bytes of responses to clients that are not voters.
	Unsent int64
	// Requests bounds the bytes of the requests, between smallRequest and wire.MaxRequest, that are being read or
	// handled. Contended is how long such a request may take to arrive while others wait for memory.
	Requests  int
	Contended time.Duration
	// Fresh bounds the connections that have not sent a valid request. An eighth of them may stay beyond Trial.
	Fresh int
}

// DefaultLimits are used unless a test sets tighter ones.
var DefaultLimits = Limits{
	Handshake: 10 * time.Second, Trial: 5 * time.Second, Idle: 10 * time.Minute, Frame: 30 * time.Second, Write: 30 * time.Second,
	Unsent: 256 << 20, Requests: 64 << 20, Contended: time.Second, Fresh: 2048,
}

// Config configures a Server.
type Config struct {
	ID          core.ReplicaID
	Incarnation int32
	Codec       *wire.Codec
	// SuperUsers lists the principals that may send any request. If nil, everyone may.
	SuperUsers []string
	// MaxConnections bounds the connections of clients that are not voters.
	MaxConnections int
	Limits         Limits // zero: DefaultLimits
	// KeepAlive is the time between the empty frames that a call may ask for. With 0, there are none.
	KeepAlive time.Duration
	// Properties is the file that holds the cluster id, for log messages.
	Properties string
	// Answer appends the response to a request that is not for the replica. If it appends nothing, the
	// connection is closed.
	Answer func(ctx context.Context, dst []byte, req *wire.Request) []byte
	// Answered, if not nil, is called for each response of the replica, and for oversized requests.
	Answered func(api wire.API, code int16, took time.Duration)
	// Connected, if not nil, is called with the sender of each connection's first KRaft request.
	Connected func(from core.ReplicaID, remote net.Addr)
	// Replicas, if not nil, lets the server refuse the copies of running replicas. FetchTimeout scales its waits for a sign of life.
	Replicas     Replicas
	FetchTimeout time.Duration
}

// Replica receives the requests of the KRaft protocol.
type Replica interface {
	// Request passes a request, which is answered by [Conn.Respond]. It returns false if the node is
	// stopping. link names the connection in traces.
	Request(c *Conn, req *wire.Request, link driver.Link) bool
	// Disconnected reports the end of a connection that had a request.
	Disconnected(id core.ConnID)
}

// Server serves inbound connections.
type Server struct {
	cfg     Config
	group   *lifecycle.Group
	replica Replica
	limiter *connLimiter
	// untrustedCodec decodes the requests of unauthorized callers, without learning addresses from them.
	untrustedCodec *wire.Codec
	allowed        map[string]bool // the super users; nil: everyone
	large          chan struct{}   // holds a token while a request above wire.MaxRequest is served
	writing        turns           // for large writes to non-voters
	serving        turns           // see [Conn.takeTurn]
	budget         budget
	foreign        foreignNodes
	incumbents     incumbents
	accepted       atomic.Uint64
	requests       atomic.Int64 // requests that the replica has not answered
	unsent         atomic.Int64 // unread bytes of responses
	refused        [Refusals]atomic.Uint64
	loggedAt       [Refusals]atomic.Int64 // in nanoseconds since 1970
	failedAccept   atomic.Pointer[failedAccept]
}

// New returns a server without listeners.
func New(cfg Config, group *lifecycle.Group, replica Replica) *Server {
	if cfg.Limits == (Limits{}) {
		cfg.Limits = DefaultLimits
	}
	s := &Server{cfg: cfg, group: group, replica: replica, large: make(chan struct{}, 1), limiter: &connLimiter{kept: TrialSlots, maxFresh: cfg.Limits.Fresh}}
	s.SetMaxConnections(cfg.MaxConnections)
	s.writing, s.serving = newTurns(), newTurns()
	s.budget.free = cfg.Limits.Requests
	s.incumbents.began, s.incumbents.byReplica = time.Now(), map[uint64]*incumbent{}
	if cfg.SuperUsers != nil {
		s.untrustedCodec = &wire.Codec{PreVote: cfg.Codec.PreVote, MaxFetch: cfg.Codec.MaxFetch, Extra: cfg.Codec.Extra}
		s.allowed = map[string]bool{}
		for _, user := range cfg.SuperUsers {
			s.allowed[user] = true
		}
	}
	return s
}

// SetMaxConnections replaces Config.MaxConnections. Open connections stay.
func (s *Server) SetMaxConnections(limit int) {
	most := descriptorLimit()
	if before := s.limiter.limit.Swap(int64(min(limit, most))); limit > most && before != int64(most) {
		s.group.Log().Info("the limit of open files allows fewer connections than max.connections", "node", int(s.cfg.ID), "connections", most)
	}
}

// SetVoters reserves connections for the voters.
func (s *Server) SetVoters(ids []core.ReplicaID) { s.limiter.setVoters(s.cfg.ID, ids) }

// Stats are a server's counters. See node.Network.
type Stats struct {
	Connections, VoterConnections, Requests int
	Unsent                                  int64
	Refused                                 [Refusals]uint64
}

// Stats returns the current counters.
func (s *Server) Stats() Stats {
	stats := Stats{Requests: int(s.requests.Load()), Unsent: s.unsent.Load()}
	stats.Connections, stats.VoterConnections = s.limiter.count()
	for r := range s.refused {
		stats.Refused[r] = s.refused[r].Load()
	}
	return stats
}

// Serve serves Kafka's protocol on a listener until the node stops.
func (s *Server) Serve(socket net.Listener, l Listener) {
	s.Accept(socket, 0, func(conn net.Conn) { s.serve(conn, &l) })
}

type failedAccept struct {
	err error
	at  time.Time
}

// AcceptError returns the error with which a listener has just failed to accept a connection, or nil.
func (s *Server) AcceptError() error {
	const recent = 250 * time.Millisecond // a listener that keeps failing does so far more often
	if failed := s.failedAccept.Load(); failed != nil && time.Since(failed.at) < recent {
		return failed.err
	}
	return nil
}

// Accept calls serve for each connection, for at most limit at a time unless limit is 0. It returns
// when the node has stopped and the listener is closed, so that its port is free.
func (s *Server) Accept(l net.Listener, limit int, serve func(net.Conn)) {
	end := sync.OnceFunc(func() { l.Close() }) // a second call waits for the first
	defer end()
	defer context.AfterFunc(s.group.Ctx, end)()
	tokens := make(chan struct{}, limit)
	for {
		conn, err := l.Accept()
		if err != nil {
			if s.group.Ctx.Err() != nil {
				return
			}
			s.failedAccept.Store(&failedAccept{err, time.Now()})
			select { // for example, out of file descriptors
			case <-time.After(10 * time.Millisecond):
				continue
			case <-s.group.Ctx.Done():
				return
			}
		}
		if limit > 0 {
			select {
			case tokens <- struct{}{}:
			default:
				conn.Close()
				continue
			}
		}
		s.group.Go(func() {
			defer context.AfterFunc(s.group.Ctx, func() { conn.Close() })()
			serve(conn)
			if limit > 0 {
				<-tokens
			}
		})
	}
}
