package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// outConn is a connection to a peer, with a goroutine of its own: opened by its first request, gone
// with its first error.
type outConn struct {
	n         *Node
	peer      core.ReplicaID
	addr      string
	name      event.Conn
	client    string // as which it introduces itself
	dialState *dialState
	ctx       context.Context
	drop      context.CancelFunc
	requests  chan outRequest // one at most

	conn    *dial.Conn // nil: not open
	in, out []byte
	answer  core.Message

	fetching    bool        // the last request is a Fetch or FetchSnapshot; of the loop
	established atomic.Bool // the peer has answered ApiVersions
	awaited     int32       // correlation of the response that is being read
	arriving    time.Time   // when a partial response was last reported to the core

	// From its first response on the loop writes requests itself, if it can, and the goroutine
	// only reads.
	now    direct
	direct bool             // of the loop
	sent   chan wire.Expect // what was written and not answered; one at most
}

type outRequest struct {
	correlation int32
	message     core.Message
}

// peer is the loop's connection state for another replica.
type peer struct {
	conn      *outConn // nil: none
	busy      bool     // a request on it is not answered
	last      int32    // the correlation of the latest request
	dialState *dialState
}

// peer has the connection on which the next request to a replica leaves.
func (l *loop) peer(id core.ReplicaID) *peer {
	p, addr := l.peers[id], l.n.addresses.addr(id)
	if p == nil {
		p = &peer{dialState: new(dialState)}
		l.peers[id] = p
	}
	if p.conn != nil && !p.busy && p.conn.addr == addr {
		return p
	}
	if p.conn != nil {
		if p.busy {
			l.watchFailure(p.conn, errGivenUp)
		}
		p.conn.drop() // its request has been given up, or it listens elsewhere
	}
	l.opened++
	c := &outConn{
		n: l.n, peer: id, addr: addr, requests: make(chan outRequest, 1), sent: make(chan wire.Expect, 1), dialState: p.dialState,
		// A bootstrap server of Kafka has a negative id that this node assigned.
		name: event.Conn{From: int32(l.n.cfg.ID), To: max(-1, int32(id)), Inc: l.n.incarnation, N: l.opened},
	}
	c.client = clientID(c.name)
	c.ctx, c.drop = context.WithCancel(l.n.ctx)
	p.conn, p.busy = c, false
	l.n.wg.Go(c.run)
	return p
}

// keep makes the copy of a request that outlives the hook.
func keep(correlation int32, m *core.Message) outRequest {
	r := outRequest{correlation: correlation, message: *m}
	r.message.Preferred = slices.Clone(m.Preferred)
	return r
}

func (c *outConn) run() {
	defer c.drop()
	for {
		if c.now.raw != nil {
			if !c.read() {
				return
			}
			continue
		}
		var q outRequest
		select {
		case q = <-c.requests:
		case <-c.ctx.Done():
			return
		}
		m, code, err := c.exchange(&q)
		if m != nil {
			if c.now.init(c.conn.Conn); c.now.raw != nil {
				c.conn.SetDeadline(time.Time{}) // the core gives up what takes too long
			}
		}
		if !c.deliver(q.correlation, m, code, err) {
			return
		}
	}
}

// deliver passes the outcome of a request to the loop. It returns false if the connection is no longer
// usable.
func (c *outConn) deliver(correlation int32, m *core.Message, code core.ErrorCode, err error) bool {
	in := input{from: c, link: driver.Link{Conn: c.name}}
	in.Peer, in.Correlation = c.peer, correlation
	switch {
	case err != nil:
		in.Kind, in.Error, in.broken = core.InputRequestFailed, core.BrokerNotAvailable, err
		in.Refused = errors.Is(err, syscall.ECONNREFUSED)
	case code != core.None:
		in.Kind, in.Error = core.InputRequestFailed, code
	default:
		in.Kind, in.Message = core.InputResponse, m
	}
	return c.n.give(in) && in.broken == nil
}

