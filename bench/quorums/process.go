package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// nodeCommand is the argument that makes this program run as a node.
const nodeCommand = "node"

type setup struct {
	Quorum string
	Config config
}

// request is a command for a process: "leads", "usage", "load", or "lead", which waits until it leads and has
// committed.
type request struct {
	Do            string
	Clients, Size int
	Lasts, Pause  time.Duration
	Seed          uint64 // seed for the arrival times
}

type answer struct {
	Error  string
	Leads  bool
	Usage  usage
	Result result
	At     time.Time
}

// usage is the resource use of a process.
type usage struct {
	CPU    time.Duration
	Allocs uint64
}

// result holds the writers' latencies in microseconds, and the resources that all nodes used per commit.
type result struct {
	Commits        int // includes commits outside the measured period
	Rate, P50, P99 float64
	CPU, Allocs    float64
}

// serveIfNode runs a node and exits if this process was started as a node. Otherwise it returns.
func serveIfNode() {
	if len(os.Args) == 3 && os.Args[1] == nodeCommand {
		if err := serve(os.Args[2]); err != nil {
			exit(err)
		}
		os.Exit(0)
	}
}

// serve is the main function of a node process.
func serve(text string) error {
	var s setup
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		return err
	}
	if err := os.MkdirAll(s.Config.Dir, 0o755); err != nil {
		return err
	}
	i := slices.IndexFunc(quorums, func(q struct {
		name  string
		start func(config) (node, error)
	}) bool {
		return q.name == s.Quorum
	})
	n, err := quorums[i].start(s.Config)
	if err != nil {
		return err
	}
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		a, err := responseTo(n, r)
		if err != nil {
			a.Error = err.Error()
		}
		if err := out.Encode(a); err != nil {
			return err
		}
	}
}

func responseTo(n node, r request) (a answer, err error) {
	switch r.Do {
	case "leads":
		a.Leads = n.leads()
	case "usage":
		a.Usage, err = used()
	case "load":
		if r.Pause > 0 {
			a.Result, err = arrivals(n, r)
		} else {
			a.Result, err = load(n, r)
		}
	case "lead":
		value := make([]byte, 100)
		for !n.leads() || n.propose(value) != nil {
			time.Sleep(500 * time.Microsecond)
		}
		a.At = time.Now()
	default:
		err = fmt.Errorf("unknown request %q", r.Do)
	}
	return a, err
}

func used() (usage, error) {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return usage{}, err
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return usage{time.Duration(r.Utime.Nano() + r.Stime.Nano()), m.Mallocs}, nil
}

// load runs writers that propose values back to back. It first warms up for a third of the duration.
func load(n node, r request) (result, error) {
	var counts, over atomic.Bool
	var counted atomic.Int64
	var mu sync.Mutex
	var all []time.Duration
	var failure error
	commits := 0
	var writers sync.WaitGroup
	for range r.Clients {
		writers.Go(func() {
			value := make([]byte, r.Size)
			var took []time.Duration
			done := 0
			var err error
			for !over.Load() && err == nil {
				count, began := counts.Load(), time.Now()
				if err = n.propose(value); err == nil {
					done++
					if count && !over.Load() {
						took = append(took, time.Since(began))
						counted.Add(1)
					}
				}
			}
			if err != nil {
				counted.Add(1) // the measurement is over
			}
			mu.Lock()
			defer mu.Unlock()
			all, commits, failure = append(all, took...), commits+done, errors.Join(failure, err)
		})
	}
	time.Sleep(r.Lasts / 3)
	counts.Store(true)
	began := time.Now()
	for time.Sleep(r.Lasts); counted.Load() == 0; {
		time.Sleep(time.Millisecond) // the machine is busy; keep waiting
	}
	over.Store(true)
	lasted := time.Since(began)
	writers.Wait()
	return summarize(all, commits, lasted, failure)
}

// arrivals proposes values at random times, after warming up for a third of the duration. The latency of a late
// write is measured from its scheduled time.
func arrivals(n node, r request) (result, error) {
	var mu sync.Mutex
	var all []time.Duration
	var failure error
	var writers sync.WaitGroup
	random, value := rand.New(rand.NewPCG(r.Seed, 0)), make([]byte, r.Size)
	due, commits := time.Now(), 0
	from := due.Add(r.Lasts / 3)
	for ; due.Before(from.Add(r.Lasts)); commits++ {
		due = due.Add(time.Duration(random.ExpFloat64() * float64(r.Pause) / float64(r.Clients)))
		time.Sleep(time.Until(due))
		due := due
		writers.Go(func() {
			err := n.propose(value)
			took := time.Since(due)
			mu.Lock()
			defer mu.Unlock()
			if failure = cmp.Or(failure, err); due.After(from) {
				all = append(all, took)
			}
		})
	}
	writers.Wait()
	return summarize(all, commits, r.Lasts, failure)
}

// summarize returns the rate and the percentiles of the counted latencies.
func summarize(all []time.Duration, commits int, lasted time.Duration, failure error) (result, error) {
	if failure != nil || len(all) == 0 {
		return result{}, errors.Join(failure, fmt.Errorf("%d commits in %v", len(all), lasted))
	}
	slices.Sort(all)
	at := func(percent int) float64 { return float64(all[len(all)*percent/100].Nanoseconds()) / 1e3 }
	return result{Commits: commits, Rate: float64(len(all)) / lasted.Seconds(), P50: at(50), P99: at(99)}, nil
}
