package workload

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Node is a replica of any library.
type Node interface {
	// Write returns when the value is committed, and applied here.
	Write(ctx context.Context, value []byte) error
	// Leads reports whether this node is the leader of the complete quorum.
	Leads() bool
}

// Reader is a node with linearizable reads.
type Reader interface {
	// Read returns the number of applied writes.
	Read(ctx context.Context) (uint64, error)
}

// Scanner is a node with local reads.
type Scanner interface {
	// Scan reads this node's machine for [ScanTime].
	Scan() error
}

// Submitter is a node whose writes need not block.
type Submitter interface {
	// Submit starts a write, and returns a function that waits for it.
	Submit(ctx context.Context, value []byte) (wait func() error)
}

// lateAfter is the latency at which a typical caller would have given up.
const lateAfter = time.Second

// Load describes the calls of a run.
type Load struct {
	Clients, Size int
	Read          bool // the node must then be a [Reader]
	Scan          bool // the node must then be a [Scanner]
	// Pending, if not 0, is the number of writes that each client keeps in flight. The node must then be a [Submitter].
	Pending int
	// Burst, if not 0, makes each call submit that many writes and wait for all. The node must then be a [Submitter].
	Burst int
	// Think is the mean time from the end of a client's call to its next one. It counts for the rate, but not for latency.
	Think time.Duration
	// Beside, if not nil, runs at the same time and is not measured.
	Beside *Load
	// Pause is the mean time between the calls of one client. They arrive at random times, whether or not earlier
	// ones have finished, and latency counts from the intended arrival. If it is 0, each call follows the previous one.
	Pause time.Duration
	Seed  uint64 // of the arrival times
}

// Result describes the calls of a run.
type Result struct {
	Commits  int     // all calls, including those of the warm-up
	Rate     float64 // calls a second
	P50, P99 float64 // in microseconds
	Late     float64 // the share of calls that took more than a second
}

// For measures the load for the given time, after warming up for a third of it.
func (l Load) For(n Node, lasts time.Duration) (Result, error) {
	from := time.Now().Add(lasts / 3)
	until := from.Add(lasts)
	r := run{Load: l, node: n, from: from, deadline: until.Add(time.Minute), more: until.After}
	return r.measure()
}

// While makes a call each time that more returns true. It does not call more concurrently, or after the first false.
func (l Load) While(n Node, more func() bool) (Result, error) {
	var mu sync.Mutex
	goesOn := true
	r := run{Load: l, node: n, from: time.Now(), deadline: time.Now().Add(time.Hour)}
	r.more = func(time.Time) bool {
		mu.Lock()
		defer mu.Unlock()
		goesOn = goesOn && more()
		return goesOn
	}
	return r.measure()
}

// run is a load in progress.
type run struct {
	Load
	node     Node
	from     time.Time // the end of the warm-up
	deadline time.Time // of every call
	// more reports whether another call follows the one that ended, or arrived, at the given time.
	more func(last time.Time) bool

	mu        sync.Mutex // guards the following fields
	latencies []time.Duration
	thought   time.Duration // between the measured calls
	calls     int
	callers   int // those with a measured call
	err       error
}

func (r *run) measure() (Result, error) {
	stopBeside := r.startBeside()
	lasted := r.drive()
	if err := cmp.Or(stopBeside(), r.err); err != nil {
		return Result{}, err
	}
	slices.Sort(r.latencies)
	n := len(r.latencies)
	at := func(percent int) float64 { return float64(r.latencies[n*percent/100].Nanoseconds()) / 1e3 }
	inTime, _ := slices.BinarySearch(r.latencies, lateAfter)
	return Result{Commits: r.calls, Rate: float64(n) / lasted.Seconds(), P50: at(50), P99: at(99), Late: float64(n-inTime) / float64(n)}, nil
}

// startBeside starts the other load, if there is one.
func (r *run) startBeside() (stop func() error) {
	if r.Beside == nil {
		return func() error { return nil }
	}
	var stopped atomic.Bool
	other := run{Load: *r.Beside, node: r.node, deadline: r.deadline, more: func(time.Time) bool { return !stopped.Load() }}
	other.Seed = ^r.Seed
	ended := make(chan time.Duration)
	go func() { ended <- other.drive() }()
	return func() error {
		stopped.Store(true)
		<-ended
		return other.err
	}
}

