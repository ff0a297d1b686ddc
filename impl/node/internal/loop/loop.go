// Package loop runs a replica core. It delivers inputs one at a time and executes the effects.
//
// The loop has no goroutine of its own. The goroutine that brings an input runs the step, unless another
// one is running steps (turns.go):
//
//	accepted connections ─┐                   ┌─► driver: log, quorum-state
//	connections to peers ─┤   one at a time   │
//	flusher ──────────────┼──────► loop ──────┼─► trace, event by event
//	clients ──────────────┤                   │
//	timer ────────────────┘                   └─► then requests, responses, results
package loop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/internal/catchup"
	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/internal/recording"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/impl/node/internal/peers"
	"github.com/quorate/quorate/impl/node/internal/server"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

const (
	// queued bounds the inputs that wait for the loop, and the operations other than appends.
	queued = 1024
	// closeTimeout bounds how long a leader that closes waits for the other voters' responses.
	closeTimeout = time.Second
)

// Config configures a Loop.
type Config struct {
	Core        core.Config // with all timeouts set
	Incarnation int32
	Start       time.Time // the origin of the core's clock
	Driver      *driver.Driver
	// Dir is the node's directory, LogDir that of its log.
	Dir, LogDir string
	Codec       *wire.Codec
	Dialer      *dial.Dialer
	Addresses   *peers.AddressBook
	Recorder    *recording.Recorder
	// Discover stops a node without a cluster id that would follow a second leader.
	Discover bool
	// Repaired marks the recording of a replica whose directory was repaired before it started.
	Repaired bool
	// RetryCheckpoints keeps the node running if it cannot save the committed offset.
	RetryCheckpoints bool

	// UseVoters is called with the first voter set, and after each change.
	UseVoters func(*core.VoterSet)
	// CheckVoter asks a prospective voter for its versions. It runs outside the loop.
	CheckVoter func(core.Voter) (v core.Voter, refused core.ErrorCode, why string)
	// PrepareSnapshot is called with a verified snapshot, outside the loop. An error discards the snapshot.
	PrepareSnapshot func(core.SnapshotID) error
	// Incomplete, if not nil, receives the snapshots that replicas wait for. Each is sent only after [Loop.Completed].
	Incomplete chan<- core.SnapshotID
	// Stepped, if not nil, is called after each step.
	Stepped func(began, ended time.Time)
}

// State is the state that the loop publishes after each step.
type State struct {
	core.State
	VoterSet *core.VoterSet
	// Committed is the highest high watermark so far. A new leader has none until it commits a record.
	Committed core.Offset
}

// Loop is a running replica. Its methods are safe for concurrent use.
type Loop struct {
	// Progress is signaled when there may be records to apply or operations to release.
	Progress chan struct{}
	// Snapshotted is signaled when the replica has a new snapshot.
	Snapshotted chan struct{}
	// Sending receives a snapshot whose transfer has begun more than once.
	Sending chan core.SnapshotID
	// Ended is closed after the last step.
	Ended chan struct{}

	cfg   Config
	id    core.ReplicaID
	group *lifecycle.Group
	pool  *peers.Pool
	state publishedState

	idle  chan *stepper // holds the stepper between turns
	wake  chan struct{} // wakes a worker
	timer *time.Timer
	busy  atomic.Bool // if set, appends stay in their queue

	inputs    chan input
	ops       chan *Op // operations other than appends
	appends   chan *Op
	asks      chan func(*stepper)
	resigns   chan struct{}
	stepsDown chan struct{}
	closing   atomic.Bool // a turn has taken the signal from resigns
	// spare holds finished appends for reuse. It is not global, since their channels must not leave a simulation.
	spare sync.Pool

	trimming iolock.Mutex // held while the log start moves
	reading  iolock.Mutex // held while a response is read ahead, which bounds the memory for that
	spans    spanCache
	sent     sentSnapshot

	committed    committedOps
	checkpointer checkpointer
	flusher      flusher
	stalls       stallMonitor
	twins        twinMonitor
	unreached    atomic.Pointer[Unreached]
	verifying    atomic.Int32 // received snapshots that are being verified
	leadsUntil   atomic.Int64 // see [Loop.LeadsUntil]
	lastContact  atomic.Int64 // when the leader answered last, in nanoseconds after the start

	stepper *stepper // used by Run and Close, which never overlap a turn
}

