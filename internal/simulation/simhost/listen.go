package simhost

// This file simulates listening, dialing and accepting. As in a kernel, a connection is complete once it is in a listener's
// backlog, even if that process is paused or never accepts it.

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strconv"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/node/host"
)

const (
	// synRetry is the interval at which an unanswered attempt to connect is repeated.
	synRetry = time.Second
	// firstEphemeral is the lowest port that a computer chooses by itself.
	firstEphemeral = 1 << 15
)

// listener is a bound port, with the connections that are not accepted yet. The world's lock guards it.
type listener struct {
	owner     *Process
	addr      netip.AddrPort
	accepting waiter
	backlog   []*conn
	closed    bool
}

func splitAddr(addr string) (name string, port uint16, err error) {
	name, digits, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, err
	}
	number, err := strconv.ParseUint(digits, 10, 16)
	return name, uint16(number), err
}

// ephemeralPort returns the next of the ports from firstEphemeral on, in a cycle.
func (c *Computer) ephemeralPort() uint16 {
	c.lastPort++
	return firstEphemeral | c.lastPort
}

// listen binds a port of the computer's only address, whichever host addr names.
func (p *Process) listen(addr string) (host.Listener, error) {
	_, port, err := splitAddr(addr)
	if err != nil {
		return nil, err
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	c := p.computer
	if port == 0 {
		port = c.ephemeralPort()
	}
	if p.dead || c.listeners[port] != nil {
		return nil, socketError("listen", syscall.EADDRINUSE)
	}
	if err := p.needDescriptor(); err != nil {
		return nil, socketError("listen", err)
	}
	l := &listener{owner: p, addr: netip.AddrPortFrom(c.ip, port), accepting: newWaiter(p.w)}
	c.listeners[port] = l
	return l, nil
}

// canListen returns an error if the port of addr is in use, and binds nothing.
func (p *Process) canListen(addr string) error {
	_, port, err := splitAddr(addr)
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if err == nil && p.computer.listeners[port] != nil {
		return socketError("listen", syscall.EADDRINUSE)
	}
	return err
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

func (l *listener) SetDeadline(t time.Time) error { return l.accepting.setDeadline(t) }

func (l *listener) Accept() (net.Conn, error) {
	l.owner.w.mu.Lock()
	defer l.owner.w.mu.Unlock()
	for {
		l.owner.awaitResume()
		switch {
		case l.closed:
			return nil, socketError("accept", net.ErrClosed)
		case l.accepting.expired():
			return nil, socketError("accept", os.ErrDeadlineExceeded)
		case len(l.backlog) > 0:
			if err := l.owner.needDescriptor(); err != nil {
				return nil, socketError("accept", err)
			}
			c := l.backlog[0]
			c.accepted, l.backlog = true, l.backlog[1:]
			return c, nil
		}
		l.accepting.wait(never)
	}
}

func (l *listener) Close() error {
	l.owner.w.mu.Lock()
	defer l.owner.w.mu.Unlock()
	if bound := l.owner.computer.listeners; bound[l.addr.Port()] == l {
		delete(bound, l.addr.Port())
	}
	for _, c := range l.backlog {
		c.close()
	}
	l.closed = true
	l.accepting.wake()
	return nil
}

// dial resolves a name, and tries to connect until it gets an answer or ctx ends. The first answer takes a round trip, even
// that of a failed lookup. A silent address is tried again after each synRetry, without another lookup.
func (p *Process) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	name, port, err := splitAddr(addr)
	if err != nil {
		return nil, err
	}
	ips, lookupErr := p.lookup(ctx, name)
	p.w.mu.Lock()
	p.work.Dials++
	var to *Computer
	if lookupErr == nil {
		to = p.w.computers[ips[0]]
	}
	roundTrip := 2 * p.computer.drawLatency(to)
	p.w.mu.Unlock()
	for wait := roundTrip; ; wait = synRetry {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return nil, socketError("dial", ctx.Err())
		}
		if lookupErr != nil {
			return nil, socketError("dial", lookupErr)
		}
		if conn, err := p.connect(netip.AddrPortFrom(ips[0], port)); conn != nil || err != nil {
			return conn, err
		}
	}
}

// connect makes one attempt at a connection. It returns nil and no error if the address is silent.
func (p *Process) connect(addr netip.AddrPort) (net.Conn, error) {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	p.awaitResume()
	if p.dead {
		return nil, errKilled
	}
	if err := p.needDescriptor(); err != nil {
		return nil, socketError("dial", err)
	}
	from, to := p.computer, p.w.computers[addr.Addr()]
	if addr.Addr().IsLoopback() {
		to = from
	}
	if to == nil || to.has(off) { // no computer is there to refuse
		return nil, nil
	}
	if pending(from.cutUntil[to]) || pending(to.cutUntil[from]) { // the handshake needs both directions
		return nil, nil
	}
	l := to.listeners[addr.Port()]
	switch filter := from.routes[to].filter; {
	case filter == Drop:
		return nil, nil
	case filter == NoRoute:
		return nil, socketError("dial", syscall.EHOSTUNREACH)
	case filter == Refuse || l == nil && !to.network.Proxy:
		return nil, socketError("dial", syscall.ECONNREFUSED)
	case l == nil: // The proxy accepts, finds no process behind it, and closes the connection.
		client, proxy := p.pair(&Process{w: p.w, computer: to}, addr)
		proxy.close()
		return client, nil
	}
	client, server := p.pair(l.owner, addr)
	l.backlog = append(l.backlog, server)
	l.accepting.wake()
	return client, nil
}

// pair returns the ends of a new connection to another process.
func (p *Process) pair(to *Process, addr netip.AddrPort) (client, server *conn) {
	from := p.computer
	source := from.ip
	if addr.Addr().IsLoopback() {
		source = addr.Addr()
	}
	client, server = p.newConn(netip.AddrPortFrom(source, from.ephemeralPort())), to.newConn(addr)
	client.peer, server.peer, client.dialed = server, client, true
	client.usedAt, client.sendsUntil = time.Now(), time.Now()
	// The first data wait for any further handshakes, each of which crosses the link twice.
	for range 2 * from.network.HandshakeTrips {
		client.sendsUntil = client.sendsUntil.Add(from.drawLatency(to.computer))
	}
	return client, server
}

func socketError(op string, err error) error { return &net.OpError{Op: op, Net: "tcp", Err: err} }
