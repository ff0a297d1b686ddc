// Package proxy forwards TCP connections for tests and benchmarks, and lets them observe, delay and lose traffic.
//
// A [Link] chooses a [Pipe] for each direction of a connection. [Frames] decides on each of Kafka's messages, and
// [Delay] adds latency.
package proxy

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// Pipe forwards one direction of a connection. The connection ends when it returns, which it must do once from
// fails. A nil Pipe copies all bytes.
type Pipe func(to io.Writer, from io.Reader)

// Link returns the pipes of a new connection, which may share state. A nil Link copies all bytes.
type Link func() (requests, responses Pipe)

// Pipes returns a Link that uses the same pipes for every connection.
func Pipes(requests, responses Pipe) Link {
	return func() (Pipe, Pipe) { return requests, responses }
}

// Proxy forwards connections to a target. If the target refuses one, the proxy closes it.
type Proxy struct {
	Addr string // the address on which it listens

	listener net.Listener
	link     Link
	target   atomic.Value // a string
	ctx      context.Context
	cancel   context.CancelFunc
	wg       sync.WaitGroup
}

// Start starts a proxy on a free loopback port.
func Start(target string, link Link) (*Proxy, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := newProxy(l, target, link)
	p.wg.Go(p.accept)
	return p, nil
}

// StartTest is like [Start], but fails the test on an error, and closes the proxy when the test ends.
func StartTest(t testing.TB, target string, link Link) *Proxy {
	t.Helper()
	p, err := Start(target, link)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

// Serve forwards the connections of l, and returns when l is closed. Open connections then continue.
func Serve(l net.Listener, target string, link Link) { newProxy(l, target, link).accept() }

func newProxy(l net.Listener, target string, link Link) *Proxy {
	p := &Proxy{Addr: l.Addr().String(), listener: l, link: link}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.SetTarget(target)
	return p
}

// SetTarget changes the target of new connections.
func (p *Proxy) SetTarget(addr string) { p.target.Store(addr) }

// Close closes the listener and all connections, and waits for the pipes to return.
func (p *Proxy) Close() {
	p.listener.Close()
	p.cancel()
	p.wg.Wait()
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		p.wg.Go(func() { p.forward(client) })
	}
}

func (p *Proxy) forward(client net.Conn) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(p.ctx, "tcp", p.target.Load().(string))
	if err != nil {
		return
	}
	defer context.AfterFunc(p.ctx, func() {
		client.Close()
		server.Close()
	})()
	var requests, responses Pipe
	if p.link != nil {
		requests, responses = p.link()
	}
	var wg sync.WaitGroup
	wg.Go(func() { requests.run(server, client) })
	responses.run(client, server)
	wg.Wait()
}

// run runs the pipe and closes its destination, which ends the opposite pipe.
func (pipe Pipe) run(to, from net.Conn) {
	defer to.Close()
	if pipe == nil {
		_, _ = io.Copy(to, from) // any error ends the connection
		return
	}
	pipe(to, from)
}
