package embedded

// This file opens and runs embedded nodes on simulated computers.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// Settings are those of all nodes. The zero value has the defaults of package replicated.
type Settings struct {
	Timeouts simcluster.Timeouts
	// LogBytes is the size of a segment, and the distance between snapshots.
	LogBytes int64
	// CheckEvery is the time between the checks of a node's files.
	CheckEvery time.Duration
	// Concurrent makes the machine a [replicated.ConcurrentMachine].
	Concurrent bool
	// Drains makes the application take no more calls once it begins to close its node.
	Drains bool
	// Transaction, if not nil, draws the time that each call with commands takes, however many it has.
	Transaction func(simcluster.Random) time.Duration
}

// replica is one run of a node.
type replica struct {
	*replicated.Node // nil until Open has returned
	member           *simcluster.Node
	machine          *machine
	seen             int64      // the highest position that a query has returned
	acknowledged     int64      // the highest position of a command whose result it has returned
	latest           *operation // the last of its calls of Apply and Submit, among those that were executed
	isDrained        bool
	reservedUntil    time.Duration // until then, the regular clients avoid it
}

// Attach prepares the program for a cluster, before any node starts.
func (e *Program) Attach(c *simcluster.Cluster) {
	e.c, e.random, e.replicas = c, c.Random.Fork(), map[*simcluster.Node]*replica{}
	e.ledger.c, e.ledger.lastRestored, e.states.encode = c, map[int][]byte{}, e.State
}

func ticks(d time.Duration) core.Ticks { return core.Ticks(d.Milliseconds()) }

// config returns the configuration of a node, without a way to find its cluster.
func (e *Program) config(n *simcluster.Node, m *machine) replicated.Config {
	if !m.hasLed.Load() { // the others belong to tools and copies
		e.latestMachines.Store(n.ID, m)
	}
	return replicated.Config{
		ID: n.ID, Dir: simcluster.DataDir, Addr: n.Addr(), Machine: m.forNode(), SnapshotBytes: e.LogBytes,
		Logger: slog.New(slog.NewTextHandler(e.c.Output(m.process), &slog.HandlerOptions{ReplaceAttr: e.noteLeaders})),
		Tune:   func(cfg *node.Config) { e.tune(cfg, n, m) },
	}
}

// noteLeaders watches a node's log for leaders. Leaders would miss one that begins before Open has returned. A node that
// is elected while it closes may be named only in its peers' logs.
func (e *Program) noteLeaders(_ []string, a slog.Attr) slog.Attr {
	if a.Key == "leader" && a.Value.Kind() == slog.KindInt64 {
		if m, ok := e.latestMachines.Load(int(a.Value.Int64())); ok {
			m.(*machine).hasLed.Store(true)
		}
	}
	return a
}

func (e *Program) tune(cfg *node.Config, n *simcluster.Node, m *machine) {
	t := e.Timeouts
	cfg.Host, cfg.CheckEvery = m.process.Host, cmp.Or(e.CheckEvery, cfg.CheckEvery)
	cfg.Core = core.Config{
		FetchTimeout: ticks(t.Fetch), RequestTimeout: ticks(t.Request),
		ElectionTimeout: ticks(t.Election), ElectionBackoffMax: ticks(t.BackoffMax),
		MaxFetchBytes: e.maxFetchBytes, MaxSnapshotBytes: e.maxSnapshotBytes, KIPs: e.c.DraftsOf(n),
	}
	if e.LogBytes > 0 {
		cfg.Log.SegmentBytes, cfg.Retention = e.LogBytes, snapshot.Retention{MaxBytes: 2 * e.LogBytes, MaxMs: -1}
	}
	if e.LogBytes <= 4<<10 {
		cfg.Log.PadBytes = e.LogBytes / 2 // a segment of one block is never padded
	}
	cfg.Trace, cfg.TraceCalls, cfg.TraceKey = m.trace, e.traceCalls, []byte(simcluster.TraceKey)
	if e.c.BoundLatency {
		cfg.Observer = &commitTimer{c: e.c, hasTinySegments: e.LogBytes == tinySegment} // Config.Metrics replaces it
	}
}

var errOpenTimedOut = errors.New("the call of Open has timed out")

