package node

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/dial"
)

// destination is what a connection was verified for. One address can lead to different nodes over time.
type destination struct {
	id   core.ReplicaID
	addr string
}

type pooledConn struct {
	*dial.Conn
	to    destination
	close func()
	// returned is the value of [connPool].returned after its last call.
	returned int64
}

// connPool holds the idle connections of CallLeader, in the order of their last use.
type connPool struct {
	mu   sync.Mutex
	idle []*pooledConn // guarded by mu
	// expiry is set while there are more than keptIdleConns. Guarded by mu.
	expiry *time.Timer
	// returned counts the calls that have succeeded.
	returned atomic.Int64
}

const (
	maxIdleConns = 32
	// keptIdleConns never expire, so that occasional calls need no handshake.
	keptIdleConns = 4
	// The others are closed if they go unused for idleTimeouts fetch timeouts, or up to twice as long.
	idleTimeouts = 5
)

// take returns an idle connection to a destination, or nil. It closes any connections to others that it encounters.
func (p *connPool) take(to destination) *pooledConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 {
		c := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]
		if c.to == to {
			return c
		}
		c.close()
	}
	return nil
}

func (p *connPool) put(c *pooledConn, idleTime time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == maxIdleConns {
		c.close()
		return
	}
	c.returned = p.returned.Add(1)
	p.idle = append(p.idle, c)
	p.scheduleExpiry(idleTime)
}

// scheduleExpiry closes the spare connections that are not used within a time from now. The caller holds the lock.
func (p *connPool) scheduleExpiry(idleTime time.Duration) {
	if p.expiry != nil || len(p.idle) <= keptIdleConns {
		return
	}
	returned := p.returned.Load()
	p.expiry = time.AfterFunc(idleTime, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.closeOldest(returned, keptIdleConns)
		p.expiry = nil
		p.scheduleExpiry(idleTime)
	})
}

// close closes all idle connections. It also stops the timer, which would keep the node in memory.
func (p *connPool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeOldest(p.returned.Load(), 0)
	if p.expiry != nil {
		p.expiry.Stop()
	}
}

// closeUnusedSince closes the connections that have not served a call since a failed one began. A firewall or a restart may have
// broken them too, and each would then cost another timeout.
func (p *connPool) closeUnusedSince(returned int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closeOldest(returned, 0)
}

// closeOldest closes the connections whose last call is no later than returned, but keeps some. The caller holds the lock.
func (p *connPool) closeOldest(returned int64, keep int) {
	for len(p.idle) > keep && p.idle[0].returned <= returned {
		p.idle[0].close()
		p.idle = p.idle[1:]
	}
}
