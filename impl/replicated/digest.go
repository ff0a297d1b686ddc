package replicated

import (
	"sync/atomic"
	"time"
)

// Nodes compare the digests that they take when the log's timestamps enter a new period. A digest that meets a query of a
// [ConcurrentMachine] therefore cannot just wait for it. Instead, new queries pause shortly before a later period begins.

const (
	// The pause begins at least minDigestLead before that period. Each miss doubles the lead, up to maxDigestLead.
	minDigestLead, maxDigestLead = 32 * time.Millisecond, time.Minute
	// digestGrace is how long the pause then waits for the period's first command.
	digestGrace = 250 * time.Millisecond
	// digestSpacing is the least time between two pauses, as a multiple of their lead.
	digestSpacing = 16
)

// deferredDigest is a node's plan for a digest that queries have prevented.
type deferredDigest struct {
	// taken is not nil while a pause is planned, and receives after each digest.
	taken atomic.Pointer[chan struct{}]
	lead  time.Duration // belongs to the goroutine of that pause
}

func (m machine) StateDigest() (hash uint64, size int64) {
	if m.n.machine.OnDisk() && m.n.machine.Index() >= m.n.appliedTo { // it is ahead of the records that were applied
		return 0, -1
	}
	hash, size = m.n.machine.StateDigest()
	if taken := m.n.deferredDigest.taken.Load(); taken != nil && size >= 0 {
		select {
		case *taken <- struct{}{}:
		default:
		}
	}
	return hash, size
}

func (m machine) StateDigestVersion() uint8 { return m.n.machine.StateDigestVersion() }

// DeferDigest reports whether only queries have prevented the last digest. It then plans a pause, unless period is 0.
func (m machine) DeferDigest(period time.Duration) bool {
	if !m.n.machine.DigestMetQueries() {
		return false
	}
	taken := make(chan struct{})
	if period > 0 && m.n.deferredDigest.taken.CompareAndSwap(nil, &taken) {
		go m.n.pauseForDigest(period, taken)
	}
	return true
}

func (n *Node) pauseForDigest(period time.Duration, taken <-chan struct{}) {
	d := &n.deferredDigest
	defer d.taken.Store(nil)
	d.lead = max(d.lead, minDigestLead)
	// Periods are powers of two, so nodes with different leads still share some of these moments.
	every := 2 * period
	for every < digestSpacing*d.lead {
		every *= 2
	}
	earliest := time.Now().Add(d.lead)
	due := earliest.Add(every - time.Duration(earliest.UnixNano())%every)
	waitUntil := func(t time.Time, or <-chan struct{}) {
		select {
		case <-time.After(time.Until(t)):
		case <-or:
		case <-n.node.Done():
		}
	}
	waitUntil(due.Add(-d.lead), nil)
	idle, resume := n.machine.PauseQueries()
	defer resume()
	waitUntil(due, idle)
	if !n.machine.QueriesAreIdle() {
		d.lead = min(2*d.lead, maxDigestLead)
		return
	}
	if time.Until(due) > d.lead*3/4 { // the queries have become shorter
		d.lead /= 2
	}
	waitUntil(due, nil)
	waitUntil(due.Add(digestGrace), taken)
}
