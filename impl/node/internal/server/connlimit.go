package server

import (
	"container/list"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
)

// connLimiter limits accepted connections. A peer is unknown until its first request, so beyond the
// limit there are trial slots: a connection in one stays only if it turns out to be a voter's. No number
// of clients can therefore keep voters from connecting.
//
//	ordinary ── limit ──┐
//	on trial ── kept  ──┼─► voter: at most PerVoter for each
//
// Whatever its slot, a connection is fresh until it sends a valid request that it may send. Fresh connections have a
// lower limit, so that they cannot take the slots of a large cluster's brokers.
type connLimiter struct {
	limit    atomic.Int64
	kept     int
	voters   map[core.ReplicaID][]*Conn // connections of the other voters; guarded by mu
	mu       sync.Mutex
	ordinary int     // guarded by mu
	trial    []*Conn // oldest first; guarded by mu

	maxFresh int
	fresh    list.List // of *Conn, oldest first; guarded by mu
}

// slot is the limit against which a connection counts.
type slot uint8

const (
	noSlot slot = iota
	ordinarySlot
	trialSlot
	voterSlot
)

const (
	// PerVoter is the number of slots for each voter. It is more than one because a lost connection is detected
	// late.
	PerVoter = 4
	// TrialSlots is the base number of trial slots. Each voter adds two more.
	TrialSlots = 16
)

// setVoters updates the voters. Connections of former voters become ordinary ones.
func (p *connLimiter) setVoters(self core.ReplicaID, ids []core.ReplicaID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.voters
	p.kept, p.voters = TrialSlots+2*len(ids), map[core.ReplicaID][]*Conn{}
	for _, id := range ids {
		if id != self {
			p.voters[id] = before[id]
		}
		delete(before, id)
	}
	for _, conns := range before {
		for _, c := range conns {
			c.slot = ordinarySlot
			p.ordinary++
		}
	}
}

// take assigns a slot to a new connection, and returns the connection that it evicts, if any.
func (p *connLimiter) take(c *Conn) (evicted *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.fresh = p.fresh.PushBack(c)
	if int64(p.ordinary) < p.limit.Load() {
		p.ordinary++
		c.slot = ordinarySlot
		return nil
	}
	if len(p.trial) == p.kept {
		evicted = p.trial[0]
		evicted.slot = noSlot
		p.trial = slices.Delete(p.trial, 0, 1)
	}
	p.trial = append(p.trial, c)
	c.slot = trialSlot
	return evicted
}

// onTrial reports whether a connection must still prove to be a voter's.
func (p *connLimiter) onTrial(c *Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return c.slot == trialSlot
}

// proven moves a voter's connection to that voter's slots. If they are full, it evicts the oldest.
func (p *connLimiter) proven(c *Conn, id core.ReplicaID) (evicted *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, ok := p.voters[id]
	if !ok || c.slot == voterSlot || c.slot == noSlot {
		return nil
	}
	p.remove(c)
	if len(all) == PerVoter {
		evicted = all[0]
		evicted.slot = noSlot
		all = slices.Delete(all, 0, 1)
	}
	c.slot, c.voter = voterSlot, id
	p.voters[id] = append(all, c)
	return evicted
}

// leave frees a connection's slot.
func (p *connLimiter) leave(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drop(c)
}

// drop frees a connection's slot, and returns the connection. The caller holds mu.
func (p *connLimiter) drop(c *Conn) *Conn {
	p.remove(c)
	p.fresh.Remove(c.fresh)
	c.slot, c.fresh.Value = noSlot, nil
	return c
}

// establish records that a connection is no longer fresh.
func (p *connLimiter) establish(c *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.fresh.Remove(c.fresh)
	c.fresh.Value = nil
}

// excessFresh evicts the oldest fresh connection if there are too many.
func (p *connLimiter) excessFresh() (evicted *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.fresh.Len() <= p.maxFresh {
		return nil
	}
	return p.drop(p.fresh.Front().Value.(*Conn))
}

// lingering evicts a connection that is still fresh after the trial time, unless there are few such connections.
func (p *connLimiter) lingering(c *Conn) (evicted *Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.fresh.Value == nil || p.fresh.Len() <= p.maxFresh/8 {
		return nil
	}
	return p.drop(c)
}

func (p *connLimiter) remove(c *Conn) {
	same := func(other *Conn) bool { return other == c }
	switch c.slot {
	case ordinarySlot:
		p.ordinary--
	case trialSlot:
		p.trial = slices.DeleteFunc(p.trial, same)
	case voterSlot:
		p.voters[c.voter] = slices.DeleteFunc(p.voters[c.voter], same)
	}
}

// isVoter reports whether a connection is known to be a voter's.
func (p *connLimiter) isVoter(c *Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return c.slot == voterSlot
}

// count returns the number of all connections and of voters' connections.
func (p *connLimiter) count() (all, voters int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conns := range p.voters {
		voters += len(conns)
	}
	return p.ordinary + len(p.trial) + voters, voters
}
