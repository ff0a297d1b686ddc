package replicated

import (
	"cmp"
	"runtime"
	"slices"
	"sync"
	"time"
)

// This file decides only when a follower's calls to the leader start. A later start lets more requests share a call.
//
// While few calls are in flight, the next starts at once. Further ones are spaced evenly: if they all left together, later requests
// would wait until they return. For example, a call takes 120 ms. The first four start at once, and then one every 10 ms, so a
// request waits at most 10 ms for its call.
//
// Invariant: only the last waiting call is delayed, since only that one can take further requests. Any other waits only while
// maxCalls are in flight.

const (
	// eagerCalls may be in flight before calls are spaced. spacedCalls then start in the time that one call takes.
	eagerCalls, spacedCalls = 4, 12
	maxCalls                = eagerCalls + spacedCalls
	// maxCallTime bounds the samples of that time, which may include an election.
	maxCallTime = time.Second
	// A call with at least crowd requests that takes less than shortCall is limited by the CPU, not by distance or a disk.
	crowd     = 32
	shortCall = 10 * time.Millisecond
)

// pacer decides when a follower's calls to the leader start. Requests that arrive meanwhile share a call.
type pacer struct {
	mu      sync.Mutex
	waiting []chan struct{} // each is closed when its call may start; all calls but the last are full
	calls   int             // in flight, at most maxCalls
	timer   *time.Timer     // calls admit
	next    time.Time       // when the next spaced call may start
	took    time.Duration   // the average time of a call

	// While there are holds, no call that could still grow starts before heldUntil.
	holds     int
	heldUntil time.Time
}

// do makes a call when it is due.
func (p *pacer) do(call func()) {
	due := make(chan struct{})
	p.mu.Lock()
	p.waiting = append(p.waiting, due)
	p.admit()
	p.mu.Unlock()

	<-due
	runtime.Gosched() // callers that got their responses together may then share this call too
	began := time.Now()
	call()
	took := min(time.Since(began), maxCallTime)

	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls--
	p.took = (7*cmp.Or(p.took, took) + took) / 8 // a moving average of about eight calls
	p.admit()
}

// admit starts the calls that are due. The caller holds the lock.
func (p *pacer) admit() {
	for len(p.waiting) > 0 && p.calls < maxCalls {
		mayGrow := len(p.waiting) == 1 // a full call gains nothing by waiting
		if wait := p.delay(); mayGrow && wait > 0 {
			p.setTimer(wait)
			return
		}
		close(p.waiting[0])
		p.waiting = slices.Delete(p.waiting, 0, 1)
		p.calls++
		p.next = time.Now().Add(p.took / spacedCalls)
	}
}

// delay returns how long a call that is not full must wait.
func (p *pacer) delay() time.Duration {
	switch {
	case p.holds > 0 && time.Now().Before(p.heldUntil):
		return time.Until(p.heldUntil)
	case p.calls >= eagerCalls:
		return time.Until(p.next)
	}
	return 0
}

// hold delays the next call until the many writers of the current one have their results, if calls are short. They often write
// again at once, and would otherwise split into two groups that each need their own flushes. The delay ends with release, or
// after the time of two calls.
func (p *pacer) hold() (release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holds++
	if p.took < shortCall {
		p.heldUntil = time.Now().Add(2 * p.took)
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.holds--
		p.admit()
	}
}

func (p *pacer) setTimer(wait time.Duration) {
	if p.timer != nil {
		p.timer.Reset(wait)
		return
	}
	p.timer = time.AfterFunc(wait, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.admit()
	})
}
