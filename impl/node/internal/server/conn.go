package server

import (
	"bufio"
	"container/list"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"runtime"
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
	// keptBuffer and keptRequest are the largest response and request buffers that are reused.
	keptBuffer  = 16 << 20
	keptRequest = smallRequest
	// collectAfter is the request size that triggers a garbage collection before the next large request is read.
	// The collector's own pacing would let three such requests accumulate.
	collectAfter = 32 << 20
	// writeBytes is the number of response bytes written under one deadline.
	writeBytes = 256 << 10
)

// Conn is an accepted connection. It has one unanswered request at a time, or several pipelined
// fetches.
type Conn struct {
	s    *Server
	id   core.ConnID
	raw  net.Conn      // closes at once, without TLS's closing alert
	conn net.Conn      // raw, or TLS on it; set before read and write begin
	out  chan *Frame   // responses for write
	free chan struct{} // signaled when a response has been written
	now  dial.Direct   // lets the loop write small responses directly
	done chan struct{} // closed when write has ended

	closed chan struct{} // closed by close
	close  func()        // closes raw, and ends any wait for memory

	listener *Listener
	expires  time.Time // when the SASL session expires; zero for never

	caller Caller
	ctx    context.Context // context of the requests that are handled outside the core
	slot   slot            // guarded by the limiter, as is voter
	voter  core.ReplicaID
	proven bool  // the peer has sent a KRaft request; owned by read
	large  int32 // size of the large request in progress, if any; owned by read
	named  named

	incumbent *incumbent // the peer's process, once that is admitted; owned by read

	established bool          // the client has sent a valid request that it may send; owned by read
	fresh       *list.Element // in the limiter's list of new connections; guarded by the limiter
	admitted    int           // the bytes of the server's budget that the current request holds; owned by read

	reader  *bufio.Reader     // owned by read, or by the watcher while it runs
	watcher disconnectWatcher // owned by read

	keepAlive keepAlive

	mu      sync.Mutex
	open    int   // requests whose responses are not written yet; guarded by mu
	pending int   // open requests that were passed to the core; guarded by mu
	unsent  int64 // bytes of the responses in out; guarded by mu
	// timed has the pending requests, oldest first, if Config.Answered is set; guarded by mu.
	timed []timed
}

// ID returns the id by which the core knows the connection.
func (c *Conn) ID() core.ConnID { return c.id }

// RemoteAddr returns the peer's address.
func (c *Conn) RemoteAddr() net.Addr { return c.raw.RemoteAddr() }

// IsVoter reports whether the peer is known to be a voter.
func (c *Conn) IsVoter() bool { return c.s.limiter.isVoter(c) }

// Codec returns the codec for responses of the replica.
func (c *Conn) Codec() *wire.Codec { return c.listener.Codec }

// serve serves a connection of Kafka's protocol until it ends, or until the limiter evicts it.
func (s *Server) serve(conn net.Conn, l *Listener) {
	c := &Conn{
		s: s, id: core.ConnID(s.accepted.Add(1)), raw: conn, conn: conn, listener: l,
		out: make(chan *Frame, core.MaxFetchWindow), free: make(chan struct{}, 1), done: make(chan struct{}),
	}
	c.closed = make(chan struct{})
	c.close = sync.OnceFunc(func() { close(c.closed); conn.Close() })
	defer c.close()
	defer context.AfterFunc(s.group.Ctx, c.close)()
	c.evict(s.limiter.take(c))
	defer s.limiter.leave(c)
	c.evictFresh(s.limiter.excessFresh())
	defer time.AfterFunc(s.cfg.Limits.Trial, func() { c.evictFresh(s.limiter.lingering(c)) }).Stop()
	if !c.handshake() {
		return
	}
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithCancel(WithCaller(context.WithValue(s.group.Ctx, connKey{}, c), c.caller))
	defer cancel()
	c.now.Init(c.conn)
	stop := make(chan struct{})
	s.group.Go(func() { c.write(stop) })
	known := c.read()
	close(stop)
	conn.Close()
	<-c.done
	c.abandon()
	if known {
		s.replica.Disconnected(c.id)
	}
}

// evict closes other, if it is not nil, to free its slot.
func (c *Conn) evict(other *Conn) {
	if other != nil {
		c.s.Refuse(RefusedConnection, other.raw, "too many connections: closing a non-voter's connection or a voter's oldest connection",
			"max.connections", c.s.limiter.limit.Load())
		other.close()
	}
}

