package workload

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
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

// Load describes the calls of a run.
type Load struct {
	Clients, Size int
	Read          bool // the node must then be a [Reader]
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
	calls     int
	callers   int // those with a measured call
	err       error
}

func (r *run) measure() (Result, error) {
	drive := r.closedLoop
	if r.Pause > 0 {
		drive = r.openLoop
	}
	lasted := drive()
	if r.err != nil {
		return Result{}, r.err
	}
	slices.Sort(r.latencies)
	n := len(r.latencies)
	at := func(percent int) float64 { return float64(r.latencies[n*percent/100].Nanoseconds()) / 1e3 }
	return Result{Commits: r.calls, Rate: float64(n) / lasted.Seconds(), P50: at(50), P99: at(99)}, nil
}

func (r *run) call(ctx context.Context, value []byte) error {
	if r.Read {
		_, err := r.node.(Reader).Read(ctx)
		return err
	}
	return r.node.Write(ctx, value)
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
		clients.Go(r.client)
	}
	clients.Wait()
	var sum time.Duration
	for _, took := range r.latencies {
		sum += took
	}
	return sum / time.Duration(max(r.callers, 1))
}

func (r *run) client() {
	ctx, cancel := context.WithDeadline(context.Background(), r.deadline)
	defer cancel()
	var latencies []time.Duration
	var ended time.Time
	var err error
	value, calls := make([]byte, r.Size), 0
	for began := time.Now(); err == nil && r.more(ended); began = ended {
		err = r.call(ctx, value)
		calls++
		if ended = time.Now(); !ended.Before(r.from) {
			latencies = append(latencies, ended.Sub(began))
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
