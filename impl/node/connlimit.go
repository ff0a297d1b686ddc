package node

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/impl/core"
)

// connLimiter limits accepted connections. A peer is unknown until its first request, so beyond the
// limit there are trial slots: a connection in one stays only if it turns out to be a voter's. No number
// of clients can therefore keep voters from connecting.
//
//	ordinary ── limit ──┐
//	on trial ── kept  ──┼─► voter: at most perVoter for each
type connLimiter struct {
	limit, kept int
	voters      map[core.ReplicaID][]*inConn // of the others of the voter set; guarded by mu
	mu          sync.Mutex
	ordinary    int       // guarded by mu
	trial       []*inConn // oldest first; guarded by mu
}

// slot is where a connection is counted.
type slot uint8

const (
	noSlot slot = iota
	ordinarySlot
	trialSlot
	voterSlot
)

const (
	// perVoter is more than one, since it takes a while until a connection that has been
	// lost is found to be.
	perVoter = 4
	// trialSlots is the number of slots for connections on trial, besides two for each voter.
	trialSlots = 16
)

func newConnLimiter(self core.ReplicaID, voters []Voter, limit int) *connLimiter {
	p := &connLimiter{limit: limit, kept: trialSlots + 2*len(voters), voters: map[core.ReplicaID][]*inConn{}}
	for _, v := range voters {
		if v.ID != self {
			p.voters[v.ID] = nil
		}
	}
	return p
}

// setVoters updates the voters. Connections of former voters become ordinary ones.
func (p *connLimiter) setVoters(self core.ReplicaID, ids []core.ReplicaID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.voters
	p.kept, p.voters = trialSlots+2*len(ids), map[core.ReplicaID][]*inConn{}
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

// take gives a new connection a place, for which another may have to go.
func (p *connLimiter) take(c *inConn) (evicted *inConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ordinary < p.limit {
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
func (p *connLimiter) onTrial(c *inConn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return c.slot == trialSlot
}

// proven records that a connection is of a replica. If it is a voter it no longer counts
// as one of the others; the oldest of too many of it has to go.
func (p *connLimiter) proven(c *inConn, id core.ReplicaID) (evicted *inConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all, ok := p.voters[id]
	if !ok || c.slot == voterSlot || c.slot == noSlot {
		return nil
	}
	p.remove(c)
	if len(all) == perVoter {
		evicted = all[0]
		evicted.slot = noSlot
		all = slices.Delete(all, 0, 1)
	}
	c.slot, c.voter = voterSlot, id
	p.voters[id] = append(all, c)
	return evicted
}

// leave gives the place back.
func (p *connLimiter) leave(c *inConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.remove(c)
	c.slot = noSlot
}

func (p *connLimiter) remove(c *inConn) {
	same := func(other *inConn) bool { return other == c }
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
func (p *connLimiter) isVoter(c *inConn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return c.slot == voterSlot
}

// count is how many connections there are, and how many of them are of voters.
func (p *connLimiter) count() (all, voters int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, conns := range p.voters {
		voters += len(conns)
	}
	return p.ordinary + len(p.trial) + voters, voters
}
