package node

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

// limits bound the resources that peers may use. Tests have tighter ones.
type limits struct {
	// handshake bounds a handshake of TLS.
	handshake time.Duration
	// trial ends a connection that must turn out to be a voter's and has not.
	trial time.Duration
	// idle ends an accepted connection on which nothing comes (connections.max.idle.ms).
	idle time.Duration
	// frame ends one on which a request has begun and does not end.
	frame time.Duration
	// write ends one whose other end does not take the next writeBytes of a response.
	write time.Duration
	// unsent bounds the bytes of responses to others than voters that were not taken yet.
	unsent int64
}

const (
	idleTimeout  = 10 * time.Minute
	writeTimeout = 30 * time.Second
)

var defaultLimits = limits{
	handshake: 10 * time.Second, trial: 5 * time.Second, idle: idleTimeout, frame: 30 * time.Second, write: writeTimeout,
	unsent: 256 << 20,
}

const (
	// keptBuffer is the largest buffer of a response that is used again, keptRequest that
	// of a request.
	keptBuffer  = 16 << 20
	keptRequest = wire.MaxMessage
	// collectAfter is the size of a request that is collected before the next large one is read.
	// The collector's own pacing would let three of them pile up.
	collectAfter = 32 << 20
	// writeBytes is how much of a response is written with one deadline.
	writeBytes = 256 << 10
)

// server serves the connections that others open.
type server struct {
	n        *Node
	limits   limits
	limiter  *connLimiter
	allowed  map[string]bool // principals that may all; nil: all may
	large    chan struct{}   // has room for one request that is larger than others may be
	accepted atomic.Uint64
	requests atomic.Int64 // of the core, not answered
	unsent   atomic.Int64 // bytes of responses, not taken
	refused  [refusals]atomic.Uint64
	said     [refusals]atomic.Int64 // when it was logged last, in nanoseconds since 1970
}

func (s *server) init(n *Node) {
	s.n, s.limits = n, n.cfg.limits
	if s.limits == (limits{}) {
		s.limits = defaultLimits
	}
	s.large = make(chan struct{}, 1)
	s.limiter = newConnLimiter(n.cfg.ID, n.cfg.Voters, n.cfg.MaxConnections)
	if n.cfg.SuperUsers != nil {
		s.allowed = map[string]bool{}
		for _, user := range n.cfg.SuperUsers {
			s.allowed[user] = true
		}
	}
}

// inConn is an accepted connection. One request at a time is with the core.
type inConn struct {
	s    *server
	id   core.ConnID
	raw  net.Conn      // closes at once, where TLS would take leave first
	conn net.Conn      // raw, or TLS on it; set before read and write begin
	out  chan *frame   // the response, written by write
	free chan struct{} // holds a token while no request is unanswered
	now  direct        // of the loop, for a response that is small
	done chan struct{} // closed when write has ended

	caller Caller
	ctx    context.Context // of the requests that are answered beside the core
	slot   slot            // guarded by the limiter, as is voter
	voter  core.ReplicaID
	proven bool  // that it is of a replica; owned by read
	large  int32 // the size of the one large request, if it has that; owned by read
	named  named

	mu      sync.Mutex
	closed  bool  // guarded by mu
	pending bool  // the core has a request; guarded by mu
	unsent  int64 // bytes of the response; guarded by mu
}

// frame is a pooled buffer.
type frame struct{ b []byte }

var frames = sync.Pool{New: func() any { return new(frame) }}

func (f *frame) free() {
	if cap(f.b) <= keptBuffer {
		f.b = f.b[:0]
		frames.Put(f)
	}
}

