package simhost

// This file delays chosen goroutines, so that a seed also explores their order.

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"runtime"
	"time"
)

// Delays lets a seed choose the order of goroutines. A site is a line that uses a lock or a channel, or a kind of I/O.
// The seed picks a few sites, and a length for each. A few long delays reach more orders than a short one everywhere, and a
// line that seldom runs is picked as often as a busy one.
//
// Locks, channels and reads of files are sites only if [Exact] is set.
type Delays struct {
	Seed uint64
	// One site in Share is picked.
	Share int
	// Lengths lists the longest delays that a site may get.
	Lengths []time.Duration
	// Weight returns how many chances the lines of a function get. It must return 0 for any that runs under the world's lock.
	Weight func(function string) int
	// Until is the time at which the delays end.
	Until time.Time
}

const (
	// After a delay, its site is left alone for restFactor times as long, and at least for leastRest. So a node still makes
	// progress, and a busy site costs few switches.
	restFactor = 8
	leastRest  = 10 * time.Millisecond
)

// site is the state of one place at which goroutines may be delayed.
type site struct {
	longest    time.Duration // 0 if it was not picked
	restsUntil time.Time
}

// scheduler holds the state of [Delays]. I/O uses it with the world's lock. The exact runtime uses it without, since there
// a goroutine runs until it blocks.
type scheduler struct {
	Delays
	random *rand.Rand
	lines  map[uintptr]*site
	io     map[string]*site
	count  int
	// recent caches lines, by the low bits of an address: every lock of a run looks up its site.
	recent [1 << 10]struct {
		pc uintptr
		at *site
	}
}

// Delay starts to delay goroutines. Call it before any process starts.
func (w *World) Delay(d Delays) {
	w.scheduler = &scheduler{Delays: d, random: rand.New(rand.NewPCG(d.Seed, 2)), lines: map[uintptr]*site{}, io: map[string]*site{}}
}

// Delayed returns the number of delays so far.
func (w *World) Delayed() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.scheduler == nil {
		return 0
	}
	return w.scheduler.count
}

// newSite decides by a site's name, which unlike its address is the same in every build.
func (s *scheduler) newSite(name string, weight int) *site {
	h := fnv.New64()
	h.Write([]byte(name))
	r := rand.New(rand.NewPCG(s.Seed, h.Sum64()))
	if r.IntN(s.Share) >= weight {
		return new(site)
	}
	return &site{longest: s.Lengths[r.IntN(len(s.Lengths))]}
}

// delayAt returns the delay of a goroutine that has reached a site, or 0.
func (s *scheduler) delayAt(at *site) time.Duration {
	if at.longest == 0 || pending(at.restsUntil) || !pending(s.Until) || s.random.IntN(2) == 0 {
		return 0
	}
	d := 1 + time.Duration(s.random.Int64N(int64(at.longest)))
	at.restsUntil = time.Now().Add(max(restFactor*d, leastRest))
	s.count++
	return d
}

// reached is called by the exact runtime, in the goroutines of a process.
func (p *Process) reached(pc uintptr) {
	s := p.w.scheduler
	if s == nil || p.dead {
		return
	}
	cached := &s.recent[pc%uintptr(len(s.recent))]
	if cached.pc != pc {
		cached.at, cached.pc = s.lineAt(pc), pc
	}
	if cached.at.longest > 0 {
		time.Sleep(s.delayAt(cached.at))
	}
}

func (s *scheduler) lineAt(pc uintptr) *site {
	at := s.lines[pc]
	if at == nil {
		frame, _ := runtime.CallersFrames([]uintptr{pc}).Next()
		at = s.newSite(fmt.Sprint(frame.Function, ":", frame.Line), s.Weight(frame.Function))
		s.lines[pc] = at
	}
	return at
}

// delayIO may release the world's lock for a while.
func (p *Process) delayIO(kind string) {
	s := p.w.scheduler
	if s == nil || p.dead || !p.delayed {
		return
	}
	if s.io[kind] == nil {
		s.io[kind] = s.newSite(kind, 2)
	}
	if d := s.delayAt(s.io[kind]); d > 0 {
		p.sleep(d)
	}
}

// Run calls f as a part of the process. Its goroutines and timers then belong to that, and have its computer's clock. Only
// a process that has called Run is subject to [Delays].
func (p *Process) Run(f func()) {
	p.w.mu.Lock()
	p.delayed = true
	p.w.mu.Unlock()
	defer swapOwner(swapOwner(p.owner))
	f()
}

// Outside calls f as a part of no process.
func Outside(f func()) {
	defer swapOwner(swapOwner(nil))
	f()
}