// New creates the replica. Nothing is written or sent before [Loop.Run].
func New(cfg Config, group *lifecycle.Group) (*Loop, error) {
	cfg.Core.Trace = cfg.Recorder.On()
	cfg.Core.Attach = cfg.Core.Trace
	l := newStepper(cfg, group)
	l.known = cfg.Driver.Disk().Committed
	l.checkpointer.committed = cfg.Driver.Disk().Committed
	err := l.guarded(func() (err error) {
		if l.replica, err = core.New(cfg.Core, cfg.Driver.Disk(), l.Now(), &l.effects); err != nil {
			return fmt.Errorf("%s: %w", cfg.Dir, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if l.tracing.on {
		cfg.Recorder.Record(&event.Entry{Replica: l.firstDescription()})
	}
	l.leadsUntil.Store(int64(l.replica.LeadsUntil()))
	l.state.Store(&State{State: l.replica.State(), VoterSet: l.replica.VoterSet()})
	return l.Loop, nil
}

func newStepper(cfg Config, group *lifecycle.Group) *stepper {
	signal := func() chan struct{} { return make(chan struct{}, 1) }
	appends := min(max(1, cmp.Or(cfg.Core.MaxPendingAppends, core.PendingAppends)), 1<<16)
	l := &stepper{
		Loop: &Loop{
			Progress: signal(), Snapshotted: signal(), Sending: make(chan core.SnapshotID, 1), Ended: make(chan struct{}),
			cfg: cfg, id: cfg.Core.ID, group: group,
			idle: make(chan *stepper, 1), wake: signal(), timer: time.NewTimer(time.Hour),
			inputs: make(chan input, queued), ops: make(chan *Op, queued), appends: make(chan *Op, appends),
			asks: make(chan func(*stepper)), resigns: signal(), stepsDown: signal(),
		},
		inbound: map[core.ConnID]*inboundRequest{}, waiting: map[core.ClientID][]*Op{}, catchUp: catchup.NewTracker(cfg.Core),
		tracing: tracing{on: cfg.Core.Trace, conns: (1 + rand.Int64N(1<<20)) * event.ConnsPerProcess},
	}
	l.stepper = l
	l.pool = peers.NewPool(peers.Config{
		Core: cfg.Core, Incarnation: cfg.Incarnation, Conns: l.tracing.conns,
		Dialer: cfg.Dialer, Addresses: cfg.Addresses,
	}, group, l)
	l.effects.Reuse = true // an event is encoded within its step
	return l
}

// Init passes the first voter set to [Config].UseVoters. Call it before Run.
func (n *Loop) Init() { n.stepper.publish() }

// Run runs the replica until the node stops, and then fails the pending operations.
func (n *Loop) Run() {
	l := n.stepper
	n.group.Go(n.worker)
	n.group.Go(func() { n.checkpointer.run(n) })
	l.begin()
	l.settle(l.execute(nil))
	n.release(l)
	n.flushAll()
	n.worker()
	<-n.idle // take the stepper, so that no further turn starts
	close(n.Ended)
	l.abandon()
}

// Resign begins a clean stop. A leader first notifies the other voters.
func (n *Loop) Resign() { lifecycle.Signal(n.resigns) }

// StepDown makes a leader give up its role without a successor. The node keeps running.
func (n *Loop) StepDown() { lifecycle.Signal(n.stepsDown) }

// Resigned reports whether a clean stop has begun.
func (n *Loop) Resigned() bool { return n.closing.Load() }

// FinalVoterSetAt returns the voter set at an offset, after Run has returned.
func (n *Loop) FinalVoterSetAt(offset core.Offset) *core.VoterSet {
	return n.stepper.replica.VoterSetAt(offset)
}

// Close closes the log, after Run and all other goroutines have returned. It flushes
// only after a clean stop.
func (n *Loop) Close() (err error) {
	n.trimming.Lock() // a user's goroutine may still be deleting files
	defer n.trimming.Unlock()
	l := n.stepper
	if !l.resigned || n.group.Err() != nil {
		n.cfg.Driver.Abandon()
	} else if err = errors.Join(n.checkpointer.saveCommitted(n), n.cfg.Driver.Close()); err != nil {
		err = fmt.Errorf("close the log: %w", err)
	}
	if err == nil && n.group.Err() == nil && !n.cfg.Driver.Interrupted() {
		n.cfg.Recorder.Record(&event.Entry{End: event.EndOfReplica})
	}
	return err
}

// State returns the state after the last step. It must not be changed.
func (n *Loop) State() *State { return n.state.Load() }

// LeadsUntil returns [core.Replica.LeadsUntil] after the last step.
func (n *Loop) LeadsUntil() core.Ticks { return core.Ticks(n.leadsUntil.Load()) }

// Now returns the time on the clock of the core.
func (n *Loop) Now() core.Ticks { return core.Ticks(time.Since(n.cfg.Start) / time.Millisecond) }

// Give passes an input that belongs to no connection. It returns false if the node is stopping.
func (n *Loop) Give(in core.Input) bool { return n.give(input{Input: in}) }

// Request implements [server.Replica].
func (n *Loop) Request(c *server.Conn, req *wire.Request, link driver.Link) bool {
	if m := &req.Message; m.Kind == core.FetchSnapshot && m.Position == 0 {
		n.NoteSending(m.SnapshotID)
	}
	n.readAhead(c, &req.Message)
	in := input{accepted: c, header: req.Header, cluster: req.StatedClusterID, link: link}
	in.Kind, in.Conn, in.Correlation, in.Message = core.InputRequest, c.ID(), req.Correlation, &req.Message
	return n.give(in)
}

// Disconnected implements [server.Replica].
func (n *Loop) Disconnected(id core.ConnID) {
	n.Give(core.Input{Kind: core.InputDisconnected, Conn: id})
}

// Response implements [peers.Replica].
func (n *Loop) Response(from *peers.Conn, in core.Input, broken error) (queued, ok bool) {
	response := input{Input: in, from: from, link: driver.Link{Conn: from.Name}, broken: broken}
	if in.Kind == core.InputResponse {
		response.buffer = from.Buffer()
	}
	// Nothing follows a plain Fetch response before its flush, so its reader can flush without waking a worker.
	readerIsFree := in.Kind == core.InputResponse && in.Message.Kind == core.Fetch && in.Message.Window == 0
	if !n.turn(&response) {
		return true, n.give(response)
	}
	if readerIsFree {
		n.flushOnce()
	}
	n.delegateFlush()
	return response.held, true
}

// Ask calls f between two steps. It returns false if the node stops instead.
func (n *Loop) Ask(f func(*core.Replica)) bool { return n.ask(func(l *stepper) { f(l.replica) }) }

// AskWithin is Ask for a caller with a context. After an error, f may still run, so its results must not be used.
func (n *Loop) AskWithin(ctx context.Context, f func(*core.Replica)) error {
	asked := make(chan bool, 1)
	go func() { asked <- n.Ask(f) }()
	select {
	case ok := <-asked:
		if !ok {
			return lifecycle.ErrStopped
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (n *Loop) ask(f func(*stepper)) bool {
	done := make(chan struct{})
	select {
	case n.asks <- func(l *stepper) { f(l); close(done) }:
		select {
		case <-done:
			return true
		case <-n.Ended:
			return false
		}
	case <-n.group.Ctx.Done():
		return false
	}
}

// WithHooks calls f between two steps, and then sends the messages that f queued through the hooks.
func (n *Loop) WithHooks(f func(driver.Hooks) error) (err error) {
	if !n.ask(func(l *stepper) {
		err = f(l)
		l.dispatch()
		l.finish()
		lifecycle.Signal(n.Progress)
	}) {
		return lifecycle.ErrStopped
	}
	return err
}

// Needs returns the log offsets that a leader must retain for replicas that are catching up.
func (n *Loop) Needs() (needs []catchup.Need) {
	n.ask(func(l *stepper) {
		if l.replica.State().Role == core.Leader {
			needs = l.catchUp.Needs(n.Now())
		}
	})
	return needs
}

// Failing returns the time at which each peer became unreachable, or the zero time.
func (n *Loop) Failing() (since map[core.ReplicaID]time.Time) {
	n.ask(func(*stepper) { since = n.pool.Failing() })
	return since
}

// Inconsistent reports whether a peer has refused a request because of its cluster id.
func (n *Loop) Inconsistent() bool { return n.pool.Inconsistent() }

// Verifying reports whether a received snapshot is being verified.
func (n *Loop) Verifying() bool { return n.verifying.Load() > 0 }

// RecordContact records that the leader has answered.
func (n *Loop) RecordContact() { n.lastContact.Store(int64(time.Since(n.cfg.Start))) }

// LastContact returns the time of the leader's last response, measured from the node's start.
func (n *Loop) LastContact() time.Duration { return time.Duration(n.lastContact.Load()) }
