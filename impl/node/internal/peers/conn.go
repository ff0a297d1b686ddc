package peers

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// Conn is a connection to a peer, with its own goroutine. Its first request opens it, and its first
// error ends it.
type Conn struct {
	Peer core.ReplicaID
	Addr string
	Name event.Conn // in traces

	pool      *Pool
	client    string // the client id
	dialState *dialState
	created   time.Time
	ctx       context.Context
	drop      context.CancelFunc
	requests  chan Request // that the loop cannot write itself

	conn    *dial.Conn // requests that the loop cannot write directly
	in, out []byte
	answer  *core.Message
	spare   sync.Pool // of *[]byte: former values of in that the loop has returned

	fetching    bool        // the last request is a Fetch or FetchSnapshot; owned by the loop
	established atomic.Bool // the peer has answered ApiVersions
	awaited     int32       // correlation of the response that is being read
	arriving    time.Time   // when a partial response was last reported to the core

	// After the first response, the connection's goroutine only reads. The loop writes requests directly if it can,
	// and otherwise a second goroutine writes them.
	reading bool
	now     dial.Direct
	direct  bool             // owned by the loop
	sent    chan wire.Expect // the requests that are written and not answered
}

// Request is a copy of a request of the core.
type Request struct {
	correlation int32
	message     core.Message
}

func (c *Conn) run() {
	defer c.drop()
	for !c.reading {
		var q Request
		select {
		case q = <-c.requests:
		case <-c.ctx.Done():
			return
		}
		m, code, err := c.exchange(&q)
		c.reading = m != nil
		if c.reading {
			c.conn.SetDeadline(time.Time{}) // the core times requests out
			c.now.Init(c.conn.Conn)
			if !c.now.OK() {
				c.pool.group.Go(c.write)
			}
		}
		if !c.deliver(q.correlation, m, code, err) {
			return
		}
	}
	for c.read() {
	}
}

// write writes the requests of a connection that does not support direct writes.
func (c *Conn) write() {
	for {
		select {
		case q := <-c.requests:
			if !c.expect(&q) {
				continue
			}
			if _, err := c.conn.Write(c.out); err != nil {
				c.drop()
			}
		case <-c.ctx.Done():
			return
		}
	}
}

// expect encodes a request and announces it to the reader. It returns false if the peer does not support
// the request.
func (c *Conn) expect(q *Request) bool {
	expect, code := c.encode(q)
	if correlation := q.correlation; code != core.None {
		c.pool.group.Go(func() { c.deliver(correlation, nil, code, nil) })
		return false
	}
	c.sent <- expect
	return true
}

// deliver passes the outcome of a request to the loop. It returns false if the connection is no longer
// usable.
func (c *Conn) deliver(correlation int32, m *core.Message, code core.ErrorCode, err error) bool {
	in := core.Input{Peer: c.Peer, Correlation: correlation}
	switch {
	case err != nil:
		in.Kind, in.Error = core.InputRequestFailed, core.BrokerNotAvailable
		in.Refused = dial.IsRefusal(err)
	case code != core.None:
		in.Kind, in.Error = core.InputRequestFailed, code
	default:
		in.Kind, in.Message = core.InputResponse, m
	}
	queued, ok := c.pool.replica.Response(c, in, err)
	if queued && m != nil {
		c.in, c.answer = nil, nil // the loop still uses these buffers
	}
	return ok && err == nil
}

// exchange sends a request and waits for its response. After an error the connection is closed.
func (c *Conn) exchange(q *Request) (m *core.Message, code core.ErrorCode, err error) {
	timeout := time.Duration(c.pool.cfg.Core.RequestTimeout) * time.Millisecond
	if c.conn == nil {
		if q.message.Kind == core.Vote {
			c.dialState.skipFirstWait()
		}
		if err := c.dialState.wait(c.ctx); err != nil {
			return nil, 0, err
		}
		err := c.open(timeout)
		if c.ctx.Err() == nil || err == nil {
			c.pool.dialed(c.dialState, c.Peer, c.Addr, err)
		}
		if err != nil {
			return nil, 0, err
		}
	}
	expect, code := c.encode(q)
	if code != core.None {
		return nil, code, nil
	}
	// The core's timeout is shorter. This deadline covers requests that the core has abandoned.
	c.conn.SetDeadline(time.Now().Add(2 * timeout))
	if _, err := c.conn.Write(c.out); err != nil {
		return nil, 0, err
	}
	return c.response(expect)
}

