// Package embedded runs package replicated in a simulated cluster, with any state machine in memory or on disk.
//
// A wrapper around each machine (machine.go) numbers the commands that it executes, and reports them to one ledger
// (ledger.go). The ledger detects commands that are lost, repeated or reordered. It also keeps what the clients have seen (history.go).
package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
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

// Op is a command or a query.
type Op struct {
	Query bool
	Input []byte
}

// Workload is a state machine with its clients. Its functions and machines are called one at a time.
type Workload struct {
	// New returns an empty machine, which may be a replicated.DiskMachine.
	New  func() replicated.StateMachine
	Next func(*rand.Rand) Op
	// State, if not nil, returns a machine's state in a canonical form.
	State func(replicated.StateMachine) []byte
	// Clients is the number of clients, and Pause the longest time between two operations of one.
	Clients int
	Pause   time.Duration
	// Flood is the number of commands that an operator may submit at once. It suits only a model for which porcupine
	// orders that many quickly. If it is positive, the operator also submits single commands, so Next must keep
	// returning some.
	Flood int
	// MayPad allows the clients to append any bytes to a command, in a run with large values.
	MayPad bool
	// Invoke, if not nil, makes each call of the above.
	Invoke func(call func())
}

// Program implements [simcluster.Program].
type Program struct {
	Workload
	// Retries counts repeated attempts, Restores the snapshots that machines loaded, and SnapshotErrors those that
	// were made to fail.
	Retries, Restores, SnapshotErrors int

	c        *simcluster.Cluster
	random   simcluster.Random
	replicas map[*simcluster.Node]*replica // the latest of each node
	ledger   ledger
	allSlow  bool // every machine is slow
	states   states
	backup   *source // the latest of this era
	busy     int     // clients that have not finished

	logBytes   int64         // between snapshots
	copyTime   time.Duration // the longest Snapshot or Restore
	applyTime  time.Duration // the longest Apply
	padding    []byte        // added to each snapshot
	tuning     core.Config
	traceCalls bool
}

// replica is one run of a node.
type replica struct {
	*replicated.Node // nil until Open has returned
	machine          *machine
	seen             int64         // the highest position that a query has returned
	acknowledged     int64         // the highest position of a command whose result it has returned
	reservedUntil    time.Duration // until then, the regular clients avoid it
}

// attemptUnits limits a call of a node, and openUnits its start.
const attemptUnits, openUnits = 3, 60

// Begin implements [simcluster.Program].
func (e *Program) Begin(c *simcluster.Cluster) []simcluster.Action {
	r := c.Random.Fork()
	e.c, e.random, e.replicas = c, r, map[*simcluster.Node]*replica{}
	e.ledger.c, e.ledger.lastRestored, e.states.encode = c, map[int][]byte{}, e.State
	e.logBytes = simcluster.Pick[int64](r, 1<<10, 4<<10, 1<<20)
	if c.DamageTrial && r.OneIn(3) { // a log without a snapshot can lose the records that added the voters
		e.logBytes = 1 << 20
	}
	e.copyTime = simcluster.Pick(r, c.Unit/200, c.Unit/10, c.Unit/2, 3*c.Unit)
	if c.Hardware.Bandwidth > 0 && r.OneIn(2) { // a transfer outlasts every timeout
		e.padding = simcluster.NewRandom(c.Seed).Bytes(int(3 * c.Unit.Seconds() * float64(c.Hardware.Bandwidth)))
	}
	e.traceCalls = r.OneIn(3)
	unit := core.Ticks(c.Unit.Milliseconds())
	e.tuning = core.Config{FetchTimeout: unit, RequestTimeout: unit, ElectionTimeout: unit / 2, ElectionBackoffMax: unit / 2}
	if e.padding == nil && r.OneIn(3) {
		e.tuning.MaxFetchBytes, e.tuning.MaxSnapshotBytes = 512, 256
	}
	if c.Hostile {
		e.applyTime = simcluster.Pick(r, 0, c.Hardware.Flush, c.Unit/200)
	}
	if c.Large {
		e.drawLarge(r)
	}
	c.Logf("a snapshot every %d bytes, with %d of padding, takes up to %v", e.logBytes, len(e.padding), e.copyTime)
	e.busy = e.Clients
	for id := range e.Clients {
		c.Go((&client{Program: e, id: id, random: r.Fork()}).run)
	}
	return e.actions()
}

// StatesCompared returns how often the states of two replicas were compared.
func (e *Program) StatesCompared() int { return e.states.compared }

// config returns the configuration of a node, without a way to find its cluster.
func (e *Program) config(n *simcluster.Node, m *machine) replicated.Config {
	return replicated.Config{
		ID: n.ID, Dir: simcluster.DataDir, Addr: n.Addr(), Machine: m.forNode(), SnapshotBytes: e.logBytes,
		Logger: slog.New(slog.NewTextHandler(e.c.Output(m.process), nil)),
		Tune: func(cfg *node.Config) {
			cfg.Host, cfg.Core = m.process.Host, e.tuning
			cfg.Log.SegmentBytes, cfg.Retention = e.logBytes, snapshot.Retention{MaxBytes: 2 * e.logBytes, MaxMs: -1}
			if e.logBytes <= 4<<10 {
				cfg.Log.PadBytes = e.logBytes / 2 // a segment of one block is never padded
			}
			cfg.Trace, cfg.TraceCalls, cfg.TraceKey = m.trace, e.traceCalls, []byte(simcluster.TraceKey)
			cfg.Observer = &commitTimer{c: e.c} // Config.Metrics replaces it
		},
	}
}

