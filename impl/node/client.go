package node

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
)

// Limits of a group of appends that the core gets as one.
const (
	groupRecords = 1000
	groupBytes   = 1 << 20
)

// clientOp is an append, a change of the voter set, or a read.
type clientOp struct {
	records  [][]byte
	size     int
	epoch    int32             // in which the append is to happen, 0: any
	change   *core.Input       // of the voter set, nil: it is none
	done     chan clientResult // room for one
	taken    atomic.Bool       // by the loop, or back by who asked
	sequence *sequence         // of appends that it is one of, nil: of none
}

// sequence are appends of one writer that mean nothing without those before them.
type sequence struct{ broken error } // why one was refused; of the loop only

// ops are appends that are over, to be used again.
var ops = sync.Pool{New: func() any { return &clientOp{done: make(chan clientResult, 1)} }}

type clientResult struct {
	offset int64
	epoch  int32
	err    error
	with   *batcher // the other writers of its batch
}

// finished is a result that the core gave in the step in progress.
type finished struct {
	client core.ClientID
	result core.Result
}

// Propose appends records, all in one batch, and returns the offset of the first and the
// epoch of the batch when they are committed and the state machine of this node has
// applied them. Other nodes apply them too, sooner or later.
//
// Errors are of type [*OpError]. ErrNotLeader: retry at its Leader, if known. ErrBusy: retry later.
// ErrTooLarge: the records do not fit into one batch. In these cases nothing was written, unless the
// error is also ErrUnknown: then the records may be committed, now or later. The same holds if the
// context ends while they are in flight.
//
// While the node has as much to do as it can take, Propose waits for its turn, until the
// context ends. It is ErrBusy if the leader commits nothing and MaxPendingAppends wait. The records
// must not be changed, even after an error.
func (n *Node) Propose(ctx context.Context, records [][]byte) (offset int64, epoch int32, err error) {
	return n.propose(ctx, 0, records)
}

// ProposeIn is like [Node.Propose], but fails with ErrNotLeader in any other epoch. A caller that
// derives records from its machine's state can so rule out another leader's records in between.
// [Leadership] reports when the machine is up to date in an epoch.
func (n *Node) ProposeIn(ctx context.Context, epoch int32, records [][]byte) (offset int64, err error) {
	offset, _, err = n.propose(ctx, epoch, records)
	return offset, err
}

// ProposeAll is [Node.ProposeIn] of several batches. It hands each over while those before it are
// under way. When one fails, none after it happens, but those before it may have.
func (n *Node) ProposeAll(ctx context.Context, epoch int32, batches iter.Seq[[][]byte]) (err error) {
	var under []*clientOp
	r := new(sequence)
	for records := range batches {
		var op *clientOp
		if op, err = appending(epoch, records); err != nil {
			break
		}
		op.sequence = r
		if err = n.submit(ctx, op); err != nil {
			break
		}
		under = append(under, op)
	}
	for i := len(under) - 1; i >= 0; i-- { // who is in front is over before
		err = cmp.Or(n.await(ctx, under[i]).err, err)
	}
	return err
}

func (n *Node) propose(ctx context.Context, epoch int32, records [][]byte) (int64, int32, error) {
	op, err := appending(epoch, records)
	if err != nil {
		return 0, 0, err
	}
	r := n.do(ctx, op)
	return r.offset, r.epoch, r.err
}

// appending is the operation that appends records.
func appending(epoch int32, records [][]byte) (*clientOp, error) {
	size := 0
	for _, r := range records {
		if len(r) == 0 {
			// Kafka's reader takes a record without a value for a broken one.
			return nil, &OpError{Code: core.InvalidRequest, Leader: core.NoReplica, Reason: "a record is empty: each needs at least one byte"}
		}
		size += len(r)
	}
	if len(records) == 0 {
		return nil, &OpError{Code: core.InvalidRequest, Leader: core.NoReplica, Reason: "the write has no records"}
	}
	op := ops.Get().(*clientOp)
	op.records, op.size, op.epoch = records, size, epoch
	return op, nil
}

