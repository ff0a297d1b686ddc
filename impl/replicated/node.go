package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/flow"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Errors, for errors.Is. Check ErrUnknown first: it accompanies other errors, such as that of a context.
var (
	// ErrUnknown means that the operation may have taken effect, or may still do so. An operation that fails
	// without ErrUnknown has no effect.
	ErrUnknown = node.ErrUnknown
	// ErrStopped means that the node has stopped. [Node.Err] returns the cause.
	ErrStopped = node.ErrStopped
	// ErrBusy means that too many commands from [Node.Submit] are pending, or that the machine cannot answer
	// [Node.QueryStale] yet.
	ErrBusy = node.ErrBusy
	// ErrTooLarge means that a command exceeds 4 MiB. Together with ErrUnknown, it means that the command was
	// executed and its result exceeds 4 MiB.
	ErrTooLarge = errors.New("the limit of 4 MiB is exceeded")
	// ErrNoMajority means that a change of the voters was refused, because too few of the remaining ones are running.
	ErrNoMajority = node.ErrNoMajority
	// ErrNotLeader means that the node does not lead in the epoch that [Node.ApplyAsLeader] was given.
	ErrNotLeader = node.ErrNotLeader
	// ErrSession means that the session has expired, never existed, or has moved past the sequence number.
	ErrSession = errors.New("the session cannot execute the command")
)

// Node is a running member of a cluster. Its methods are safe for concurrent use. They wait for a leader
// and retry until their context ends, so give it a deadline.
type Node struct {
	cfg      node.Config
	observer bool // Config.Observer
	node     replica
	started  chan struct{} // closed when the first underlying node has started
	machine  *session.Machine
	groups   groups
	reads    forwarder
	writes   forwarder
	stream   stream
	done     chan struct{}
	// machineHasReturned is set once the node has stopped, and its last call of the machine has returned.
	machineHasReturned atomic.Bool

	lag                  logLag
	window               *flow.Window
	measuresTrip         atomic.Bool
	meter                flow.Meter   // of this node's machine
	leaderCost           atomic.Int64 // as the leader has reported it to this follower, or 0
	leaderTakesLongCalls atomic.Bool  // as its last response has shown

	stall  atomic.Pointer[string] // explains a stall of the machine, or is nil
	local  localReads
	source source
	// whyNoSession is the latest failure of an attempt to open a session, until that has ended.
	whyNoSession atomic.Pointer[string]
	// Each counts the failures of one kind of call, since its last success.
	failedWrites, failedReads failures

	callers  callers
	rollback *rollback

	appliedTo        int64 // the end of the last batch or snapshot that the machine was given; only its goroutine uses it
	checkpoints      checkpoints
	deferredSnapshot atomic.Pointer[func()] // resumes the queries that wait for it, or is nil
	missedDigests    missedDigests

	lacksResultsBelow atomic.Int64 // see resultsFromFile; 0 without it
	pulling           iolock.Mutex // held while another node's state is staged

	// leadership ends when the leader changes or the node stops.
	mu            sync.Mutex
	leadership    context.Context // guarded by mu
	endLeadership context.CancelFunc
	term          term // guarded by mu
}

func (n *Node) key() core.ReplicaKey {
	return core.ReplicaKey{ID: n.cfg.ID, Directory: n.cfg.Directory}
}

func (n *Node) log() *slog.Logger {
	return cmp.Or(n.cfg.Logger, slog.Default()).With("node", int(n.cfg.ID))
}

// Close stops the node, which stays a member. A leader resigns first. Once Close has returned nil, no method of the machine
// runs, so its storage may be closed. Only a later [Node.QueryStale] calls it again.
//
// If a method does not return within two seconds, Close releases the directory and the address anyway, and returns an error.
// Once the method has returned, a further call of Close succeeds.
func (n *Node) Close() error {
	n.node.Close()
	<-n.done
	if err := n.Err(); errors.Is(err, node.ErrMachineBusy) && !n.machineHasReturned.Load() {
		return err // it has waited long enough
	}
	err := n.failure()
	if stuck := n.awaitCallers(); stuck != nil {
		return errors.Join(err, stuck)
	}
	return err
}

// closeWithin is Close for a caller with a context, without the wait for queries and backups. If that ends, the node continues to close.
func (n *Node) closeWithin(ctx context.Context) error {
	go n.node.Close()
	select {
	case <-n.done:
		return n.failure()
	case <-ctx.Done():
		return errors.Join(n.Err(), fmt.Errorf("the node is still closing: %w", ctx.Err()))
	}
}

// failure is Err, except that a machine which was merely busy at the stop is no failure.
func (n *Node) failure() error {
	err := n.Err()
	// errors.Is would also match if the node had failed before, and both errors were joined.
	wasOnlyBusy := errors.Unwrap(err) == node.ErrMachineBusy
	switch {
	case !wasOnlyBusy:
		return err
	case n.machineHasReturned.Load() && n.machine.IsBroken():
		return errors.New("the last call of the state machine has failed after the node had stopped, so its state is invalid")
	}
	return nil
}

// Done is closed when the node has stopped, by Close or after a failure.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err returns the failure that stopped the node, or nil.
func (n *Node) Err() error { return n.node.Err() }

// Snapshot takes a snapshot on this node now, and returns when it is durable or has failed.
func (n *Node) Snapshot(ctx context.Context) error {
	ctx, giveBack := borrow(ctx)
	defer giveBack()
	_, err := n.node.Snapshot(ctx)
	return err
}

// currentLeadership returns a context that ends when the leader changes.
func (n *Node) currentLeadership() context.Context {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leadership
}

// observeLeader ends the current leadership if the leader or the epoch has changed. It returns the one that follows.
func (n *Node) observeLeader() (context.Context, term) {
	n.mu.Lock()
	s := n.node.State()
	now := term{leaderOf(s), s.Epoch}
	changed := now != n.term
	if changed {
		n.term = now
		n.window.Reset()
		n.leaderCost.Store(0)
		n.leaderTakesLongCalls.Store(false)
		n.endLeadership()
		n.leadership, n.endLeadership = context.WithCancel(context.Background())
	}
	leadership := n.leadership
	n.mu.Unlock()
	if changed && now.leader >= 0 {
		n.log().Info("new leader", "leader", now.leader, "epoch", int(now.epoch))
	}
	return leadership, now
}

// term is a leader, or -1, with its epoch.
type term struct {
	leader int
	epoch  core.Epoch
}

// leaderOf returns the leader in a state, or -1.
func leaderOf(s node.State) int {
	if s.Role != core.Leader && s.Role != core.Follower {
		return -1
	}
	return int(s.Leader)
}
