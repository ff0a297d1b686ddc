package server

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
	"github.com/twmb/franz-go/pkg/kerr"
)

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

// Conn is an accepted connection. It has one unanswered request at a time.
type Conn struct {
	s    *Server
	id   core.ConnID
	raw  net.Conn      // closes at once, without TLS's closing alert
	conn net.Conn      // raw, or TLS on it; set before read and write begin
	out  chan *Frame   // the response, written by write
	free chan struct{} // holds a token while no request is unanswered
	now  dial.Direct   // of the loop, for a response that is small
	done chan struct{} // closed when write has ended

	listener *Listener
	expires  time.Time // of the SASL session; zero: never

	caller Caller
	ctx    context.Context // of the requests that are answered beside the core
	slot   slot            // guarded by the limiter, as is voter
	voter  core.ReplicaID
	proven bool  // it has sent a replica's request; owned by read
	large  int32 // the size of the one large request, if it has that; owned by read
	named  named

	mu      sync.Mutex
	closed  bool  // guarded by mu
	pending bool  // the core has a request; guarded by mu
	unsent  int64 // bytes of the response; guarded by mu
	// api and began describe the pending request, for Config.Answered; guarded by mu.
	api   wire.API
	began time.Time
}

// Frame is a pooled buffer for a response.
type Frame struct {
	B []byte
	// Error is the error code in a response of the replica.
	Error core.ErrorCode
}

var frames = sync.Pool{New: func() any { return new(Frame) }}

// NewFrame returns an empty frame.
func NewFrame() *Frame { return frames.Get().(*Frame) }

func (f *Frame) free() {
	if cap(f.B) <= keptBuffer {
		f.B = f.B[:0]
		frames.Put(f)
	}
}

// ID returns the core's name of the connection.
func (c *Conn) ID() core.ConnID { return c.id }

// Codec returns the codec for responses of the replica.
func (c *Conn) Codec() *wire.Codec { return c.listener.Codec }

// serve serves a connection of Kafka's protocol until it ends, or until the limiter evicts it.
func (s *Server) serve(conn net.Conn, l *Listener) {
	defer conn.Close()
	c := &Conn{
		s: s, id: core.ConnID(s.accepted.Add(1)), raw: conn, conn: conn, listener: l,
		out: make(chan *Frame, 1), free: make(chan struct{}, 1), done: make(chan struct{}),
	}
	c.evict(s.limiter.take(c))
	defer s.limiter.leave(c)
	if !c.handshake() {
		return
	}
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithCancel(WithCaller(s.group.Ctx, c.caller))
	defer cancel()
	c.free <- struct{}{}
	c.now.Init(c.conn)
	stop := make(chan struct{})
	s.group.Go(func() { c.write(stop) })
	known := c.read()
	close(stop)
	conn.Close()
	<-c.done
	c.written(true)
	if known {
		s.replica.Disconnected(c.id)
	}
}

// evict ends another connection, if there is one, to make room.
func (c *Conn) evict(other *Conn) {
	if other != nil {
		c.s.Refuse(RefusedConnection, other.raw, "too many connections, and this one is not a voter's, or is a voter's oldest", "max.connections", c.s.cfg.MaxConnections)
		other.raw.Close()
	}
}

// await waits for the next request to begin, and sets the time by which it must end.
func (c *Conn) await(r *bufio.Reader, trial time.Time) error {
	deadline := time.Now().Add(c.s.cfg.Limits.Idle)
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
	c.conn.SetReadDeadline(time.Now().Add(c.s.cfg.Limits.Frame))
	return nil
}