// Serve implements [simcluster.Program].
func (e *Program) Serve(n *simcluster.Node, p *simhost.Process) error {
	r := &replica{machine: e.newMachine(p, e.databaseOf(n))}
	e.replicas[n], r.machine.trace = r, e.c.TraceFile(n)
	cfg := e.config(n, r.machine)
	n.Peers = simcluster.Addrs(e.c.Nodes)
	cfg.Join, cfg.Bootstrap, cfg.Observer = n.Peers, n.Founder && n.Voter, !n.Voter
	if e.random.OneIn(10) {
		cfg.Metrics = prometheus.NewRegistry()
	}
	err := e.c.CallIn(p, 0, func(context.Context) error { return e.main(n, p, cfg, r) })
	opening := r.Node == nil
	switch {
	case err == nil || opening && simcluster.CausedBy(err, simcluster.Equals(context.Canceled)):
		return nil
	case opening && simcluster.CausedBy(err, simcluster.Equals(context.DeadlineExceeded)):
		return simcluster.Excused{Name: "open-timed-out", Err: err}
	case simcluster.CausedBy(err, simcluster.Equals(node.ErrMachineBusy)):
		return simcluster.Excused{Name: "machine-busy-at-close", Err: err}
	case simcluster.CausedBy(err, simcluster.Is[*replicated.IDTakenError]):
		return simcluster.Excused{Name: "lost-disk-not-yet-removed", Err: err}
	}
	return err
}

// main is the program of an application that embeds a node.
func (e *Program) main(n *simcluster.Node, p *simhost.Process, cfg replicated.Config, r *replica) error {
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
	opening, cancel := context.WithTimeout(running, openUnits*e.c.Unit)
	defer cancel()
	opened, err := replicated.Open(opening, cfg)
	if ended := opening.Err(); ended != nil && errors.Is(err, ended) {
		return errors.Join(ended, err) // Open first reports what it has waited for
	} else if err != nil {
		return err
	}
	e.c.Locked(func() {
		r.Node = opened
		e.c.Serving(n, p)
	})
	for range opened.Leaders(running) { // until a signal, or until the node stops
	}
	return opened.Close()
}

// open returns the replica of a node if it serves, or nil.
func (e *Program) open(n *simcluster.Node) *replica {
	if r := e.replicas[n]; r != nil && r.Node != nil && !r.machine.process.Dead() {
		return r
	}
	return nil
}

var errNotOpen = errors.New("the node is not open yet")

// call calls a node. Whatever a killed process returns counts as an unknown outcome.
func (e *Program) call(n *simcluster.Node, units int, f func(context.Context, *replica) error) error {
	r := e.open(n)
	if r == nil {
		return errNotOpen
	}
	err := e.c.CallIn(r.machine.process, units, func(ctx context.Context) error { return f(ctx, r) })
	if r.machine.process.Dead() {
		return replicated.ErrUnknown
	}
	return err
}

// Probe implements [simcluster.Program]. It opens a session, which leaves the machine unchanged.
func (e *Program) Probe(n *simcluster.Node) error {
	var s replicated.Status
	err := e.call(n, attemptUnits, func(ctx context.Context, r *replica) error {
		_, err := r.NewSession(ctx)
		s = r.Status()
		return err
	})
	if err == nil {
		_, _, err = e.query(n, positionOnly)
	}
	if err != nil {
		return err
	}
	if slices.Contains(s.Voters, replicated.Member{ID: n.ID, Addr: n.Addr(), Directory: s.Directory}) != n.Voter {
		return fmt.Errorf("it is at %s, and the voters are %v", n.Addr(), s.Voters)
	}
	return nil
}

// Trouble implements [simcluster.Program].
func (e *Program) Trouble(n *simcluster.Node) string {
	if r := e.open(n); r != nil {
		return r.Status().Trouble
	}
	return ""
}

// Leader implements [simcluster.Program].
func (e *Program) Leader() int {
	for _, n := range e.c.Nodes {
		if r := e.open(n); r != nil && r.Status().Leader == n.ID {
			return n.ID
		}
	}
	return -1
}

// Dynamic implements [simcluster.Program].
func (*Program) Dynamic() bool { return true }

// Goroutines counts the two with which package replicated watches the node and the machine, and the application's for signals.
func (*Program) Goroutines() int { return 2 + 1 }

// Promote implements [simcluster.Program]. A node joins by itself, once the voter with its lost disk is removed.
func (e *Program) Promote(n *simcluster.Node) error {
	if !n.Replaces {
		return nil
	}
	// Remove takes only an id, so a retry must not meet the new node.
	n.Held = true
	e.c.Stop(n)
	err := e.Demote(n)
	if err == nil {
		n.Replaces, n.Held = false, false
	}
	return err
}

// Demote implements [simcluster.Program].
func (e *Program) Demote(n *simcluster.Node) error {
	at := simcluster.Pick(e.random, e.c.Nodes...)
	leave := at == n && e.random.OneIn(2)
	if leave {
		e.c.Stopping(n) // Leave also closes the node
	}
	return e.call(at, attemptUnits, func(ctx context.Context, r *replica) error {
		if leave {
			return r.Leave(ctx)
		}
		return r.Remove(ctx, n.ID)
	})
}

// WatchMinority implements [simcluster.Program]. The probes are the only such clients.
func (*Program) WatchMinority(*simcluster.Node, bool) (stop func()) { return func() {} }

// Finish implements [simcluster.Program].
func (e *Program) Finish() {
	e.c.Until("finish the clients' operations", func() error {
		if e.busy > 0 {
			return fmt.Errorf("%d are pending", e.busy)
		}
		return nil
	})
	e.c.Settle()
	e.c.Burst(commitBound, e.openSession)
	for _, n := range e.c.Nodes {
		e.compare(e.replicas[n].machine.db)
	}
	e.ledger.checkRefused()
	e.c.Counts["checked: equal states"] += e.states.compared
}
