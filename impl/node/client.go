package node

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/loop"
)

// Propose appends records in one batch, and waits until they are committed and this node's state machine has
// applied them. It returns the offset of the first record and the epoch of the batch. Other nodes apply the records
// asynchronously.
//
// Errors are of type [*OpError]. ErrNotLeader: retry at its Leader, if known. ErrBusy: retry later.
// ErrTooLarge: the records do not fit into one batch. In these cases nothing was written, unless the
// error is also ErrUnknown: then the records may be committed, now or later. The same holds if the
// context ends while they are in flight.
//
// If the node is at capacity, Propose blocks until there is room or the context ends. It returns ErrBusy if the
// leader is not committing and MaxPendingAppends appends are waiting. The caller must not modify the records during
// the call, or after an error.
func (n *Node) Propose(ctx context.Context, records [][]byte) (offset int64, epoch int32, err error) {
	return n.propose(ctx, 0, records)
}

// ProposeIn is like [Node.Propose], but fails with ErrNotLeader in any other epoch. A caller that derives records
// from its machine's state can use it to rule out intervening records from another leader. [Leadership] reports
// when the machine is up to date in an epoch.
func (n *Node) ProposeIn(ctx context.Context, epoch int32, records [][]byte) (offset int64, err error) {
	offset, _, err = n.propose(ctx, epoch, records)
	return offset, err
}

// ProposeAll is [Node.ProposeIn] of several batches. It submits each without waiting for the
// earlier ones. If one fails, no later one is written, but earlier ones may have been.
func (n *Node) ProposeAll(ctx context.Context, epoch int32, batches iter.Seq[[][]byte]) (err error) {
	var pending []*loop.Op
	var failure *loop.Failure
	sequence := new(loop.Sequence)
	for records := range batches {
		var op *loop.Op
		op, failure = n.loop.NewAppend(epoch, records, sequence)
		if failure != nil {
			break
		}
		n.recordPropose(records) // the caller gets no result for a single batch, so none is recorded
		failure = n.loop.Submit(ctx, op)
		if failure != nil {
			break
		}
		pending = append(pending, op)
	}
	for _, op := range slices.Backward(pending) { // so that the earliest error wins
		failure = cmp.Or(n.loop.Await(ctx, op).Err, failure)
	}
	return opError(failure)
}

// ProposeShared is [Node.Propose] on behalf of several writers, who may add records for as long as the leader is busy
// with an earlier batch. The node calls collect at most once, when it starts the next one. That must return at once and
// not call the node. If ctx ends, it may still be called afterwards.
//
// After a success, call returned when all writers have their results. The next batch waits up to a millisecond for that,
// since they often write again together.
func (n *Node) ProposeShared(ctx context.Context, collect func() [][]byte) (offset int64, returned func(), err error) {
	var proposed []uint64
	r := n.loop.Do(ctx, n.loop.NewSharedAppend(func() [][]byte {
		records := collect()
		proposed = n.recordPropose(records)
		return records
	}))
	if r.Err == nil || !r.Err.Unknown { // otherwise collect may be running
		n.recordResult(proposed, r)
	}
	return r.Offset, func() { n.loop.Returned(r) }, opError(r.Err)
}

func (n *Node) propose(ctx context.Context, epoch int32, records [][]byte) (int64, int32, error) {
	op, err := n.loop.NewAppend(epoch, records, nil)
	if err != nil {
		return 0, 0, opError(err)
	}
	proposed := n.recordPropose(records)
	r := n.loop.Do(ctx, op)
	n.recordResult(proposed, r)
	return r.Offset, r.Epoch, opError(r.Err)
}

// Read is a barrier for linearizable reads: when it returns, this node's state machine has applied
// everything that was acknowledged before the call. It costs one round of messages, which concurrent
// reads share. offset is the end of the committed log. Only the leader can serve it.
// Errors are those of [Node.Propose], but never ErrUnknown.
//
// It writes nothing, unless the leader's requests reach no majority. It then commits [Config].NoOp, or waits if there is none.
func (n *Node) Read(ctx context.Context) (offset int64, err error) {
	return n.read(ctx, loop.NewRead)
}

// ReadIndex is [Node.Read] without waiting for this node's state machine, unless it needs a commit.
func (n *Node) ReadIndex(ctx context.Context) (offset int64, err error) {
	return n.read(ctx, loop.NewReadIndex)
}

// CommitLatency returns the least time that this leader's recent appends have taken to commit, without any wait for the
// machine. It returns 0 at other nodes.
func (n *Node) CommitLatency() time.Duration {
	latency, _ := askUnlessStuck(n, (*core.Replica).CommitLatency)
	return time.Duration(latency) * time.Millisecond
}

// WaitApplied waits until this node's machine has applied all records below an offset. With an offset
// from the leader's [Node.Read], it is a barrier for linearizable reads at a follower.
func (n *Node) WaitApplied(ctx context.Context, offset int64) error {
	for {
		advanced := n.applier.advanced()
		if n.applier.applied.Load() >= offset {
			return nil
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			return ctx.Err()
		case <-n.group.Ctx.Done():
			return ErrStopped
		}
	}
}

// StopWaitingForMachine fails the calls of Propose and Read that are committed, and wait only for this node's
// machine. Their error is ErrNotLeader, and for Propose also ErrUnknown.
func (n *Node) StopWaitingForMachine() {
	n.loop.FailCommitted(loop.Failure{Code: core.NotLeaderOrFollower, Leader: n.Leader(), Reason: "this node's state machine is behind"})
}

// TransferLeadership makes another voter the leader, and returns once this node has learned of the new leader. It
// must be called on the leader. Unless the voter is silent, writes are delayed until it has the whole log, for at most a request
// timeout. Errors are [*OpError]: ErrNotLeader, VOTER_NOT_FOUND, and REQUEST_TIMED_OUT if the voter did not catch
// up or another voter was elected.
func (n *Node) TransferLeadership(ctx context.Context, to core.ReplicaID) error {
	if r := n.loop.Do(ctx, loop.NewChange(&core.Input{Kind: core.InputTransferLeadership, Peer: to})); r.Err != nil || to == n.cfg.ID {
		return opError(r.Err)
	}
	for {
		switch s := n.State(); {
		case s.Leader == to:
			return nil
		case s.Leader != core.NoReplica && s.Role != core.Resigned:
			return &OpError{Code: core.RequestTimedOut, Leader: s.Leader, Reason: fmt.Sprintf("node %d was elected instead", s.Leader)}
		}
		if err := n.pause(ctx); err != nil {
			return &OpError{Unknown: true, Leader: core.NoReplica, Cause: err}
		}
	}
}

// opError converts a loop failure to an *OpError, and nil to nil.
func opError(f *loop.Failure) error {
	if f == nil {
		return nil
	}
	return (*OpError)(f)
}
