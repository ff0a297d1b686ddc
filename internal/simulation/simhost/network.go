package simhost

// This file describes what lies between a computer and its peers.

import "time"

// Network describes what lies between a computer's processes and their peers. With the zero value, that is only a cable.
type Network struct {
	// Proxy accepts every connection to the computer, and closes it if no process listens, as a sidecar does.
	Proxy bool
	// HandshakeTrips is the number of round trips before a connection that the computer has opened carries data.
	HandshakeTrips int
	// IdleLimit, if not 0, is the time after which a load balancer forgets such a connection if it is not used. The
	// next packet gets a reset.
	IdleLimit time.Duration
}

// SetNetwork changes the computer's network.
func (c *Computer) SetNetwork(n Network) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.network = n
}

// noteUse precedes each packet. The end that has dialed keeps the time of a connection's last use.
func (c *conn) noteUse(latency time.Duration) {
	client := c
	if !c.dialed {
		client = c.peer
	}
	limit := client.owner.computer.network.IdleLimit
	if limit > 0 && time.Since(client.usedAt) > limit {
		c.dropped, c.peer.dropped = true, true
		c.resetBy(time.Now().Add(2 * latency))
		c.peer.resetBy(time.Now().Add(keepAlive))
	}
	client.usedAt = time.Now()
}

// Reaches reports whether c has the right address for another computer's name, and no fault stops the packets to it.
// It does not ask whether the name server or either computer works.
func (c *Computer) Reaches(to *Computer) bool {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	ip, _ := c.addressOf(to.name)
	isHeldBack := pending(c.cutUntil[to]) || c.late.to == to && pending(c.late.arrives)
	return ip == to.ip && !isHeldBack && c.routes[to].filter == Accept
}