// Start runs an application that embeds a node, until that stops or the process gets SIGTERM. A founder has Bootstrap set.
func (e *Program) Start(n *simcluster.Node, p *simhost.Process) error {
	r := &replica{member: n, machine: e.newMachine(n, p, e.databaseOf(n))}
	e.replicas[n], r.machine.trace = r, e.c.TraceFile(n)
	cfg := e.config(n, r.machine)
	n.Peers = simcluster.Addrs(e.c.Nodes)
	cfg.Join, cfg.Bootstrap, cfg.Observer = n.Peers, n.Founder && n.Voter, !n.Voter
	if e.random.OneIn(10) {
		cfg.Metrics = prometheus.NewRegistry()
	}
	err := e.c.CallIn(p, 0, func(context.Context) error { return e.main(p, cfg, r) })
	switch opening := r.Node == nil; {
	case opening && simcluster.CausedBy(err, simcluster.Equals(context.Canceled)):
		return nil
	case opening && simcluster.CausedBy(err, simcluster.Equals(context.DeadlineExceeded)):
		return fmt.Errorf("%w: %w", errOpenTimedOut, err)
	case opening && cfg.Bootstrap && r.machine.hasLed.Load() && simcluster.CausedBy(err, simcluster.Equals(errSnapshot)):
		return simcluster.Excused{Name: "first-snapshot-failed", Err: err}
	}
	return err
}

func (e *Program) main(p *simhost.Process, cfg replicated.Config, r *replica) error {
	running, stop := context.WithCancel(p.Context)
	defer stop()
	signals := make(chan os.Signal, 1)
	defer p.Host.Notify(signals, syscall.SIGTERM)()
	go func() {
		select {
		case <-signals:
			stop()
		case <-running.Done():
		}
	}()
	opened, err := e.openNode(running, cfg, r.machine)
	if err != nil {
		return err
	}
	c := e.c
	c.Locked(func() {
		r.Node = opened
		c.Serving(r.member, p)
	})
	for range opened.Leaders(running) { // until a signal, or until the node stops
	}
	c.Locked(func() { r.isDrained = e.Drains })
	if e.livesOn && !p.Dead() {
		c.Locked(func() { e.callAnything(e.random, r.member) })
		time.Sleep(c.Unit / 16)
		defer time.Sleep(c.Unit / 4)
	}
	if err := opened.Close(); err != nil {
		return err
	}
	c.Locked(r.machine.closed)
	return opened.Close() // as a deferred call would
}

// openNode calls Open. An application that repeats a failed call begins with a short deadline, and doubles that.
func (e *Program) openNode(running context.Context, cfg replicated.Config, m *machine) (*replicated.Node, error) {
	longest := cmp.Or(e.openTimeout, NoDeadline)
	timeout := longest
	if e.repeatsOpen {
		timeout = e.c.Unit / 2
	}
	for ; ; timeout = min(2*timeout, longest) {
		opening, cancel := withTimeout(running, timeout)
		opened, err := replicated.Open(opening, cfg)
		if ended := opening.Err(); ended != nil && errors.Is(err, ended) {
			err = errors.Join(ended, err) // Open first reports what it has waited for
		}
		cancel()
		if m.isReused && !m.process.Dead() && err != nil && strings.Contains(err.Error(), "another process is using it") {
			e.c.Locked(func() { e.c.Failf(BrokenPromise, afterFailedOpen+"node %d still holds its directory", cfg.ID) })
		}
		mayPass := errors.Is(err, context.DeadlineExceeded) || simcluster.CausedBy(err, simcluster.Is[*simhost.FaultError])
		if !mayPass || timeout == longest || running.Err() != nil {
			return opened, err
		}
		e.c.Locked(func() {
			m.isReused = true
			e.c.EndImpairments(m.process)
			e.c.Counts["action: repeat a failed Open"]++
			e.c.Logf("node %d repeats Open after: %v", cfg.ID, err)
		})
		time.Sleep(e.c.Unit / 20)
	}
}

// open returns the replica of a node if it serves, or nil.
func (e *Program) open(n *simcluster.Node) *replica {
	if r := e.replicas[n]; r != nil && r.Node != nil && !r.isDrained && !r.machine.process.Dead() {
		return r
	}
	return nil
}
