package simhost

// This file has the filters and latencies of single links, which may differ in each direction.

import (
	"cmp"
	"time"
)

// Filter is a firewall's rule for the connections that one computer opens to another. Unlike [Computer.Cut], it leaves
// those alone that the other computer opens.
type Filter int

// These are the kinds of Filter.
const (
	// Accept lets the connections pass.
	Accept Filter = iota
	// Drop silently discards their packets.
	Drop
	// Refuse resets them, and fails new ones as if no process listened.
	Refuse
	// NoRoute resets them, and fails new ones with an error that says nothing about the peer's process.
	NoRoute
)

// route describes the way from one computer to another.
type route struct {
	filter  Filter
	latency time.Duration // 0: that of the world's hardware
}

// SetFilter applies a filter to the open and future connections of c to another computer. A connection that has been
// dropped stays dead under a later filter.
func (c *Computer) SetFilter(to *Computer, f Filter) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.routes[to] = route{f, c.routes[to].latency}
	if f == Accept {
		return
	}
	ends := time.Now()
	if f == Drop {
		ends = ends.Add(keepAlive)
	}
	for _, p := range c.processes {
		for _, conn := range p.conns {
			if conn.dialed && conn.peer.owner.computer == to {
				conn.dropped, conn.peer.dropped = true, true
				conn.resetBy(ends)
				conn.peer.resetBy(ends)
			}
		}
	}
}

// SetLatency sets the average delay of the packets from c to another computer.
func (c *Computer) SetLatency(to *Computer, d time.Duration) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.routes[to] = route{c.routes[to].filter, d}
}

// drawLatency returns the delay of one packet. to is nil for an address that no computer has.
func (c *Computer) drawLatency(to *Computer) time.Duration {
	return c.w.about(cmp.Or(c.routes[to].latency, c.w.hardware.Latency))
}
