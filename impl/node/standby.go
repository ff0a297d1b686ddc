package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/sasl"
	"github.com/quorate/quorate/impl/wire"
)

// Standby serves the listeners of a node while its replica does not run, with the node's security settings. It tells tools why,
// and never votes or fetches. It is meant for package recovery, and for the project's own programs.
//
// It lists the APIs of the running node, and closes a connection that sends a request for the replica or the service. Kafka's
// broker then repeats the request at another controller. It would stay with one that does not list the request
// (NodeToControllerRequestThread.handleResponse).
//
// Kafka's admin client must move on too. It repeats DescribeCluster on an open connection until that names a leader
// (NetworkClient.leastLoadedNode), and gives up after a rejected login (AdminMetadataManager.updateFailed). So a standby
// describes the cluster only to this project's programs, and closes the connection of a SCRAM user that it cannot verify.
type Standby struct {
	Absence
	cfg    Config
	codec  *wire.Codec
	group  *lifecycle.Group
	source copies.Source // nil unless the directory is being repaired
	sockets
	server *server.Server // nil if it has no sockets

	mu      sync.Mutex
	leaders map[core.ReplicaID]string // the addresses that leaders have announced; guarded by mu
}

// Absence is what a [Standby] answers. Only Trouble is required.
type Absence struct {
	// Trouble says why no replica runs. Its cause may be empty.
	Trouble func() Impairment
	// Features are listed in ApiVersions responses.
	Features []wire.Feature
	// OnCall answers [Call].
	OnCall func(ctx context.Context, request []byte) (response []byte)
	// Heard is called with each authorized request of the KRaft protocol, before its connection is closed.
	Heard func(m *core.Message, from net.Addr)
}

// StandBy serves the intact data of a damaged node until Close. A [Config].Listener stays open, and is not used unless it has a
// method SetDeadline.
func StandBy(cfg Config, source copies.Source, trouble func() string) (*Standby, error) {
	return standBy(cfg, source, Absence{Trouble: func() Impairment { return Impairment{CauseDamage, trouble()} }})
}

// StandByFor is [StandBy] for a node that has no data to serve.
func StandByFor(cfg Config, a Absence) (*Standby, error) { return standBy(cfg, nil, a) }

func standBy(cfg Config, source copies.Source, a Absence) (*Standby, error) {
	cfg.defaults()
	if cfg.Service != nil {
		cfg.StandbyAPIs = cfg.Service.APIs()
	}
	cfg.Service, cfg.Repair = nil, true // so that the codec knows envelopes, and asks no service for its features
	cfg.SASL = provisional(cfg.SASL)
	cfg.Listeners = slices.Clone(cfg.Listeners)
	for i, l := range cfg.Listeners {
		cfg.Listeners[i].SASL = provisional(l.SASL)
	}
	s := &Standby{
		Absence: a, cfg: cfg, codec: cfg.codec(), group: lifecycle.New(cfg.Logger), source: source,
		leaders: map[core.ReplicaID]string{},
	}
	maps.Copy(s.codec.Extra, cfg.StandbyAPIs)
	s.codec.Features = a.Features
	s.codec.Told = func(id core.ReplicaID, e wire.Endpoint) {
		s.mu.Lock()
		defer s.mu.Unlock()
		const maxLeaders = 64
		if len(s.leaders) < maxLeaders {
			s.leaders[id] = peers.HostPort(e.Host, e.Port)
		}
	}
	listener, usable := lend(cfg.Listener, func() bool { return true })
	if cfg.Listener != nil && !usable {
		return s, nil
	}
	s.listener = listener
	if err := s.sockets.open(&cfg); err != nil {
		s.sockets.close()
		return nil, err
	}
	s.server = server.New(cfg.server(s.codec, s.answer), s.group, absentReplica{a.Heard})
	s.sockets.serve(&cfg, s.group, s.server, s.codec, func(core.ReplicaID, string) (e wire.Endpoint, known bool) { return e, false })
	return s, nil
}

// provisional returns the SASL settings, which may be nil, for a standby. SCRAM users are in the log, so it knows at most
// those of the replica's last run.
func provisional(s *sasl.Server) *sasl.Server {
	if s == nil {
		return nil
	}
	copied := *s
	copied.Provisional = true
	return &copied
}

// isOwnClient reports whether a client id is that of kraftd's commands, a node or the doctor, in any release.
func isOwnClient(id string) bool { return id == "kraftd" || strings.HasPrefix(id, dial.ClientPrefix) }

// Leaders returns the addresses of the leaders that have announced themselves.
func (s *Standby) Leaders() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Values(s.leaders))
}