// exchange sends a request and waits for its response. After an error the connection is closed.
func (c *outConn) exchange(q *outRequest) (m *core.Message, code core.ErrorCode, err error) {
	timeout := time.Duration(c.n.coreCfg.RequestTimeout) * time.Millisecond
	if c.conn == nil {
		if err := c.dialState.wait(c.ctx); err != nil {
			return nil, 0, err
		}
		err := c.open(timeout)
		if c.ctx.Err() == nil || err == nil {
			c.n.dialed(c.dialState, c.peer, c.addr, err)
		}
		if err != nil {
			return nil, 0, err
		}
	}
	expect, code := c.encode(q)
	if code != core.None {
		return nil, code, nil
	}
	// The core gives up before; this is for a request that it has forgotten.
	c.conn.SetDeadline(time.Now().Add(2 * timeout))
	if _, err := c.conn.Write(c.out); err != nil {
		return nil, 0, err
	}
	return c.response(expect)
}

// encode puts the frame of a request into c.out.
func (c *outConn) encode(q *outRequest) (expect wire.Expect, code core.ErrorCode) {
	h := wire.Header{Correlation: q.correlation, ClientID: c.client}
	expect = wire.ExpectFor(h, &q.message)
	version, ok := c.conn.Peer.Versions[expect.API]
	if !ok {
		return expect, core.UnsupportedVersion
	}
	h.Version, expect.Version = version, version
	c.out, code = c.n.codec.AppendRequest(c.out[:0], h, &q.message)
	return expect, code
}

// response reads the response to a request. The message and parts of it are those of c, which is
// not written to again before the core has asked for more.
func (c *outConn) response(expect wire.Expect) (m *core.Message, code core.ErrorCode, err error) {
	c.awaited = expect.Correlation
	if c.in, err = wire.ReadFrame((*progressReader)(c), expect.Limit(), c.in); err != nil {
		return nil, 0, err
	}
	m = &c.answer
	batches := m.Batches
	if code, err = c.n.codec.ReadResponse(c.in, expect, m); err != nil || code != core.None {
		c.refused(code)
		return nil, code, err
	}
	c.dialState.refusal.Store(0)
	m.Batches = batches
	if err := driver.TakeBatches(m); err != nil && len(m.Batches) == 0 {
		return nil, 0, err
	}
	return m, core.None, nil
}

// progressReader reads a response, and keeps its timeouts from expiring while bytes arrive.
type progressReader outConn

func (c *progressReader) Read(p []byte) (int, error) {
	n, err := c.conn.Reader().Read(p)
	if n == len(p) || err != nil {
		return n, err
	}
	cfg := &c.n.coreCfg
	if now := time.Now(); now.Sub(c.arriving) >= time.Duration(min(cfg.RequestTimeout, cfg.FetchTimeout))*time.Millisecond/16 {
		c.arriving = now
		if c.now.raw == nil {
			c.conn.SetDeadline(now.Add(2 * c.n.requestTimeout()))
		}
		c.n.give(input{Input: core.Input{Kind: core.InputResponseArriving, Peer: c.peer, Correlation: c.awaited}})
	}
	return n, nil
}

// read reads the response to a request that the loop has written. If the connection ends, the
// loop knows whether a request was on it.
func (c *outConn) read() bool {
	if err := c.conn.Await(); err != nil {
		return c.deliver(0, nil, 0, err)
	}
	select {
	case expect := <-c.sent:
		m, code, err := c.response(expect)
		return c.deliver(expect.Correlation, m, code, err)
	default:
		return c.deliver(0, nil, 0, errUnsolicited)
	}
}

var (
	errUnsolicited = errors.New("a response without a request")
	errGivenUp     = errors.New("timed out")
)

// send has a request written. The loop calls it.
func (c *outConn) send(q outRequest) {
	if !c.direct {
		c.requests <- q
		return
	}
	expect, code := c.encode(&q)
	if code != core.None {
		c.n.wg.Go(func() { c.deliver(q.correlation, nil, code, nil) })
		return
	}
	c.sent <- expect
	if c.now.write(c.out) < len(c.out) {
		c.conn.Close() // it took no request for long
	}
}

// refused logs that a peer does not serve this node at all.
func (c *outConn) refused(code core.ErrorCode) {
	if code == wire.InconsistentClusterID {
		c.n.inconsistent.Store(true)
	}
	if (code == clusterAuthorizationFailed || code == wire.InconsistentClusterID) && c.dialState.refusal.Swap(int32(code)) != int32(code) {
		slog.Error("a peer refuses all requests", "node", int(c.n.cfg.ID), "peer", int(c.peer), "addr", c.addr, "error", codeName(code), "cluster", c.n.ClusterID())
	}
}

