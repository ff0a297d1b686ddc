package host

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
)

const (
	// lookupPatience is how long a lookup may take before the remembered addresses are tried. A failover opens three
	// connections in a row.
	lookupPatience = 20 * time.Millisecond
	// fallbackDelay is how long an address may be silent before the next one is tried too, as in [net.Dialer].
	fallbackDelay = 300 * time.Millisecond
)

// Connect is Dial for a process that must outlast its name server. It always looks the name up, but uses the remembered
// addresses if that fails or is slow. While those are silent, it repeats the lookup, and tries a new address at once.
//
// A remembered address may belong to another computer by now, so the caller must check who responds.
func (h *Host) Connect(ctx context.Context, network, addr string) (net.Conn, error) {
	name, port, ok := splitName(addr)
	if !ok {
		return h.Dial(ctx, network, addr)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // ends the attempts that have lost
	c := connector{
		host: h, network: network, name: name, port: port, entry: h.Names.entry(name),
		tried: map[netip.Addr]error{}, results: make(chan attempt),
	}
	if err := c.awaitAddresses(ctx); err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return c.connect(ctx)
}

// connector is the state of one call of [Host.Connect].
type connector struct {
	host                *Host
	network, name, port string
	entry               *nameEntry
	tried               map[netip.Addr]error // nil while the attempt runs
	results             chan attempt
}

// attempt is the result of dialing one address.
type attempt struct {
	ip   netip.Addr
	conn net.Conn
	err  error
}

// awaitAddresses waits for a lookup, but only briefly if the name has resolved before.
func (c *connector) awaitAddresses(ctx context.Context) error {
	known := c.entry.refresh(c.host, c.name)
	var tooSlow <-chan time.Time
	if len(known.addrs) > 0 {
		tooSlow = time.After(lookupPatience - time.Since(known.began))
	}
	select {
	case <-known.changed:
	case <-tooSlow:
	case <-ctx.Done():
	}
	known = c.entry.current()
	switch {
	case len(known.addrs) > 0:
		return nil
	case known.err != nil:
		return known.err
	}
	return &net.DNSError{UnwrapErr: ctx.Err(), Err: "i/o timeout", Name: c.name, IsTimeout: true}
}

// connect returns the first connection that opens, or an error once all current addresses have failed. Each attempt
// ends with the context, so this does too.
func (c *connector) connect(ctx context.Context) (net.Conn, error) {
	returned := make(chan struct{})
	defer close(returned)
	for {
		known := c.entry.current()
		if !slices.ContainsFunc(known.addrs, c.maySucceed) {
			return nil, c.failure(known)
		}
		if i := slices.IndexFunc(known.addrs, c.isUntried); i >= 0 {
			c.tried[known.addrs[i]] = nil
			go c.dial(ctx, known.addrs[i], returned)
		}
		select {
		case result := <-c.results:
			if result.err == nil {
				return result.conn, nil
			}
			c.tried[result.ip] = result.err
		case <-known.changed:
		case <-time.After(fallbackDelay):
			c.entry.refresh(c.host, c.name)
		}
	}
}

func (c *connector) maySucceed(ip netip.Addr) bool { return c.tried[ip] == nil }

func (c *connector) isUntried(ip netip.Addr) bool {
	_, isTried := c.tried[ip]
	return !isTried
}

func (c *connector) dial(ctx context.Context, ip netip.Addr, returned <-chan struct{}) {
	conn, err := c.host.Dial(ctx, c.network, net.JoinHostPort(ip.Unmap().String(), c.port))
	select {
	case c.results <- attempt{ip, conn, err}:
	case <-returned:
		if err == nil {
			conn.Close()
		}
	}
}

// failure returns the error of the first address. If the lookup has failed too, that may be the cause, so it wraps both.
func (c *connector) failure(known resolution) error {
	err := c.tried[known.addrs[0]]
	if known.err != nil {
		return fmt.Errorf("%w; at its last known address: %w", known.err, err)
	}
	return err
}
