package replicated

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/replicated/internal/session"
)

// Query answers a query from this node's machine, after the machine has applied every command that completed before
// the call. It is linearizable, and writes nothing to the log. If ctx ends, the machine's Query may still be running.
func (n *Node) Query(ctx context.Context, query []byte) ([]byte, error) {
	if err := n.barrier(ctx); err != nil {
		return nil, err
	}
	view, err := n.machine.View(ctx)
	if err != nil {
		return nil, n.withTrouble(err)
	}
	if ctx.Done() == nil {
		return answerQuery(view, query)
	}
	type outcome struct {
		result   []byte
		err      error
		panicked any
	}
	done, query := make(chan outcome, 1), bytes.Clone(query)
	go func() {
		var o outcome
		defer func() { o.panicked = recover(); done <- o }()
		o.result, o.err = answerQuery(view, query)
	}()
	select {
	case o := <-done:
		if o.panicked != nil {
			panic(o.panicked) // in the caller's goroutine, where it can be recovered
		}
		return o.result, o.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: the state machine has not returned from Query", ctx.Err())
	}
}

// QueryStale answers a query from this node's machine, even without a leader. The answer may be arbitrarily stale,
// but includes every command whose result this node has returned. After a restart it includes the commands that the node knew to be committed, which after a crash may lack
// those of the last second.
//
// It waits for no other node, but up to a fetch timeout for a machine that is busy or replays the log. Then it
// fails with ErrBusy, as it does while a restarted node fetches the records that damage has cost it.
func (n *Node) QueryStale(query []byte) ([]byte, error) {
	if n.lostRecords.Load() {
		// The node's former commits are among the records that a leader sends it up to its floor.
		if s := n.node.State(); s.Floor != (core.Position{}) || s.HighWatermark < 0 || !n.acknowledge(int64(s.HighWatermark)) {
			return nil, n.withTrouble(fmt.Errorf("%w: the node has not fetched its lost records again", ErrBusy))
		}
		n.lostRecords.Store(false)
	}
	acknowledged := n.acknowledged.Load()
	if n.replayed.Load() && acknowledged == 0 {
		if view, ok := n.machine.TryView(); ok {
			return answerQuery(view, query)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), n.stallTimeout())
	defer cancel()
	if needed := max(n.replayTo, acknowledged); !n.replayed.Load() || acknowledged > 0 {
		if err := n.node.WaitApplied(ctx, needed); err == ErrStopped {
			return nil, err
		} else if err != nil {
			return nil, n.withTrouble(fmt.Errorf("%w: the state machine has applied the log only up to offset %d of %d", ErrBusy, n.node.State().Applied, needed))
		}
		n.replayed.Store(true)
		n.acknowledged.CompareAndSwap(acknowledged, 0)
	}
	view, err := n.machine.View(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: the state machine has not returned from %s", ErrBusy, cmp.Or(n.machine.Call(), "a call"))
	}
	return answerQuery(view, query)
}

// awaitOwn waits until local reads include the commands that the leader's machine had at an offset. If this node's
// machine is stalled or ctx ends, it is enough that the node can acknowledge them.
func (n *Node) awaitOwn(ctx context.Context, offset int64) error {
	if offset == 0 || n.node.State().Applied >= offset {
		return nil
	}
	if isKnownToLag := n.stall.Load() != nil || n.acknowledged.Load() > n.node.State().Applied; !isKnownToLag {
		ctx, cancel := context.WithTimeout(ctx, n.stallTimeout()/4)
		defer cancel()
		if n.node.WaitApplied(ctx, offset) == nil {
			return nil
		}
	}
	if n.await(ctx, "the commit", func(node.State) bool { return n.acknowledge(offset) }) != nil {
		return n.opError(cmp.Or(ctx.Err(), ErrStopped), reasonCommitUnknown, true)
	}
	return nil
}

// acknowledge makes QueryStale wait until the machine has reached an offset. It refuses if the machine would need
// another node for that.
func (n *Node) acknowledge(offset int64) bool {
	if committedAt(n.node.State()) < offset {
		return false
	}
	raise(&n.acknowledged, offset)
	return true
}

// raise stores an offset, unless a higher one is stored. Calls can end in another order than that of the log.
func raise(highest *atomic.Int64, offset int64) {
	for old := highest.Load(); old < offset && !highest.CompareAndSwap(old, offset); {
		old = highest.Load()
	}
}

func answerQuery(view session.View, query []byte) ([]byte, error) {
	result, ok := view.Query(query)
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
	return n.withTrouble(n.node.WaitApplied(ctx, offset))
}

// withTrouble adds the node's trouble to an error, which may be nil.
func (n *Node) withTrouble(err error) error {
	if err == nil || n.trouble() == "" {
		return err
	}
	return fmt.Errorf("%w: %s", err, n.trouble())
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
