package simhost

// This file simulates an open TCP connection, as a stream of packets that arrive after a delay.

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"
)

const (
	// keepAlive is when Go's default probes give up on a silent peer.
	keepAlive = 150 * time.Second
	// packetBytes is the unit in which bytes arrive over a link with limited bandwidth.
	packetBytes = 1500
)

// packet is a part of a stream. One without data ends it.
type packet struct {
	arrives time.Time
	data    []byte
}

// conn is one end of a TCP connection. One goroutine may read while another writes.
type conn struct {
	owner            *Process
	addr             netip.AddrPort
	peer             *conn
	reading, writing waiter
	inbox            []packet
	unread           int       // bytes in the inbox
	sendsUntil       time.Time // when the link has carried the bytes written so far
	resetAt          time.Time
	usedAt           time.Time // see [conn.noteUse]
	closed           bool
	dropped          bool // a firewall discards its packets
	dialed, accepted bool // with neither, it waits in a backlog and needs no descriptor
}

func (p *Process) newConn(addr netip.AddrPort) *conn {
	c := &conn{owner: p, addr: addr, reading: newWaiter(p.w), writing: newWaiter(p.w), resetAt: never}
	p.conns = append(p.conns, c)
	return c
}

func (c *conn) LocalAddr() net.Addr { return net.TCPAddrFromAddrPort(c.addr) }

func (c *conn) RemoteAddr() net.Addr { return c.peer.LocalAddr() }

func (c *conn) SetReadDeadline(t time.Time) error { return c.reading.setDeadline(t) }

func (c *conn) SetWriteDeadline(t time.Time) error { return c.writing.setDeadline(t) }

func (c *conn) SetDeadline(t time.Time) error {
	c.SetReadDeadline(t)
	return c.SetWriteDeadline(t)
}

// failure returns the reason why a read or a write cannot continue, or nil.
func (c *conn) failure(op string, w *waiter) error {
	switch {
	case c.closed:
		return socketError(op, net.ErrClosed)
	case w.expired():
		return socketError(op, os.ErrDeadlineExceeded)
	case !pending(c.resetAt):
		return socketError(op, syscall.ECONNRESET)
	}
	return nil
}

// nextArrival returns the time at which the first packet of the inbox can be read.
func (c *conn) nextArrival() time.Time {
	if len(c.inbox) == 0 || c.dropped {
		return never
	}
	return later(c.inbox[0].arrives, c.peer.owner.computer.cutUntil[c.owner.computer])
}

func (c *conn) Read(b []byte) (int, error) {
	c.owner.w.mu.Lock()
	defer c.owner.w.mu.Unlock()
	for {
		c.owner.awaitResume()
		if err := c.failure("read", &c.reading); err != nil {
			return 0, err
		}
		next := c.nextArrival()
		if !pending(next) {
			n, err := c.receive(b)
			c.owner.delayIO("receive")
			return n, err
		}
		c.reading.wait(earlier(next, c.resetAt))
	}
}

// receive takes the packets that have arrived, of which there is at least one.
func (c *conn) receive(b []byte) (n int, err error) {
	if c.inbox[0].data == nil {
		return 0, io.EOF
	}
	for n < len(b) && !pending(c.nextArrival()) && c.inbox[0].data != nil {
		first := &c.inbox[0]
		copied := copy(b[n:], first.data)
		n, first.data = n+copied, first.data[copied:]
		if len(first.data) == 0 {
			c.inbox[0], c.inbox = packet{}, c.inbox[1:]
		}
	}
	c.unread -= n
	c.peer.writing.wake()
	return n, nil
}

func (c *conn) Write(b []byte) (n int, err error) {
	c.owner.w.mu.Lock()
	defer c.owner.w.mu.Unlock()
	c.owner.delayIO("send")
	c.owner.countEffect()
	for {
		c.owner.awaitResume()
		if err := c.failure("write", &c.writing); err != nil {
			return n, err
		}
		n += c.send(b[n:])
		if n == len(b) {
			return n, nil
		}
		c.writing.wait(c.resetAt)
	}
}

// TryWrite writes as many bytes as fit without blocking, as a node does with the descriptor of a real socket.
func (c *conn) TryWrite(b []byte) int {
	c.owner.w.mu.Lock()
	defer c.owner.w.mu.Unlock()
	c.owner.countEffect()
	if c.owner.computer.has(Paused) || c.failure("write", &c.writing) != nil {
		return 0
	}
	return c.send(b)
}

// link returns the current latency and bandwidth of the connection.
func (c *conn) link() (latency time.Duration, bandwidth int) {
	w, from, to := c.owner.w, c.owner.computer, c.peer.owner.computer
	latency, bandwidth = from.drawLatency(to), w.hardware.Bandwidth
	if from.has(Delayed) || to.has(Delayed) {
		latency *= delayFactor
	}
	if from.has(Throttled) || to.has(Throttled) {
		bandwidth = throttledBandwidth
	}
	return latency, bandwidth
}

// send sends the part of b that fits into the window, and returns its length.
func (c *conn) send(b []byte) int {
	c.owner.work.Sends++
	latency, bandwidth := c.link()
	c.noteUse(latency)
	if c.peer.closed && !c.dropped { // its computer responds with a reset, once it has power and can be reached
		from, to := c.owner.computer, c.peer.owner.computer
		reachable := later(to.until[off], later(from.cutUntil[to], to.cutUntil[from]))
		c.resetBy(later(time.Now(), reachable).Add(2 * latency))
	}
	b = bytes.Clone(b[:min(len(b), c.owner.w.hardware.Window-c.peer.unread)])
	c.peer.unread += len(b)
	c.sendsUntil = later(c.sendsUntil, c.owner.computer.departure(c.peer.owner.computer, b))
	size := max(1, len(b))
	if bandwidth > 0 {
		size = packetBytes
	}
	for data := range slices.Chunk(b, size) {
		if bandwidth > 0 {
			c.sendsUntil = c.sendsUntil.Add(time.Duration(len(data)) * time.Second / time.Duration(bandwidth))
		}
		c.peer.enqueue(packet{c.sendsUntil.Add(latency), data})
	}
	return len(b)
}

func (c *conn) enqueue(p packet) {
	c.inbox = append(c.inbox, p)
	c.reading.wakeBy(p.arrives)
}

// resetBy makes the connection fail at a time, unless it fails earlier.
func (c *conn) resetBy(t time.Time) {
	c.resetAt = earlier(c.resetAt, t)
	c.reading.wakeBy(t)
	c.writing.wakeBy(t)
}

func (c *conn) Close() error {
	c.owner.w.mu.Lock()
	defer c.owner.w.mu.Unlock()
	c.close()
	return nil
}

func (c *conn) close() {
	if !c.closed {
		latency, _ := c.link()
		c.peer.enqueue(packet{arrives: time.Now().Add(latency)})
		c.peer.writing.wake()
	}
	c.closed = true
	c.reading.wake()
	c.writing.wake()
	c.owner.conns = slices.DeleteFunc(c.owner.conns, func(other *conn) bool { return other == c })
}

// vanish closes the connection without notifying the peer, as a power failure does.
func (c *conn) vanish() {
	c.closed = true
	c.peer.resetBy(time.Now().Add(keepAlive))
}
