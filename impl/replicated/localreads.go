package replicated

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node"
)

// localReads decides how far the machine must be before QueryStale answers. Three invariants hold:
//
//   - An answer includes the log up to replayTo and up to acknowledged. So it lacks no command that the node knew to be
//     committed at its start, and none whose result it has returned since.
//   - Neither offset exceeds what the node's own log has committed, so a query waits for no other node. A write whose commit
//     has not arrived therefore does not return its result.
//   - The exception is a log that has lost records. Queries then fail until a leader has sent them again,
//     and has reported them as committed. A new leader may be unable to do that until it has their acknowledgement.
//
// For example, a follower's machine is stalled at offset 90 when the leader returns the result of offset 99. Once the follower's
// log has committed that, Apply sets acknowledged to 100 and returns. QueryStale waits until the machine has reached 100, and
// sets acknowledged to 0 again.
type localReads struct {
	// replayTo is constant once the node has started. replayed is set when the machine is known to have reached it.
	replayTo int64
	replayed atomic.Bool
	// acknowledged is 0 unless a write has returned before the machine had applied it. Only a query that has waited for
	// its current value clears it.
	acknowledged atomic.Int64
	// lostBelow is 0 unless the node has started with a floor. Every commit that it may have lost lies below this offset, so
	// queries fail until its log has committed that far.
	//
	// For example, it begins as 120, the offset of the floor. If the log reaches the floor by a record of a later epoch, and ends
	// at 110, noteRefill lowers it to that. When the node learns that 110 is committed, a query
	// raises acknowledged to 110, and sets lostBelow to 0.
	lostBelow atomic.Int64
}

// noteRefill lowers lostBelow to the floor, or to the log's end once the log has reached the floor. Both are beyond every
// former commit. An early call keeps later records, which may never be committed, out of that bound.
func (l *localReads) noteRefill(s node.State) {
	end := int64(s.Floor.End)
	if isRefilled := s.Floor == (core.Position{}); isRefilled {
		end = int64(s.LogEnd)
	}
	if old := l.lostBelow.Load(); end < old {
		l.lostBelow.CompareAndSwap(old, end) // if that fails, another call has lowered it
	}
}

// QueryStale answers a query from this node's machine, even without a leader. The answer may be arbitrarily stale,
// but includes every command whose result this node has returned. After a restart it includes the commands that the node
// had stored as committed. After a crash, that may lack those of the last second, until a leader reports them as committed.
// It may lack more if damage has destroyed the node's vote or its file "committed".
//
// It waits for no other node, but up to a fetch timeout for a machine that is busy or replays the log. Then it
// fails with ErrBusy. If damage has cost a restarted node records, it also fails until the node has fetched them, and
// has learned that they are committed. That may need a majority, and the node may also wait for later records that it
// fetched together with its own. If the node restarts between those two steps, or crashes within a second after
// them, its answers may lack those records until a leader reports them as committed.
//
// It fails with ErrStopped while [Node.Close] waits for queries, but calls the machine again afterwards. So
// stop calling it before you close the machine's storage.
func (n *Node) QueryStale(query []byte) ([]byte, error) {
	if !n.callers.begin() {
		return nil, ErrStopped
	}
	defer n.callers.end()
	if n.local.lostBelow.Load() > 0 {
		if err := n.checkRefilled(); err != nil {
			return nil, err
		}
	}
	acknowledged := n.local.acknowledged.Load()
	if n.local.replayed.Load() && acknowledged == 0 {
		if view, ok := n.machine.TryView(); ok { // the usual case, which needs no timer
			return answerQuery(view, query)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), n.stallTimeout())
	defer cancel()
	if needed := max(n.local.replayTo, acknowledged); !n.local.replayed.Load() || acknowledged > 0 {
		if err := n.awaitReplay(ctx, needed); err != nil {
			return nil, err
		}
		n.local.replayed.Store(true)
		n.local.acknowledged.CompareAndSwap(acknowledged, 0)
	}
	view, err := n.machine.View(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: the state machine has not returned from %s", ErrBusy, cmp.Or(n.machine.Call(), "a call"))
	}
	return answerQuery(view, query)
}

// awaitReplay waits until the machine has reached an offset, and has the first state if the node's log has one.
func (n *Node) awaitReplay(ctx context.Context, needed int64) error {
	err := n.node.WaitApplied(ctx, needed)
	if err == nil && n.precedesFirstState() { // the node has crashed before it stored that commit
		needed = int64(n.node.State().LogEnd)
		err = n.node.WaitApplied(ctx, needed)
	}
	if err == nil || err == ErrStopped {
		return err
	}
	return n.withTrouble(fmt.Errorf("%w: the state machine has applied the log only up to offset %d of %d",
		ErrBusy, n.node.State().Applied, needed))
}

// checkRefilled fails until the log has committed what the node may have lost. It then makes queries wait for those records.
func (n *Node) checkRefilled() error {
	n.local.noteRefill(n.node.State())
	if !n.acknowledge(n.local.lostBelow.Load()) {
		return n.withTrouble(fmt.Errorf("%w: the node has not fetched its lost records again, or their commit", ErrBusy))
	}
	n.local.lostBelow.Store(0)
	return nil
}

// awaitOwn waits until local reads include the commands that the leader's machine had at an offset. If this node's
// machine is stalled or ctx ends, it is enough that the node can acknowledge them.
func (n *Node) awaitOwn(ctx context.Context, offset int64) error {
	if offset == 0 || n.node.State().Applied >= offset {
		return nil
	}
	if isKnownToLag := n.stall.Load() != nil || n.local.acknowledged.Load() > n.node.State().Applied; !isKnownToLag {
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
	raise(&n.local.acknowledged, offset)
	return true
}

// raise stores an offset, unless a higher one is stored. Calls can end in another order than that of the log.
func raise(highest *atomic.Int64, offset int64) {
	for old := highest.Load(); old < offset && !highest.CompareAndSwap(old, offset); {
		old = highest.Load()
	}
}