// Close closes the connections, and waits until no request is being served. Open connections first get a moment to end, since
// a tool would take an interrupted handshake for a wrong security protocol.
func (s *Standby) Close() {
	const grace, check = 250 * time.Millisecond, 5 * time.Millisecond
	s.sockets.close()
	for waited := time.Duration(0); s.server != nil && waited < grace; waited += check {
		time.Sleep(check)
		if s.server.Stats().Connections == 0 {
			break
		}
	}
	s.group.Fail(nil)
	s.group.Wait()
}

func (s *Standby) answer(ctx context.Context, dst []byte, req *wire.Request) []byte {
	q, isEnvelope := req.Body.(*kmsg.EnvelopeRequest)
	switch {
	case req.Refused != core.None:
		return s.codec.AppendRefusal(dst, req, req.Refused)
	case req.Invalid:
	case req.API == wire.ApiVersions:
		return s.codec.AppendApiVersions(dst, req.Header, core.None)
	case req.API == wire.DescribeCluster && isOwnClient(req.ClientID):
		return s.codec.AppendDescribeCluster(dst, req, core.NoReplica)
	case req.API == wire.DescribeQuorum:
		trouble := s.Trouble()
		return s.codec.AppendDescribeQuorum(dst, req, &wire.Quorum{
			Error: core.NotLeaderOrFollower, Leader: core.NoReplica, HighWatermark: core.UnknownOffset,
			Message: trouble.Text, Cause: trouble.Cause,
		})
	case isEnvelope && s.OnCall != nil && len(q.RequestPrincipal) == 0:
		response := q.ResponseKind().(*kmsg.EnvelopeResponse)
		response.ResponseData = s.OnCall(ctx, q.RequestData)
		return s.codec.AppendBody(dst, req.Header, response)
	case isEnvelope && s.source != nil && string(q.RequestPrincipal) == copies.Principal:
		response := q.ResponseKind().(*kmsg.EnvelopeResponse)
		response.ResponseData = copies.Serve(ctx, s.source, nil, s.cfg.ClusterID, q.RequestData)
		return s.codec.AppendBody(dst, req.Header, response)
	}
	return dst
}

// absentReplica closes each connection that sends a request of the KRaft protocol.
type absentReplica struct{ heard func(*core.Message, net.Addr) }

func (r absentReplica) Request(c *server.Conn, req *wire.Request, _ driver.Link) bool {
	if r.heard != nil {
		r.heard(&req.Message, c.RemoteAddr())
	}
	return false
}

func (absentReplica) Disconnected(core.ConnID) {}

// DialPeer connects to the node at addr as a node with this configuration would, and is meant for package recovery.
func DialPeer(ctx context.Context, cfg Config, addr string) (copies.Conn, error) {
	n := &Node{cfg: cfg, coreCfg: cfg.Core.WithTimes(), dialer: cfg.dialer(cfg.codec())}
	conn, err := n.dial(ctx, addr, n.requestTimeout())
	if err != nil {
		return nil, err
	}
	return &peerConn{conn: conn, codec: n.dialer.Codec, timeout: n.requestTimeout()}, nil
}

// peerConn implements [copies.Conn].
type peerConn struct {
	conn    *dial.Conn
	codec   *wire.Codec
	timeout time.Duration
	asked   bool
}

// nextTimeout returns the limit of a request. The first one shows whether the peer responds. The others carry data,
// perhaps over a slow link.
func (c *peerConn) nextTimeout() time.Duration {
	if c.asked {
		return max(c.timeout, server.DefaultLimits.Frame)
	}
	c.asked = true
	return c.timeout
}

func (c *peerConn) Peer() wire.Peer { return c.conn.Peer }

func (c *peerConn) Close() error { return c.conn.Close() }

func (c *peerConn) Ask(q kmsg.Request) (kmsg.Response, error) { return c.conn.Ask(q, c.nextTimeout()) }

func (c *peerConn) Exchange(q *core.Message) (core.Message, error) {
	return c.exchangeWithin(q, c.nextTimeout())
}

func (c *peerConn) exchangeWithin(q *core.Message, timeout time.Duration) (m core.Message, err error) {
	h := wire.Header{Correlation: 1, ClientID: dial.ClientPrefix + "repair"}
	expect := wire.ExpectFor(h, q)
	version, ok := c.conn.Peer.Versions[expect.API]
	if !ok {
		return m, errors.New("it is not a controller")
	}
	h.Version, expect.Version = version, version
	frame, _ := c.codec.AppendRequest(nil, h, q) // only a vote can be refused
	c.conn.SetDeadline(time.Now().Add(timeout))
	if _, err := c.conn.Write(frame); err != nil {
		return m, err
	}
	if frame, err = c.conn.ReadFrame(wire.MaxResponse, nil); err != nil {
		return m, err
	}
	code, err := c.codec.ReadResponse(frame, expect, &m)
	if err == nil && code != core.None {
		err = fmt.Errorf("it refuses the request: %s", dial.CodeName(code))
	}
	return m, err
}
