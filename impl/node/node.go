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

	// To the loop, and what it shows of the replica.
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
	server       server
	book         book
	probe        leaderProbe
	stalls       stallMonitor
	tracing      tracing
	flusher      flusher
	clean        chan struct{} // the log start may have to move; room for one
	verifying    atomic.Int32  // received snapshots that are being verified
	inconsistent atomic.Bool   // a peer is of another cluster
	saidChange   atomic.Int64  // when a refused change of the voter set was logged last, in nanoseconds since 1970
}

// State is what can be seen of a node from outside.
type State struct {
	core.State
	ID          core.ReplicaID
	Incarnation int32
	// Applied is the offset up to which the state machine has applied what is committed.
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

// ClientAddr is the address of the listener of clients, nil if there is none.
func (n *Node) ClientAddr() net.Addr {
	if n.clients == nil {
		return nil
	}
	return n.clients.Addr()
}

// State is what the node was after its last step.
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

// Err says why the node stopped, nil if it was told to.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if errors.Is(n.err, ErrStopped) {
		return nil
	}
	return n.err
}

// Close stops the node. A leader resigns first and tells the others, for at most a
// second.
func (n *Node) Close() error {
	n.closeOnce.Do(func() { n.resign <- struct{}{} })
	<-n.done
	return n.Err()
}

// Kill stops the node as a crash of its process would: nothing is flushed and nobody
// is told.
func (n *Node) Kill() {
	n.fail(ErrStopped)
	<-n.done
}

// LearnClusterID tells a node that was started without a cluster id which it is. From now
// on its requests have it, on all connections. It must be durable before (KIP-1262).
func (n *Node) LearnClusterID(id string) { n.codec.LearnClusterID(id) }

// ClusterID is the cluster id that the node knows, empty if none.
func (n *Node) ClusterID() string { return n.codec.Cluster() }

// Inconsistent says whether a peer has refused a request as one of another cluster. That
// ends no node by itself: a voter must not end because somebody has configured a peer of
// it wrongly.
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

// Observer is told what the loop does: for metrics, and for logs of what a replica has
// become. The loop calls it, and waits for it.
type Observer interface {
	// Stepped is called at the start and after each step: when it began and ended, and
	// what the replica is now. Between steps the loop waits.
	Stepped(began, ended time.Time, s State)
}