// encode puts the frame of a request into c.out.
func (c *Conn) encode(q *Request) (expect wire.Expect, code core.ErrorCode) {
	h := wire.Header{Correlation: q.correlation, ClientID: c.client}
	expect = wire.ExpectFor(h, &q.message)
	version, ok := c.conn.Peer.Versions[expect.API]
	if !ok {
		return expect, core.UnsupportedVersion
	}
	h.Version, expect.Version = version, version
	if c.conn.Peer.Node == core.NoReplica { // Kafka
		q.message.Window, q.message.LastChecksum = 0, 0
	}
	c.out, code = c.pool.cfg.Dialer.Codec.AppendRequest(c.out[:0], h, &q.message)
	if code == core.None {
		c.pool.cfg.Dialer.Traffic.CountRequest(len(c.out))
	}
	return expect, code
}

// response reads the response to a request. The message uses the buffers of c.
func (c *Conn) response(expect wire.Expect) (m *core.Message, code core.ErrorCode, err error) {
	c.awaited = expect.Correlation
	if c.in == nil {
		if spare, ok := c.spare.Get().(*[]byte); ok {
			c.in = *spare
		}
	}
	if c.in, err = wire.ReadFrame((*progressReader)(c), expect.Limit(), c.in); err != nil {
		return nil, 0, err
	}
	const sizePrefix = 4
	c.pool.cfg.Dialer.Traffic.CountResponse(sizePrefix + len(c.in))
	if c.answer == nil {
		c.answer = new(core.Message)
	}
	m = c.answer
	batches := m.Batches
	if code, err = c.pool.cfg.Dialer.Codec.ReadResponse(c.in, expect, m); err != nil || code != core.None {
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

// Buffer returns the memory of the response that is being delivered. Only [Replica].Response may call it.
func (c *Conn) Buffer() []byte { return c.in }

// Recycle takes back the Buffer of a response that the loop had kept, after its step.
func (c *Conn) Recycle(buffer []byte) { c.spare.Put(&buffer) }

// progressReader reads a response, and keeps its timeouts from expiring while bytes arrive.
type progressReader Conn

func (c *progressReader) Read(p []byte) (int, error) {
	n, err := c.conn.Reader().Read(p)
	if n == len(p) || err != nil {
		return n, err
	}
	cfg := &c.pool.cfg.Core
	if now := time.Now(); now.Sub(c.arriving) >= time.Duration(min(cfg.RequestTimeout, cfg.FetchTimeout))*time.Millisecond/16 {
		c.arriving = now
		if !c.reading {
			c.conn.SetDeadline(now.Add(2 * time.Duration(cfg.RequestTimeout) * time.Millisecond))
		}
		c.pool.replica.Response((*Conn)(c), core.Input{Kind: core.InputResponseArriving, Peer: c.Peer, Correlation: c.awaited}, nil)
	}
	return n, nil
}

// read reads the response to a request that the loop has written. If the connection ends, the
// loop knows whether a request was on it.
func (c *Conn) read() bool {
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
	errUnsolicited = errors.New("received a response without a request")
	errAbandoned   = errors.New("timed out")
)

// Fetching reports whether the peer accepted the connection, and the last request was a Fetch or
// FetchSnapshot.
func (c *Conn) Fetching() bool { return c.fetching && c.established.Load() }

// Send writes a request without blocking. The loop calls it.
func (c *Conn) Send(q Request) {
	if !c.direct {
		c.requests <- q
		return
	}
	if c.expect(&q) && c.now.Write(c.out) < len(c.out) {
		c.conn.Close() // the peer has stopped reading
	}
}

// writeDirectly makes the loop the connection's writer. It first writes the requests that were pipelined before the
// first response.
func (c *Conn) writeDirectly() {
	c.direct = true
	for len(c.requests) > 0 {
		c.Send(<-c.requests)
	}
}

// refused logs that a peer does not serve this node at all.
func (c *Conn) refused(code core.ErrorCode) {
	if code == wire.InconsistentClusterID {
		c.pool.inconsistent.Store(true)
	}
	if (code == dial.ClusterAuthorizationFailed || code == wire.InconsistentClusterID) && c.dialState.refusal.Swap(int32(code)) != int32(code) {
		c.pool.group.Log().Error("a peer refuses all requests", "node", int(c.pool.cfg.Core.ID), "peer", int(c.Peer), "addr", c.Addr, "error", dial.CodeName(code), "cluster", c.pool.cfg.Dialer.Codec.Cluster())
	}
}

var errNoAddress = errors.New("the peer's address is not known yet")

// open connects to the peer. Each request names the cluster, so a node of another refuses it, and both ends report that.
func (c *Conn) open(timeout time.Duration) error {
	if c.Addr == "" {
		return errNoAddress
	}
	conn, code, err := c.pool.cfg.Dialer.DialNode(c.ctx, dial.Node{ID: c.Peer, Addr: c.Addr}, timeout, c.client)
	switch {
	case err != nil:
		return err
	case code != core.None:
		return errors.New(dial.CodeName(code))
	}
	c.conn = conn
	c.established.Store(true)
	return nil
}
