package outages

// This file puts more callers on embedded nodes, and measures what becomes of their calls.

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/embedded"
)

// method is a method of a node that takes a command or a query.
type method = embedded.Method

const apply, submit, query, queryStale = embedded.Apply, embedded.Submit, embedded.Query, embedded.QueryStale

// place is a node, by its role at the start.
type place string

const (
	theLeader place = "leader"
	// theFollower is the one to which [favourite] gives a fault.
	theFollower place = "follower"
)

// callers is one part of a load. Its calls begin at random times, whether or not earlier ones have returned.
type callers struct {
	method method
	at     place
	// perSecond is the rate of bursts. With 0, there is a single one.
	perSecond float64
	burst     int           // 0: one call
	from      time.Duration // when they begin
	timeout   time.Duration // 0: that of the steady clients
	// isErratic makes the timeouts random, from 1/128 to the whole.
	isErratic          bool
	bytes, resultBytes int
	cost               time.Duration
	// isBackground leaves the calls out of [LoadFailed] and [LoadLatency].
	isBackground bool
}

// load returns a scenario in which callers use embedded nodes for some time, while the leader gets a fault.
func load(lasts time.Duration, f fault, all ...callers) func(*run) {
	return func(r *run) {
		r.begin()
		l := &loadRun{run: r, end: r.began.Add(lasts)}
		r.measures[BrokenPromises] = 1 // until the load has ended without a failure
		for _, c := range all {
			l.start(func() { l.generate(c) })
		}
		f(r, r.leader)
		r.AwaitThat("the calls of the load return", 10*ms, time.Hour, func() bool { return l.running == 0 })
		r.awaitReady(r.leader) // the commands that have failed may still run
		l.measure()
	}
}

// loadRun makes the calls of a load, and counts their outcomes.
type loadRun struct {
	*run
	end                    time.Time
	running                int // goroutines
	calls, failed, unknown int
	latencies              []time.Duration
}

func (l *loadRun) start(f func()) {
	l.running++
	l.Go(func() {
		f()
		l.running--
	})
}

func (l *loadRun) generate(c callers) {
	random, at := l.Random.Fork(), l.leader
	if c.at == theFollower {
		at = l.followers[0]
	}
	for l.Sleep(c.from); time.Now().Before(l.end); {
		burst := make([]embedded.Request, max(1, c.burst))
		for i := range burst {
			burst[i] = embedded.Request{
				Method: c.method, Input: l.library.Command(random, c.bytes), Timeout: cmp.Or(c.timeout, deadline),
				Cost: c.cost, ResultBytes: c.resultBytes,
			}
			if c.isErratic {
				burst[i].Timeout >>= random.IntN(8)
			}
		}
		l.start(func() { l.count(c, l.library.Perform(at, burst...)) })
		if c.perSecond == 0 {
			return
		}
		pause := time.Duration(random.ExpFloat64() / c.perSecond * float64(time.Second))
		l.Sleep(min(pause, time.Until(l.end)))
	}
}

func (l *loadRun) count(c callers, outcomes []embedded.Outcome) {
	for _, out := range outcomes {
		if errors.Is(out.Err, simcluster.ErrDown) {
			continue
		}
		l.calls++
		if errors.Is(out.Err, replicated.ErrUnknown) {
			l.unknown++
		}
		if c.isBackground {
			continue
		}
		l.latencies = append(l.latencies, out.Took)
		if out.Err != nil {
			l.failed++
		}
	}
}

// measure adds the figures of the load, whose calls have all returned.
func (l *loadRun) measure() {
	if len(l.latencies) == 0 {
		l.Must(errors.New("the load has made no call"))
		return
	}
	l.Logf("checked %d calls", l.calls)
	slices.Sort(l.latencies)
	l.measures[LoadLatency] = milliseconds(l.latencies[len(l.latencies)*9/10])
	l.measures[LoadFailed] = percent(l.failed, len(l.latencies))
	l.measures[LoadUnknown] = percent(l.unknown, l.calls)
	l.measures[BrokenPromises] = 0
}