// accept serves the listener until the node ends, and returns when it is closed: the next
// node may listen there at once. There are at most limit connections at a time, if limit
// is not 0.
func (s *server) accept(l net.Listener, limit int, serve func(net.Conn)) {
	end := sync.OnceFunc(func() { l.Close() }) // who comes second waits for the first
	defer end()
	defer context.AfterFunc(s.n.ctx, end)()
	tokens := make(chan struct{}, limit)
	for {
		conn, err := l.Accept()
		if err != nil {
			if s.n.ctx.Err() != nil {
				return
			}
			select { // out of file descriptors, say
			case <-time.After(10 * time.Millisecond):
				continue
			case <-s.n.ctx.Done():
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
		s.n.wg.Go(func() {
			defer context.AfterFunc(s.n.ctx, func() { conn.Close() })()
			serve(conn)
			if limit > 0 {
				<-tokens
			}
		})
	}
}

// serveReplica serves a connection until it ends, if there is a place for it.
func (s *server) serveReplica(conn net.Conn) {
	defer conn.Close()
	c := &inConn{
		s: s, id: core.ConnID(s.accepted.Add(1)), raw: conn, conn: conn,
		out: make(chan *frame, 1), free: make(chan struct{}, 1), done: make(chan struct{}),
	}
	c.evict(s.limiter.take(c))
	defer s.limiter.leave(c)
	if !c.handshake() {
		return
	}
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithCancel(context.WithValue(s.n.ctx, callerKey{}, c.caller))
	defer cancel()
	c.free <- struct{}{}
	c.now.init(c.conn)
	stop := make(chan struct{})
	s.n.wg.Go(func() { c.write(stop) })
	known := c.read()
	close(stop)
	conn.Close()
	<-c.done
	c.settle(true)
	if known {
		s.n.give(input{Input: core.Input{Kind: core.InputDisconnected, Conn: c.id}})
	}
}

// evict ends another connection, if there is one, to make room.
func (c *inConn) evict(other *inConn) {
	if other != nil {
		c.s.refuse(RefusedConnection, other.raw, "too many connections, and this one is not a voter's, or is a voter's oldest", "max.connections", c.s.n.cfg.MaxConnections)
		other.raw.Close()
	}
}

// handshake performs the TLS handshake, if any, and identifies the caller.
func (c *inConn) handshake() bool {
	t := c.s.n.cfg.TLS
	if t == nil {
		c.caller = c.s.caller(c.conn, nil)
		return true
	}
	cfg, err := t.Server()
	if err != nil {
		c.s.refuse(RefusedHandshake, c.raw, err.Error())
		return false
	}
	ctx, cancel := context.WithTimeout(c.s.n.ctx, c.s.limits.handshake)
	defer cancel()
	conn := tls.Server(c.raw, cfg)
	if err := conn.HandshakeContext(ctx); err != nil {
		why := "the TLS handshake failed"
		if plain := new(tls.RecordHeaderError); errors.As(err, plain) {
			why = "the listener requires TLS, and the client does not use it"
		}
		c.s.refuse(RefusedHandshake, c.raw, why, "error", err)
		return false
	}
	c.conn = conn
	c.caller = c.s.caller(conn, conn.ConnectionState().PeerCertificates)
	return true
}

// await waits for the next request to begin, and sets the time by which it must end.
func (c *inConn) await(r *bufio.Reader, trial time.Time) error {
	deadline := time.Now().Add(c.s.limits.idle)
	onTrial := c.s.limiter.onTrial(c)
	if onTrial {
		deadline = trial
	}
	c.conn.SetReadDeadline(deadline)
	if _, err := r.Peek(1); err != nil {
		if onTrial && errors.Is(err, os.ErrDeadlineExceeded) {
			c.evict(c)
		}
		return err
	}
	c.conn.SetReadDeadline(time.Now().Add(c.s.limits.frame))
	return nil
}

// request reads the next request, and logs the reason if it is refused.
func (c *inConn) request(r *bufio.Reader, buf []byte) (req *wire.Request, kept []byte, err error) {
	limit, err := c.limit(r)
	if err != nil {
		return nil, nil, err
	}
	buf, err = wire.ReadFrame(r, limit, buf)
	switch {
	case errors.Is(err, wire.ErrMalformed):
		c.s.refuse(RefusedFrame, c.raw, "the request is too large, or not in Kafka's protocol", "error", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.s.refuse(RefusedSlowSender, c.raw, "the request did not arrive completely in time", "after", c.s.limits.frame)
	}
	if err != nil {
		return nil, nil, err
	}
	req = new(wire.Request)
	if err := c.s.n.codec.ReadRequest(buf, req); err != nil {
		c.s.refuse(RefusedRequest, c.raw, "the request is malformed, unsupported or too large", "error", err)
		return req, nil, err
	}
	if cap(buf) > keptRequest {
		buf = nil
	}
	return req, buf, nil
}

// limit returns the size limit of the next request. Only one request at a time, of an authorized
// caller, may exceed wire.MaxRequest.
func (c *inConn) limit(r *bufio.Reader) (int, error) {
	head, err := r.Peek(4)
	if err != nil {
		return wire.MaxRequest, nil // reading says what is wrong
	}
	size := int32(binary.BigEndian.Uint32(head))
	if size <= wire.MaxRequest || !c.caller.Authorised {
		return wire.MaxRequest, nil
	}
	if size > wire.MaxBrokerRequest { // refused at once; the API only selects the limit that the error names
		head, _ = r.Peek(min(6, r.Buffered()))
		if len(head) < 6 {
			return wire.MaxBrokerRequest, nil
		}
		return wire.LimitOf(head), nil
	}
	if head, err = r.Peek(6); err != nil || wire.LimitOf(head) == wire.MaxRequest {
		return wire.MaxRequest, nil
	}
	select {
	case c.s.large <- struct{}{}:
		c.large = size
	case <-c.ctx.Done():
		return 0, c.ctx.Err()
	}
	c.conn.SetReadDeadline(time.Now().Add(c.s.limits.frame))
	return wire.MaxBrokerRequest, nil
}

// answered lets another connection have a large request.
func (c *inConn) answered() {
	if c.large > 0 {
		if c.large > collectAfter {
			runtime.GC()
		}
		c.large = 0
		<-c.s.large
	}
}

// read dispatches requests until the connection fails or must be closed. known reports whether the core
// has seen the connection.
func (c *inConn) read() (known bool) {
	r := bufio.NewReaderSize(c.conn, 4<<10)
	var buf []byte
	trial := time.Now().Add(c.s.limits.trial)
	defer c.answered()
	for {
		c.answered()
		if c.await(r, trial) != nil {
			return known
		}
		req, kept, err := c.request(r, buf)
		limit, _ := err.(*wire.LimitError) // errors.As would allocate for every request
		if err != nil && limit == nil {
			return known
		}
		buf = kept
		select { // the response to the one before has been written
		case <-c.free:
		case <-c.done:
			return known
		}
		allowed := limit == nil && c.authorise(req)
		if allowed && req.ClusterID != "" {
			c.s.n.logForeignNode(c.raw, req)
		}
		if !allowed || req.Message.Kind == 0 || req.Invalid {
			f := frames.Get().(*frame)
			if limit != nil {
				f.b = c.s.n.codec.AppendLimitRefusal(f.b[:0], req.Header, limit)
			} else {
				f.b = c.s.n.answerOutsideCore(c.ctx, f.b[:0], req)
			}
			if len(f.b) == 0 {
				return known
			}
			c.mu.Lock()
			c.hand(f)
			c.mu.Unlock()
			continue
		}
		if !c.proven {
			c.proven = true
			c.evict(c.s.limiter.proven(c, req.Message.From.ID))
		}
		known = true
		in := input{accepted: c, header: req.Header, link: c.name(req)}
		in.Kind, in.Conn, in.Correlation, in.Message = core.InputRequest, c.id, req.Correlation, &req.Message
		c.begin()
		if !c.s.n.give(in) {
			return known
		}
	}
}

// named caches the connection's name for the last request; owned by read.
type named struct {
	client string
	from   core.ReplicaID
	link   driver.Link
}

// name returns the connection's name in traces. It is external if the client id has no replica id, or
// another one than the request.
func (c *inConn) name(req *wire.Request) driver.Link {
	if n := &c.named; n.client != req.ClientID || n.from != req.Message.From.ID || n.link == (driver.Link{}) {
		*n = named{req.ClientID, req.Message.From.ID, c.link(req)}
	}
	return c.named.link
}

func (c *inConn) link(req *wire.Request) driver.Link {
	if conn, ok := parseClientID(req.ClientID, c.s.n.cfg.ID); ok && conn.From == int32(req.Message.From.ID) {
		return driver.Link{Conn: conn}
	}
	return driver.Link{External: true, Conn: event.Conn{From: -1, To: int32(c.s.n.cfg.ID), Inc: c.s.n.incarnation, N: int64(c.id)}}
}

// begin records that the core has a request.
func (c *inConn) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending = true
	c.s.requests.Add(1)
}

// respond hands a response of the core over to be written. The loop calls it.
func (c *inConn) respond(f *frame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.pending { // the connection is closed, or its request is answered
		f.free()
		return
	}
	c.pending = false
	c.s.requests.Add(-1)
	if c.closed {
		f.free()
		return
	}
	c.hand(f)
}

// hand queues a response for writing, unless too many bytes of responses are unread. The caller holds
// mu.
func (c *inConn) hand(f *frame) {
	if n := c.now.write(f.b); n == len(f.b) {
		f.free()
		c.free <- struct{}{} // there is room, as the response was awaited
		return
	} else if n > 0 {
		f.b = append(f.b[:0], f.b[n:]...)
	}
	c.unsent = int64(len(f.b))
	if all := c.s.unsent.Add(c.unsent); all > c.s.limits.unsent && !c.s.limiter.isVoter(c) {
		c.s.refuse(RefusedMemory, c.raw, "too many bytes of responses are unread", "bytes", all, "limit", c.s.limits.unsent)
		c.raw.Close()
		return
	}
	select {
	case c.out <- f:
	default: // not reached: one request at a time is answered
		c.raw.Close()
	}
}

// settle records that the response was taken, or that the connection is closed and takes
// none any more.
func (c *inConn) settle(closed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.s.unsent.Add(-c.unsent)
	c.unsent = 0
	if c.closed = closed; closed && c.pending {
		c.pending = false
		c.s.requests.Add(-1)
	}
}

// write writes responses. After an error it ends the connection.
func (c *inConn) write(stop <-chan struct{}) {
	defer close(c.done)
	for {
		select {
		case f := <-c.out:
			err := c.writeResponse(f.b)
			f.free()
			if err != nil {
				if errors.Is(err, os.ErrDeadlineExceeded) {
					c.s.refuse(RefusedSlowReader, c.raw, "the response was not read in time", "after", c.s.limits.write)
				}
				c.raw.Close()
				return
			}
			c.conn.SetWriteDeadline(time.Time{})
			c.settle(false)
			c.free <- struct{}{}
		case <-stop:
			return
		}
	}
}

// writeResponse writes in parts, so that a large response on a slow link does not time out.
func (c *inConn) writeResponse(b []byte) error {
	for part := range slices.Chunk(b, writeBytes) {
		c.conn.SetWriteDeadline(time.Now().Add(c.s.limits.write))
		if _, err := c.conn.Write(part); err != nil {
			return err
		}
	}
	return nil
}