// open connects, and verifies the peer's id.
func (c *outConn) open(timeout time.Duration) error {
	if c.addr == "" {
		return fmt.Errorf("the address of replica %d is unknown", c.peer)
	}
	conn, code, err := c.n.dialer.Dial(c.ctx, c.addr, timeout, c.client)
	switch {
	case err != nil:
		return err
	case code != core.None:
		return &OpError{Code: code}
	case conn.Peer.Node != core.NoReplica && c.peer >= 0 && conn.Peer.Node != c.peer:
		conn.Close()
		return fmt.Errorf("replica %d answers at %s", conn.Peer.Node, c.addr)
	}
	c.conn = conn
	c.established.Store(true)
	return nil
}

// dial connects to a node for a caller other than the loop. A refusal by the peer is an [*OpError].
func (n *Node) dial(ctx context.Context, addr string, timeout time.Duration) (*dial.Conn, error) {
	c, code, err := n.dialer.Dial(ctx, addr, timeout, fmt.Sprintf("%snode-%d", clientPrefix, n.cfg.ID))
	if err == nil && code != core.None {
		err = &OpError{Code: code, Leader: core.NoReplica}
	}
	return c, err
}

// dialState is how connecting to a peer fares. After a failure the next attempt waits, each
// time twice as long.
type dialState struct {
	mu       sync.Mutex
	failures int          // in a row; guarded by mu
	since    time.Time    // the first of them; guarded by mu
	next     time.Time    // no attempt before; guarded by mu
	said     string       // the failure that was logged; guarded by mu
	refusal  atomic.Int32 // how the peer refuses all requests; 0: it does not
}

// reconnectBackoff is how long the first and the last of many attempts wait: as in Kafka
// (KafkaRaftManager: 50 and 500 ms), and never longer than half an election or fetch timeout,
// so that a peer that is back can take part in the next election, and a leader that is back is
// not given up.
func (c *Config) reconnectBackoff() (least, most time.Duration) {
	k := c.Core.WithTimes()
	most = min(500*time.Millisecond, time.Duration(min(k.ElectionTimeout, k.FetchTimeout))*time.Millisecond/2)
	return min(50*time.Millisecond, most), most
}

// failing is since when peers have not been reached.
func (n *Node) failing() map[core.ReplicaID]time.Time {
	since := map[core.ReplicaID]time.Time{}
	n.ask(func(l *loop) {
		for id, p := range l.peers {
			p.dialState.mu.Lock()
			since[id] = p.dialState.since
			p.dialState.mu.Unlock()
		}
	})
	return since
}

// wait waits until the next attempt may be made.
func (d *dialState) wait(ctx context.Context) error {
	d.mu.Lock()
	left := time.Until(d.next)
	d.mu.Unlock()
	if left <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// done records how an attempt ended, and logs it if it ended otherwise than the one before.
func (n *Node) dialed(d *dialState, peer core.ReplicaID, addr string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		if d.said != "" {
			slog.Info("connected again", "node", int(n.cfg.ID), "peer", int(peer), "addr", addr, "attempts", d.failures)
		}
		d.failures, d.since, d.next, d.said = 0, time.Time{}, time.Time{}, ""
		return
	}
	n.addresses.missed(peer, addr)
	wait := n.maxBackoff
	if d.failures < 16 {
		wait = min(wait, n.minBackoff<<d.failures)
	}
	if d.failures++; d.failures == 1 {
		d.since = time.Now()
	}
	// Add 20 % of jitter, so that nodes that lost a peer together do not reconnect together
	// (ClusterConnectionStates).
	d.next = time.Now().Add(time.Duration(float64(wait) * (0.8 + 0.4*rand.Float64())))
	if n.ctx.Err() == nil && d.said != err.Error() {
		d.said = err.Error()
		slog.Warn("cannot connect", "node", int(n.cfg.ID), "peer", int(peer), "addr", addr, "error", err)
	}
}