// Read is a barrier for linearizable reads: when it returns, this node's state machine has applied
// everything that was acknowledged before the call. It costs one round of messages, which concurrent
// reads share, and no write. offset is the end of the committed log. Only the leader can serve it.
// Errors are those of [Node.Propose], but never ErrUnknown.
func (n *Node) Read(ctx context.Context) (offset int64, err error) {
	r := n.do(ctx, &clientOp{done: make(chan clientResult, 1)})
	return r.offset, r.err
}

func (n *Node) do(ctx context.Context, op *clientOp) clientResult {
	if err := n.submit(ctx, op); err != nil {
		return clientResult{err: err}
	}
	return n.await(ctx, op)
}

// submit puts an operation where the loop takes it.
func (n *Node) submit(ctx context.Context, op *clientOp) error {
	queue := n.ops
	if op.records != nil {
		queue = n.appends
	}
	select {
	case queue <- op: // there is room, most of the time
	default:
		select {
		case queue <- op:
		case <-ctx.Done():
			return &OpError{Leader: core.NoReplica, Cause: ctx.Err()}
		case <-n.ctx.Done():
			return &OpError{Leader: core.NoReplica, Cause: ErrStopped}
		}
	}
	if op.records != nil && !n.busy.Load() {
		n.wakeLoop()
	}
	select {
	case <-n.ended: // the loop may have looked before
		n.refuseAll()
	default:
	}
	return nil
}

// await waits for the result of an operation. An append always gets one, also when the node stops, and
// waiting without a select saves a twentieth of a commit's cost.
func (n *Node) await(ctx context.Context, op *clientOp) clientResult {
	if op.records != nil && ctx.Done() == nil {
		return n.over(op, <-op.done)
	}
	failed := func(unknown bool, cause error) clientResult {
		return clientResult{err: &OpError{Unknown: unknown && op.writes(), Leader: core.NoReplica, Cause: cause}}
	}
	select {
	case r := <-op.done:
		return n.over(op, r)
	case <-ctx.Done():
		return failed(!op.taken.CompareAndSwap(false, true), ctx.Err())
	case <-n.ended:
		select {
		case r := <-op.done:
			return r
		default:
			return failed(!op.taken.CompareAndSwap(false, true), ErrStopped)
		}
	}
}

// over returns a finished append to the pool.
func (n *Node) over(op *clientOp, r clientResult) clientResult {
	if r.with.returns() {
		n.wakeLoop()
	}
	if op.records != nil {
		op.records, op.sequence = nil, nil
		op.taken.Store(false)
		ops.Put(op)
	}
	return r
}

// append gives the core all records that wait, in one batch up to a limit: they share a flush and
// the way to the followers. This is where the records of several clients come together. While a
// batch is under way, the loop leaves those that come in the queue ([core.Replica.Busy], [gathering]).
func (l *loop) append(op *clientOp) error {
	waiting := 1 + len(l.n.appends)
	group, records, size := make([]*clientOp, 0, waiting), make([][]byte, 0, waiting), 0
	cfg := &l.n.coreCfg
	maxBytes, maxRecords := min(groupBytes, cmp.Or(cfg.MaxBatchBytes, groupBytes)), min(groupRecords, cmp.Or(cfg.MaxBatchRecords, groupRecords))
	for ; op != nil; op = l.next() {
		if !l.take(op) {
			continue
		}
		if len(group) > 0 && (size+op.size > maxBytes || len(records)+len(op.records) > maxRecords) {
			if err := l.request(core.Input{Kind: core.InputAppend, Records: records}, group...); err != nil {
				op.stop(false)
				return err
			}
			group, records, size = nil, nil, 0
		}
		if op.sequence != nil && op.sequence.broken != nil {
			op.fail(op.sequence.broken)
			continue
		}
		group, records, size = append(group, op), append(records, op.records...), size+op.size
		if len(op.records) > groupRecords {
			break // it is flushed while more of the kind come
		}
	}
	if len(group) == 0 {
		return nil
	}
	return l.request(core.Input{Kind: core.InputAppend, Records: records}, group...)
}

