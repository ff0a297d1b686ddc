package node

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node/internal/dial"
	"github.com/quorate/quorate/impl/wire"
	"github.com/quorate/quorate/traces/event"
)

const (
	// queued bounds the inputs that wait for the loop, and the clients' operations.
	queued = 1024
	// closeTimeout bounds how long a leader that closes waits for others to take
	// notice.
	closeTimeout = time.Second
)

// Node is a replica that runs. Its methods may be called at any time, from any goroutine.
type Node struct {
	// The core is not here: only the loop has it, and give, do and ask lead there.

	// Set by Start, and not changed after.
	cfg         Config
	coreCfg     core.Config
	codec       *wire.Codec
	dialer      dial.Dialer
	incarnation int32
	start       time.Time // when the clock of the core began
	fsys        fs.FS
	storage     storage
	listener    net.Listener
	clients     net.Listener // nil: none
	applier     *applier
	values      *Values // the machine, if the configuration has none
	minBackoff  time.Duration
	maxBackoff  time.Duration

	loop  chan *loop    // has the loop while it rests
	wake  chan struct{} // has attend look what waits; room for one
	timer *time.Timer   // of the loop
	busy  atomic.Bool   // appends wait for a step

	// Channels to the loop, and the state that it publishes.
	inputs  chan input
	ops     chan *clientOp // but appends
	appends chan *clientOp
	asks    chan func(*loop)
	resign  chan struct{}
	state   atomic.Pointer[State]

	// The end.
	ctx       context.Context // ends when the node stops
	cancel    context.CancelFunc
	wg        sync.WaitGroup // all goroutines but the loop
	ended     chan struct{}  // closed after the loop
	done      chan struct{}  // closed after the last goroutine
	closeOnce sync.Once
	mu        sync.Mutex
	err       error // why the node stopped; guarded by mu

	checkpointer checkpointer // of its goroutine, and of release after it

	// Beside the loop, each safe for concurrent use.
	server         server
	addresses      addressBook
	probe          leaderProbe
	stalls         stallMonitor
	tracing        tracing
	flusher        flusher
	clean          chan struct{} // the log start may have to move; room for one
	verifying      atomic.Int32  // received snapshots that are being verified
	inconsistent   atomic.Bool   // a peer is of another cluster
	changeLoggedAt atomic.Int64  // when a refused change of the voter set was logged last, in nanoseconds since 1970
}

// State is the observable state of a node.
type State struct {
	core.State
	ID          core.ReplicaID
	Incarnation int32
	// Applied is the offset below which the state machine has applied all records.
	Applied int64
	// VoterSet is the voter set in force, committed or not. It is not to be changed.
	VoterSet *core.VoterSet
}

// self names the node in its trace.
func (n *Node) self() event.Node {
	return event.Node{ID: int32(n.cfg.ID), Dir: n.cfg.Directory.String()}
}

// now is the time on the clock of the core.
func (n *Node) now() core.Ticks { return core.Ticks(time.Since(n.start) / time.Millisecond) }

// Addr is the address of the quorum's listener.
func (n *Node) Addr() net.Addr { return n.listener.Addr() }

// ClientAddr returns the address of the client listener, or nil.
func (n *Node) ClientAddr() net.Addr {
	if n.clients == nil {
		return nil
	}
	return n.clients.Addr()
}

// State returns the node's state after its last step.
func (n *Node) State() State {
	applied := max(0, n.applier.applied.Load())
	s := *n.state.Load()
	s.Applied = applied
	return s
}

// Leader is the leader that the node knows, NoReplica if none.
func (n *Node) Leader() core.ReplicaID { return n.state.Load().Leader }

// Values returns committed values from an offset on, some of them if there are many,
// of a node that was given no state machine. The caller must not change them.
func (n *Node) Values(from int64) []Value {
	if n.values == nil {
		return nil
	}
	return n.values.from(from, 0, applyBytes)
}

// Done is closed when the node has stopped, for whatever reason.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err returns the error that stopped the node, or nil after Close or Kill.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if errors.Is(n.err, ErrStopped) {
		return nil
	}
	return n.err
}

// Close stops the node. A leader resigns first and notifies the other voters, for at most a second.
func (n *Node) Close() error {
	n.closeOnce.Do(func() { n.resign <- struct{}{} })
	<-n.done
	return n.Err()
}

// Kill stops the node as a crash of its process would: nothing is flushed and no peer is notified.
func (n *Node) Kill() {
	n.fail(ErrStopped)
	<-n.done
}

// LearnClusterID sets the cluster id of a node that was started without one. All later requests carry
// it. The caller must have made it durable (KIP-1262).
func (n *Node) LearnClusterID(id string) { n.codec.LearnClusterID(id) }

// ClusterID is the cluster id that the node knows, empty if none.
func (n *Node) ClusterID() string { return n.codec.Cluster() }

// Inconsistent reports whether a peer has refused a request because of its cluster id. That alone does
// not stop a node: a misconfigured peer must not stop a voter.
func (n *Node) Inconsistent() bool { return n.inconsistent.Load() }

// Fail stops the node, as a storage that fails does: for a machine that finds that it
// cannot go on, at another time than when it is called. The first reason counts.
func (n *Node) Fail(err error) { n.fail(err) }

// fail stops the node for a reason. The first counts.
func (n *Node) fail(err error) {
	n.mu.Lock()
	if n.err == nil {
		n.err = err
	}
	n.mu.Unlock()
	n.cancel()
}

// every yields now and then, and when it is woken, until the node stops.
func (n *Node) every(d time.Duration, wake <-chan struct{}) func(yield func() bool) {
	return func(yield func() bool) {
		tick := time.NewTicker(d)
		defer tick.Stop()
		for more := true; more; more = yield() {
			select {
			case <-tick.C:
			case <-wake:
			case <-n.ctx.Done():
				return
			}
		}
	}
}

// Observer watches the loop, for metrics and for logging role changes. The loop waits for its calls.
type Observer interface {
	// Stepped is called at the start and after each step, with the step's times and the resulting state.
	// The loop is idle between steps.
	Stepped(began, ended time.Time, s State)
}
