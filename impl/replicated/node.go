package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/recovery"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Errors, for errors.Is. Check ErrUnknown first: it accompanies other errors, such as that of a context.
var (
	// ErrUnknown means that the operation may have taken effect, or may still do so. An operation that fails
	// without ErrUnknown has no effect.
	ErrUnknown = node.ErrUnknown
	// ErrStopped means that the node has stopped. [Node.Err] returns the cause.
	ErrStopped = node.ErrStopped
	// ErrBusy means that too many commands from [Node.Submit] are pending.
	ErrBusy = node.ErrBusy
	// ErrTooLarge means that a command exceeds 4 MiB. Together with ErrUnknown, it means that the command was
	// executed and its result exceeds 4 MiB.
	ErrTooLarge = errors.New("the limit of 4 MiB is exceeded")
	// ErrNoMajority means that a change of the voters was refused, because too few of the remaining ones are running.
	ErrNoMajority = node.ErrNoMajority
	// ErrSession means that the session has expired, never existed, or has moved past the sequence number.
	ErrSession = errors.New("the session cannot execute the command")
)

// Node is a running member of a cluster. Its methods are safe for concurrent use. They wait for a leader
// and retry until their context ends, so give it a deadline.
type Node struct {
	cfg       node.Config
	observer  bool     // Config.Observer
	cleanups  []func() // run when the node has stopped
	node      *node.Node
	started   chan struct{} // closed when node is set
	machine   *session.Machine
	session   ownSession
	forwarder forwarder
	submitted atomic.Int32
	done      chan struct{}

	// leadership ends when the leader changes or the node stops.
	mu            sync.Mutex
	leadership    context.Context // guarded by mu
	endLeadership context.CancelFunc
}

func (n *Node) key() core.ReplicaKey {
	return core.ReplicaKey{ID: n.cfg.ID, Directory: n.cfg.Directory}
}

func (n *Node) log() *slog.Logger {
	return cmp.Or(n.cfg.Logger, slog.Default()).With("node", int(n.cfg.ID))
}

// Close stops the node, which stays a member. A leader resigns first.
func (n *Node) Close() error {
	n.node.Close()
	<-n.done
	return n.Err()
}

// Done is closed when the node has stopped, by Close or after a failure.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err returns the failure that stopped the node, or nil.
func (n *Node) Err() error { return n.node.Err() }

// Query answers a query from this node's machine, after the machine has applied every command that completed before
// the call. It is linearizable, and writes nothing to the log.
func (n *Node) Query(ctx context.Context, query []byte) ([]byte, error) {
	if err := n.barrier(ctx); err != nil {
		return nil, err
	}
	return n.QueryStale(query)
}

// QueryStale answers a query from this node's machine immediately, even without a leader. The answer may be
// arbitrarily stale, and may go back in time after a restart.
func (n *Node) QueryStale(query []byte) ([]byte, error) {
	result, ok := n.machine.Query(query)
	if !ok {
		return nil, ErrStopped
	}
	return result, nil
}

// barrier waits until this node has applied everything that was committed before the call.
func (n *Node) barrier(ctx context.Context) error {
	offset, err := n.doForOffset(ctx, message{kind: kindRead})
	if err != nil {
		return err
	}
	return n.node.WaitApplied(ctx, offset)
}

// awaitLog waits until this node's log, and so its voter set, has everything that was committed before the call.
// It waits for no state machine.
func (n *Node) awaitLog(ctx context.Context) error {
	offset, err := n.doForOffset(ctx, message{kind: kindRead})
	if err != nil {
		return err
	}
	return n.await(ctx, "the log to catch up", func(s node.State) bool { return int64(s.HighWatermark) >= offset })
}

// await polls the node's state until it satisfies a condition.
func (n *Node) await(ctx context.Context, what string, reached func(node.State) bool) error {
	for wait := time.Millisecond; !reached(n.node.State()); wait = min(2*wait, 10*time.Millisecond) {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		case <-n.node.Done():
			return ErrStopped
		}
	}
	return nil
}

// Snapshot takes a snapshot on this node now, and returns when it is durable.
func (n *Node) Snapshot(ctx context.Context) error {
	_, err := n.node.Snapshot(ctx)
	return err
}

// Backup writes a verified copy of the state to a new or empty directory, for [Config].Restore. It holds
// every command that completed before the call.
func (n *Node) Backup(ctx context.Context, dir string) error {
	if err := n.awaitLog(ctx); err != nil {
		return err
	}
	_, err := recovery.Backup(n.cfg, dir)
	return err
}

// currentLeadership returns a context that ends when the leader changes.
func (n *Node) currentLeadership() context.Context {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leadership
}

func (n *Node) leaderChanged() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.endLeadership()
	n.leadership, n.endLeadership = context.WithCancel(context.Background())
}

// machine implements [node.Machine].
type machine struct{ n *Node }

func (m machine) Apply(b node.Batch) error {
	for _, r := range b.Records {
		if err := m.n.machine.Apply(r.Offset, r.Value); err != nil {
			return err
		}
	}
	return nil
}

func (m machine) Snapshot() (func(node.SnapshotWriter) error, error) {
	write, err := m.n.machine.Snapshot()
	return func(w node.SnapshotWriter) error {
		return write(func(record []byte) error { return w.Append([][]byte{record}) })
	}, err
}

func (m machine) Load(r node.SnapshotReader) error { return m.n.machine.Load(r.Records) }

func (m machine) LeaderChange(l node.Leadership) {
	if l.Leader != core.NoReplica {
		m.n.log().Info("new leader", "leader", int(l.Leader), "epoch", l.Epoch)
	}
	m.n.leaderChanged()
}