// drive makes the calls, and returns the time by which their number must be divided.
func (r *run) drive() time.Duration {
	if r.Pause > 0 {
		return r.openLoop()
	}
	return r.closedLoop()
}

func (r *run) call(ctx context.Context, value []byte) error {
	switch {
	case r.Read:
		_, err := r.node.(Reader).Read(ctx)
		return err
	case r.Scan:
		return r.node.(Scanner).Scan()
	case r.Burst > 0:
		return r.burst(ctx, value)
	}
	return r.node.Write(ctx, value)
}

func (r *run) burst(ctx context.Context, value []byte) (err error) {
	waits := make([]func() error, r.Burst)
	for i := range waits {
		waits[i] = r.node.(Submitter).Submit(ctx, value)
	}
	for _, wait := range waits {
		err = cmp.Or(err, wait())
	}
	return err
}

func (r *run) record(calls int, err error, latencies ...time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.calls += calls
	r.err = cmp.Or(r.err, err)
	if len(latencies) > 0 {
		r.latencies = append(r.latencies, latencies...)
		r.callers++
	}
}

// closedLoop runs clients that call back to back, and returns the mean time that one spent in measured calls. Counting
// the calls of a fixed period instead would round the rate to whole batches.
func (r *run) closedLoop() time.Duration {
	var clients sync.WaitGroup
	for range r.Clients {
		if r.Pending > 0 {
			clients.Go(r.submitter)
		} else {
			clients.Go(r.client)
		}
	}
	clients.Wait()
	sum := r.thought
	for _, took := range r.latencies {
		sum += took
	}
	return sum / time.Duration(max(r.callers, 1)*max(r.Pending, 1))
}

func (r *run) client() {
	ctx, cancel := context.WithDeadline(context.Background(), r.deadline)
	defer cancel()
	var latencies []time.Duration
	var ended time.Time
	var thought time.Duration
	var err error
	value, calls := make([]byte, r.Size), 0
	for previous := time.Now(); err == nil && r.more(ended); previous = ended {
		began := previous
		if r.Think > 0 {
			time.Sleep(r.Think/2 + rand.N(r.Think))
			began = time.Now()
		}
		err = r.call(ctx, value)
		calls++
		ended = time.Now()
		if !ended.Before(r.from) {
			latencies, thought = append(latencies, ended.Sub(began)), thought+began.Sub(previous)
		}
	}
	r.record(calls, err, latencies...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.thought += thought
}

// submitter is a client that starts a write whenever the oldest of its pending ones has ended.
func (r *run) submitter() {
	ctx, cancel := context.WithDeadline(context.Background(), r.deadline)
	defer cancel()
	type write struct {
		began time.Time
		wait  func() error
	}
	pending := make(chan write, r.Pending)
	var latencies []time.Duration
	var err error
	value, calls := make([]byte, r.Size), 0
	for now := time.Now(); ; {
		for err == nil && len(pending) < r.Pending && r.more(now) {
			pending <- write{now, r.node.(Submitter).Submit(ctx, value)}
			calls++
		}
		if len(pending) == 0 {
			break
		}
		oldest := <-pending
		err = cmp.Or(err, oldest.wait())
		now = time.Now()
		if !now.Before(r.from) {
			latencies = append(latencies, now.Sub(oldest.began))
		}
	}
	r.record(calls, err, latencies...)
}

// openLoop makes calls at random times, and returns the period in which the measured ones arrived.
func (r *run) openLoop() time.Duration {
	ctx, cancel := context.WithDeadline(context.Background(), r.deadline)
	defer cancel()
	sleep, release := newTimer()
	defer release()
	var calls sync.WaitGroup
	defer calls.Wait()
	random, value := rand.New(rand.NewPCG(r.Seed, 0)), make([]byte, r.Size)
	var last time.Time
	for r.more(last) {
		gap := time.Duration(random.ExpFloat64() * float64(r.Pause) / float64(r.Clients))
		due := cmp.Or(last, time.Now()).Add(gap)
		sleep(time.Until(due))
		calls.Go(func() {
			if err := r.call(ctx, value); due.Before(r.from) {
				r.record(1, err)
			} else {
				r.record(1, err, time.Since(due))
			}
		})
		last = due
	}
	return last.Sub(r.from)
}
