package simhost

// This file simulates the name server of each computer, whose answers may be outdated.

import (
	"context"
	"net"
	"net/netip"
	"time"
)

// slowLookup is the time in which a resolver gives up on its first name server, and asks the second.
const slowLookup = 4 * time.Second

func (p *Process) lookup(ctx context.Context, name string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{ip}, nil
	}
	c := p.computer
	if c.Had(0, SlowNames) {
		select {
		case <-time.After(slowLookup):
		case <-ctx.Done():
			return nil, &net.DNSError{UnwrapErr: ctx.Err(), Err: "i/o timeout", Name: name, IsTimeout: true}
		}
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	ip, known := c.addressOf(name)
	switch {
	case c.has(FailingNames):
		return nil, &net.DNSError{Err: "server misbehaving", Name: name, IsTemporary: true}
	case !known || c.has(NoNames):
		return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return []netip.Addr{ip}, nil
}

// addressOf returns the answer of the computer's name server, if that works.
func (c *Computer) addressOf(name string) (ip netip.Addr, known bool) {
	if ip, known = c.staleNames[name]; !known || !c.has(StaleNames) {
		ip, known = c.w.names[name]
	}
	return ip, known
}

// AddressFor returns the address that c's name server has for another computer, whether or not that server works.
func (c *Computer) AddressFor(other *Computer) netip.Addr {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	ip, _ := c.addressOf(other.name)
	return ip
}