// request reads the next request, and logs the reason if it is refused.
func (c *Conn) request(r *bufio.Reader, buf []byte) (req *wire.Request, kept []byte, err error) {
	limit, err := c.limit(r)
	if err != nil {
		return nil, nil, err
	}
	buf, err = wire.ReadFrame(r, limit, buf)
	switch {
	case errors.Is(err, wire.ErrMalformed):
		c.s.Refuse(RefusedFrame, c.raw, "the request is too large, or not in Kafka's protocol", "error", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.s.Refuse(RefusedSlowSender, c.raw, "the request did not arrive completely in time", "after", c.s.cfg.Limits.Frame)
	}
	if err != nil {
		return nil, nil, err
	}
	req = new(wire.Request)
	codec := c.s.cfg.Codec
	if !c.caller.Authorised {
		codec = c.s.inert
	}
	if err := codec.ReadRequest(buf, req); err != nil {
		c.s.Refuse(RefusedRequest, c.raw, "the request is malformed, unsupported or too large", "error", err)
		return req, nil, err
	}
	if cap(buf) > keptRequest {
		buf = nil
	}
	return req, buf, nil
}

// limit returns the size limit of the next request. Only one request at a time, of an authorized
// caller, may exceed wire.MaxRequest.
func (c *Conn) limit(r *bufio.Reader) (int, error) {
	head, err := r.Peek(4)
	if err != nil {
		return wire.MaxRequest, nil // the next read reports the error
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
	c.conn.SetReadDeadline(time.Now().Add(c.s.cfg.Limits.Frame))
	return wire.MaxBrokerRequest, nil
}

// releaseLarge lets another connection send a large request.
func (c *Conn) releaseLarge() {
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
func (c *Conn) read() (known bool) {
	r := bufio.NewReaderSize(c.conn, 4<<10)
	var buf []byte
	trial := time.Now().Add(c.s.cfg.Limits.Trial)
	defer c.releaseLarge()
	for {
		c.releaseLarge()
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
		if c.expired() {
			return known
		}
		allowed := limit == nil && c.authorize(req)
		if allowed && req.ClusterID != "" {
			c.s.LogForeignNode(c.raw, req)
		}
		if !allowed || req.Message.Kind == 0 || req.Invalid {
			f := NewFrame()
			if limit != nil {
				f.B = c.s.cfg.Codec.AppendLimitRefusal(f.B[:0], req.Header, limit)
				if answered := c.s.cfg.Answered; answered != nil {
					answered(req.API, kerr.MessageTooLarge.Code, 0)
				}
			} else {
				f.B = c.s.cfg.Answer(c.ctx, f.B[:0], req)
			}
			if len(f.B) == 0 {
				return known
			}
			c.mu.Lock()
			c.enqueue(f)
			c.mu.Unlock()
			continue
		}
		if !c.proven {
			c.proven = true
			c.evict(c.s.limiter.proven(c, req.Message.From.ID))
		}
		known = true
		c.begin(req.API)
		if !c.s.replica.Request(c, req, c.name(req)) {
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
func (c *Conn) name(req *wire.Request) driver.Link {
	if n := &c.named; n.client != req.ClientID || n.from != req.Message.From.ID || n.link == (driver.Link{}) {
		*n = named{req.ClientID, req.Message.From.ID, c.link(req)}
	}
	return c.named.link
}

func (c *Conn) link(req *wire.Request) driver.Link {
	if conn, ok := dial.ParseClientID(req.ClientID, c.s.cfg.ID); ok && conn.From == int32(req.Message.From.ID) {
		return driver.Link{Conn: conn}
	}
	return driver.Link{External: true, Conn: event.Conn{From: -1, To: int32(c.s.cfg.ID), Inc: c.s.cfg.Incarnation, N: int64(c.id)}}
}

// begin records that the core has a request.
func (c *Conn) begin(api wire.API) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending = true
	if c.s.cfg.Answered != nil {
		c.api, c.began = api, time.Now()
	}
	c.s.requests.Add(1)
}

// Respond sends the core's response and takes ownership of the frame. It does not block.
func (c *Conn) Respond(f *Frame) {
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
	code := int16(f.Error)
	c.enqueue(f)
	if answered := c.s.cfg.Answered; answered != nil {
		answered(c.api, code, time.Since(c.began))
	}
}

// enqueue queues a response for writing, unless too many bytes of responses are unread. The caller holds
// mu.
func (c *Conn) enqueue(f *Frame) {
	if n := c.now.Write(f.B); n == len(f.B) {
		f.free()
		c.free <- struct{}{} // there is room, as the response was awaited
		return
	} else if n > 0 {
		f.B = append(f.B[:0], f.B[n:]...)
	}
	c.unsent = int64(len(f.B))
	if all := c.s.unsent.Add(c.unsent); all > c.s.cfg.Limits.Unsent && !c.s.limiter.isVoter(c) {
		c.s.Refuse(RefusedMemory, c.raw, "too many bytes of responses are unread", "bytes", all, "limit", c.s.cfg.Limits.Unsent)
		c.raw.Close()
		return
	}
	select {
	case c.out <- f:
	default: // not reached: one request at a time is answered
		c.raw.Close()
	}
}

// written records that the response was written, or that the connection is closed.
func (c *Conn) written(closed bool) {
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
func (c *Conn) write(stop <-chan struct{}) {
	defer close(c.done)
	for {
		select {
		case f := <-c.out:
			err := c.writeResponse(f.B)
			f.free()
			if err != nil {
				if errors.Is(err, os.ErrDeadlineExceeded) {
					c.s.Refuse(RefusedSlowReader, c.raw, "the response was not read in time", "after", c.s.cfg.Limits.Write)
				}
				c.raw.Close()
				return
			}
			c.conn.SetWriteDeadline(time.Time{})
			c.written(false)
			c.free <- struct{}{}
		case <-stop:
			return
		}
	}
}

// writeResponse writes in parts, so that a large response on a slow link does not time out.
func (c *Conn) writeResponse(b []byte) error {
	for part := range slices.Chunk(b, writeBytes) {
		c.conn.SetWriteDeadline(time.Now().Add(c.s.cfg.Limits.Write))
		if _, err := c.conn.Write(part); err != nil {
			return err
		}
	}
	return nil
}