// evictOldest is evict for a voter's oldest connection. Closing an idle one is no refusal: the voter has usually given it up,
// since a load balancer had dropped it without telling this end.
func (c *Conn) evictOldest(other *Conn) {
	if other != nil && other.isIdle() {
		other.close()
		return
	}
	c.evict(other)
}

// isIdle reports whether all requests have been answered.
func (c *Conn) isIdle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open == 0
}

// evictFresh is evict for a connection that has not sent a valid request.
func (c *Conn) evictFresh(other *Conn) {
	if other != nil {
		c.s.Refuse(RefusedConnection, other.raw, "too many connections have not sent a valid request: closing one")
		other.close()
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
	buf, err = c.readFrame(r, buf)
	switch {
	case errors.Is(err, wire.ErrMalformed):
		c.s.Refuse(RefusedFrame, c.raw, "the request is too large, or not in Kafka's protocol", "error", err)
	case errors.Is(err, os.ErrDeadlineExceeded):
		c.s.Refuse(RefusedSlowSender, c.raw, "the request did not arrive completely in time", "after", c.s.cfg.Limits.Frame)
	}
	if err != nil {
		return nil, nil, err
	}
	if len(buf) >= 2 {
		defer c.takeTurn(wire.API(binary.BigEndian.Uint16(buf)))()
	}
	req = new(wire.Request)
	req.ClientID = c.named.client // saves an allocation if it is the same again
	codec := c.s.cfg.Codec
	if !c.caller.Authorised {
		codec = c.s.untrustedCodec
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

// readFrame reads the next frame, once there is memory for it.
func (c *Conn) readFrame(r *bufio.Reader, buf []byte) ([]byte, error) {
	if size, ok := c.wantsKeepAlive(r); ok {
		return c.readWithKeepAlive(r, size, buf)
	}
	limit, err := c.limit(r)
	if err != nil {
		return nil, err
	}
	if head, _ := r.Peek(min(4, r.Buffered())); len(head) == 4 {
		if size := binary.BigEndian.Uint32(head); size > smallRequest && size <= wire.MaxRequest {
			arrived, err := c.admit(int(size))
			if err != nil {
				return nil, err
			}
			defer arrived()
		}
	}
	return wire.ReadFrame(r, limit, buf)
}

// limit returns the size limit of the next request. Only one request at a time, of an authorized
// caller, may exceed wire.MaxRequest.
func (c *Conn) limit(r *bufio.Reader) (int, error) {
	head, err := r.Peek(4)
	if err != nil {
		return 0, err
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
	case <-c.closed:
		return 0, net.ErrClosed
	}
	c.conn.SetReadDeadline(time.Now().Add(c.s.cfg.Limits.Frame))
	return wire.MaxBrokerRequest, nil
}

// releaseMemory lets other connections use the memory of the last request.
func (c *Conn) releaseMemory() {
	if c.admitted > 0 {
		c.s.budget.release(c.admitted)
		c.admitted = 0
	}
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
	c.reader = r
	var buf []byte
	trial := time.Now().Add(c.s.cfg.Limits.Trial)
	defer c.releaseMemory()
	defer c.keepAlive.stop()
	defer c.leave()
	for {
		c.releaseMemory()
		if c.await(r, trial) != nil {
			return known
		}
		req, kept, err := c.request(r, buf)
		limit, _ := err.(*wire.LimitError) // errors.As would allocate for every request
		if err != nil && limit == nil {
			return known
		}
		buf = kept
		c.s.incumbents.noteRequest(c)
		if !c.reserve(req.Message.Pipelined) {
			return known
		}
		if c.expired() {
			return known
		}
		allowed := limit == nil && c.authorize(req)
		if allowed && c.caller.Authorised && !c.established {
			c.established = true
			c.s.limiter.establish(c)
		}
		if allowed && c.caller.Authorised && req.Sender != nil && req.Refused == core.None {
			req.Refused = c.admitProcess(*req.Sender)
		}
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
			c.keepAlive.stop()
			if c.stopWatcher() || len(f.B) == 0 {
				return known
			}
			end := c.takeTurn(req.API)
			c.mu.Lock()
			c.enqueue(f)
			c.mu.Unlock()
			end()
			continue
		}
		// Any request may be the first of a voter, since an observer keeps its connection when it is promoted.
		c.evictOldest(c.s.limiter.proven(c, req.Message.From.ID))
		if !c.proven {
			c.proven = true
			if connected := c.s.cfg.Connected; connected != nil {
				connected(req.Message.From.ID, c.raw.RemoteAddr())
			}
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

// name returns the connection's name in traces. The connection is external unless its client id has the same
// replica id as the request.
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