// refuse keeps no more clients waiting for a leader that does not commit than it may have appends under
// way.
func (l *loop) refuse() {
	for l.replica.Stuck() && len(l.n.appends) == cap(l.n.appends) {
		if op := <-l.n.appends; op.taken.CompareAndSwap(false, true) {
			op.fail(&OpError{Code: core.ThrottlingQuotaExceeded, Leader: l.n.cfg.ID,
				Reason: fmt.Sprintf("the leader is not committing, and the limit of %d queued writes is reached: retry later", cap(l.n.appends))})
		}
	}
}

// next returns another queued append, or nil.
func (l *loop) next() *clientOp {
	select {
	case op := <-l.n.appends:
		return op
	default:
		return nil
	}
}

// take takes an operation from the queue; false if it is over: its client has gone, or
// this is not its epoch.
func (l *loop) take(op *clientOp) bool {
	if !op.taken.CompareAndSwap(false, true) {
		return false
	}
	if op.epoch == 0 {
		return true
	}
	s := l.replica.State()
	if op.epoch != int32(s.Epoch) {
		op.fail(&OpError{Code: core.NotLeaderOrFollower, Leader: s.Leader})
		return false // without a look at the operation, which may be another one already
	}
	return true
}

// fail ends an operation, and those after it in its row.
func (op *clientOp) fail(err error) {
	if op.sequence != nil {
		op.sequence.broken = err
	}
	op.done <- clientResult{err: err}
}

// clientOp gives the core a read, or a change of the voter set.
func (l *loop) clientOp(op *clientOp) error {
	if !l.take(op) {
		return nil
	}
	in := core.Input{Kind: core.InputRead}
	if op.change != nil {
		in = *op.change
	}
	return l.request(in, op)
}

func (l *loop) request(in core.Input, group ...*clientOp) error {
	l.client++
	l.waiting[l.client] = group
	in.Client = l.client
	return l.step(&input{Input: in})
}

// writes reports whether an operation may have an effect.
func (op *clientOp) writes() bool { return op.records != nil || op.change != nil }

// finish ends the operations that the core completed in this step: failed ones at once, committed ones
// when the machine has applied them.
func (l *loop) finish() {
	for _, f := range l.results {
		group := l.waiting[f.client]
		delete(l.waiting, f.client)
		offset := int64(f.result.Offset)
		var epoch int32
		for i, op := range group {
			switch {
			case f.result.Error != core.None:
				op.fail(&OpError{
					Code: f.result.Error, Unknown: f.result.Unknown && op.writes(), Leader: l.replica.State().Leader, Reason: f.result.Reason,
				})
			case op.change != nil:
				op.done <- clientResult{offset: offset}
			case op.records == nil:
				l.n.applier.await(op, clientResult{offset: offset}, offset)
			default:
				if i == 0 {
					epoch, _ = l.driver.Log().EpochOf(offset)
					l.batcher = newBatcher(len(group))
				}
				next := offset + int64(len(op.records)) // the operation may be over, and another one, at once
				l.n.applier.await(op, clientResult{offset: offset, epoch: epoch, with: l.batcher}, next)
				offset = next
			}
		}
	}
	l.results = l.results[:0]
}

// abandon ends the operations that wait when the node has ended.
func (l *loop) abandon() {
	for _, group := range l.waiting {
		for _, op := range group {
			op.stop(true)
		}
	}
	clear(l.waiting)
	l.n.applier.abandon()
	l.n.refuseAll()
}

// stop fails an operation because the node has stopped. Its outcome is unknown if the core has seen it.
func (op *clientOp) stop(seen bool) {
	op.done <- clientResult{err: &OpError{Unknown: seen && op.writes(), Leader: core.NoReplica, Cause: ErrStopped}}
}

// refuseAll ends the operations that no loop will take.
func (n *Node) refuseAll() {
	for {
		var op *clientOp
		select {
		case op = <-n.ops:
		case op = <-n.appends:
		default:
			return
		}
		op.stop(false)
	}
}
