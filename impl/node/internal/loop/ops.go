package loop

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
	"github.com/quorate/quorate/internal/shared/observe"
)

// Limits on a group of appends that is passed to the core as one input.
const (
	groupRecords = 1000
	groupBytes   = 1 << 20
)

// Op is an append, a change of the voter set, or a read.
type Op struct {
	isAppend bool
	collect  func() [][]byte // if not nil, it supplies the records, of one writer each
	records  [][]byte
	size     int
	epoch    int32          // the epoch required for the append, or 0 for any
	change   *core.Input    // a voter set change, or nil
	from     *core.VoterSet // the voter set required for the change, or nil for any
	early    bool           // the read does not wait for the state machine
	done     chan Result    // buffered, with capacity 1
	taken    atomic.Bool    // set when the loop claims the operation or its caller withdraws it
	sequence *Sequence      // nil unless the append is part of a sequence
}

// Sequence links appends of one writer: after one has failed, the later ones fail too.
type Sequence struct{ broken *Failure }

// Failure describes a failed operation. It has the fields of node.OpError.
type Failure struct {
	Code    core.ErrorCode
	Unknown bool
	Leader  core.ReplicaID
	Reason  string
	Cause   error
}

// Result is the outcome of an operation.
type Result struct {
	Offset int64
	Epoch  int32
	Err    *Failure
	with   *batcher // the other writers of its batch
}

// finished is a result that the core gave in the step in progress.
type finished struct {
	client core.ClientID
	result core.Result
}

// NewRead returns a read barrier.
func NewRead() *Op { return &Op{done: make(chan Result, 1)} }

// NewReadIndex returns a read that does not wait for the state machine.
func NewReadIndex() *Op { return &Op{early: true, done: make(chan Result, 1)} }

// NewChangeOf is NewChange for a change that fails unless from, if not nil, is still the voter set.
func NewChangeOf(from *core.VoterSet, in *core.Input) *Op {
	return &Op{change: in, from: from, done: make(chan Result, 1)}
}

// NewChange returns an operation that changes the voter set.
func NewChange(in *core.Input) *Op { return &Op{change: in, done: make(chan Result, 1)} }

// NewAppend returns an operation that appends records in an epoch, or in any if that is 0. The sequence
// may be nil.
func (n *Loop) NewAppend(epoch int32, records [][]byte, sequence *Sequence) (*Op, *Failure) {
	size, err := checkRecords(records)
	if err != nil {
		return nil, err
	}
	op := n.spareAppend()
	op.records, op.size, op.epoch, op.sequence = records, size, epoch, sequence
	return op, nil
}

// NewSharedAppend returns an append that gets its records when the loop takes it. Pass its result to [Loop.Returned].
func (n *Loop) NewSharedAppend(collect func() [][]byte) *Op {
	op := n.spareAppend()
	op.collect, op.epoch = collect, 0
	return op
}

func (n *Loop) spareAppend() *Op {
	if op, ok := n.spare.Get().(*Op); ok {
		return op
	}
	return &Op{isAppend: true, done: make(chan Result, 1)}
}

// checkRecords returns the size of an append's records.
func checkRecords(records [][]byte) (size int, err *Failure) {
	for _, r := range records {
		if len(r) == 0 {
			// Kafka's reader treats a record without a value as corrupt.
			return 0, &Failure{Code: core.InvalidRequest, Leader: core.NoReplica, Reason: "a record is empty: each needs at least one byte"}
		}
		size += len(r)
	}
	if len(records) == 0 {
		return 0, &Failure{Code: core.InvalidRequest, Leader: core.NoReplica, Reason: "the write has no records"}
	}
	return size, nil
}

// Do submits an operation and waits for its result.
func (n *Loop) Do(ctx context.Context, op *Op) Result {
	if err := n.Submit(ctx, op); err != nil {
		return Result{Err: err}
	}
	return n.Await(ctx, op)
}

// Submit queues an operation. It blocks while the queue is full.
func (n *Loop) Submit(ctx context.Context, op *Op) *Failure {
	queue := n.ops
	if op.isAppend {
		queue = n.appends
	}
	select {
	case queue <- op: // fast path: the queue has room
	default:
		select {
		case queue <- op:
		case <-ctx.Done():
			return &Failure{Leader: core.NoReplica, Cause: ctx.Err()}
		case <-n.group.Ctx.Done():
			return &Failure{Leader: core.NoReplica, Cause: lifecycle.ErrStopped}
		}
	}
	if op.isAppend && !n.busy.Load() {
		n.wakeWorker()
	}
	select {
	case <-n.Ended: // the loop may already have drained the queue
		n.refuseAll()
	default:
	}
	return nil
}

// Await waits for the result of an operation. An append always gets a result, even if the node stops. So it need
// not select on [Loop.Ended], whose lock all writers would contend for. Without any select, a commit costs 5 % less.
func (n *Loop) Await(ctx context.Context, op *Op) Result {
	if op.isAppend && ctx.Done() == nil {
		return n.recycle(op, <-op.done)
	}
	failed := func(unknown bool, cause error) Result {
		return Result{Err: &Failure{Unknown: unknown && op.writes(), Leader: core.NoReplica, Cause: cause}}
	}
	ended := n.Ended
	if op.isAppend {
		ended = nil
	}
	select {
	case r := <-op.done:
		return n.recycle(op, r)
	case <-ctx.Done():
		withdrawn := op.taken.CompareAndSwap(false, true)
		if withdrawn {
			op.records, op.collect = nil, nil // the operation stays in the queue for as long as the leader commits nothing
		}
		return failed(!withdrawn, ctx.Err())
	case <-ended:
		select {
		case r := <-op.done:
			return r
		default:
			return failed(!op.taken.CompareAndSwap(false, true), lifecycle.ErrStopped)
		}
	}
}

// Returned records that the writers of an append have their results.
func (n *Loop) Returned(r Result) {
	if r.with.writerDone() {
		n.wakeWorker()
	}
}

// recycle returns a finished append to the pool.
func (n *Loop) recycle(op *Op, r Result) Result {
	if op.collect == nil {
		n.Returned(r)
	}
	if op.isAppend {
		op.records, op.collect, op.sequence = nil, nil, nil
		op.taken.Store(false)
		n.spare.Put(op)
	}
	return r
}

// append passes all waiting records to the core as one batch, up to a size limit, so that several clients share one
// flush and one round trip. While a batch is in flight, new appends stay in the queue ([core.Replica.Busy],
// [batcher]).
func (l *stepper) append(op *Op) error {
	newGroup := func() ([]*Op, [][]byte, int) {
		waiting := min(1+len(l.appends), groupRecords)
		return make([]*Op, 0, waiting), make([][]byte, 0, waiting), 0
	}
	group, records, size := newGroup()
	cfg := &l.cfg.Core
	maxBytes, maxRecords := min(groupBytes, cmp.Or(cfg.MaxBatchBytes, groupBytes)), min(groupRecords, cmp.Or(cfg.MaxBatchRecords, groupRecords))
	for ; op != nil; op = l.next() {
		if !l.take(op) || !op.collectRecords() {
			continue
		}
		if len(group) > 0 && (size+op.size > maxBytes || len(records)+len(op.records) > maxRecords) {
			observe.If(size+op.size > maxBytes, observe.FullGroup)
			if err := l.request(core.Input{Kind: core.InputAppend, Records: records}, group...); err != nil {
				op.stop(false)
				return err
			}
			group, records, size = newGroup()
		}
		if op.sequence != nil && op.sequence.broken != nil {
			op.fail(op.sequence.broken)
			continue
		}
		group, records, size = append(group, op), append(records, op.records...), size+op.size
		if len(op.records) > groupRecords {
			break // flush it while further large appends arrive
		}
	}
	if len(group) == 0 {
		return nil
	}
	return l.request(core.Input{Kind: core.InputAppend, Records: records}, group...)
}

// collectRecords gets the records of a shared append. It fails the operation and returns false if they are invalid.
func (op *Op) collectRecords() bool {
	if op.collect == nil {
		return true
	}
	var err *Failure
	op.records = op.collect()
	if op.size, err = checkRecords(op.records); err != nil {
		op.fail(err)
	}
	return err == nil
}

// refuse fails the oldest appends while the queue is full and the leader commits nothing.
func (l *stepper) refuse() {
	for l.replica.Stuck() && len(l.appends) == cap(l.appends) {
		if op := <-l.appends; op.taken.CompareAndSwap(false, true) {
			op.fail(&Failure{Code: core.ThrottlingQuotaExceeded, Leader: l.id,
				Reason: fmt.Sprintf("the leader is not committing, and the limit of %d queued writes is reached: retry later", cap(l.appends))})
		}
	}
}

// next returns another queued append, or nil.
func (l *stepper) next() *Op {
	select {
	case op := <-l.appends:
		return op
	default:
		return nil
	}
}

// take claims a dequeued operation. It returns false if the caller has withdrawn it, or if it is for
// another epoch.
func (l *stepper) take(op *Op) bool {
	if !op.taken.CompareAndSwap(false, true) {
		return false
	}
	if op.epoch == 0 {
		return true
	}
	s := l.replica.State()
	if op.epoch != int32(s.Epoch) {
		op.fail(&Failure{Code: core.NotLeaderOrFollower, Leader: s.Leader})
		return false // op may already have been reused
	}
	return true
}

// fail fails an operation and the later operations of its sequence.
func (op *Op) fail(err *Failure) {
	if op.sequence != nil {
		op.sequence.broken = err
	}
	op.done <- Result{Err: err}
}

// submitted gives the core a read, or a change of the voter set.
func (l *stepper) submitted(op *Op) error {
	if !l.take(op) {
		return nil
	}
	if s := l.replica.State(); op.from != nil && op.from != l.replica.VoterSet() && s.Role == core.Leader {
		op.fail(&Failure{Code: core.RequestTimedOut, Leader: s.Leader, Reason: "another voter change is in progress"})
		return nil
	}
	in := core.Input{Kind: core.InputRead}
	if op.change != nil {
		in = *op.change
	}
	return l.request(in, op)
}

func (l *stepper) request(in core.Input, group ...*Op) error {
	l.client++
	l.waiting[l.client] = group
	in.Client = l.client
	return l.step(&input{Input: in})
}

// writes reports whether an operation may have an effect.
func (op *Op) writes() bool { return op.isAppend || op.change != nil }

// finish ends the operations that the core completed in this step: failed ones at once, committed ones
// when the machine has applied them.
func (l *stepper) finish() {
	for _, f := range l.results {
		group := l.waiting[f.client]
		delete(l.waiting, f.client)
		offset := int64(f.result.Offset)
		var epoch int32
		for i, op := range group {
			switch {
			case f.result.Error != core.None:
				op.fail(&Failure{
					Code: f.result.Error, Unknown: f.result.Unknown && op.writes(), Leader: l.replica.State().Leader, Reason: f.result.Reason,
				})
			case op.change != nil || op.early:
				op.done <- Result{Offset: offset}
			case !op.isAppend:
				l.committed.add(op, Result{Offset: offset}, offset)
			default:
				if i == 0 {
					epoch, _ = l.cfg.Driver.Log().EpochOf(offset)
					l.batcher = nil
					if !l.replica.Distant() {
						l.batcher = newBatcher(group)
					}
				}
				next := offset + int64(len(op.records)) // op may be reused as soon as it is added
				l.committed.add(op, Result{Offset: offset, Epoch: epoch, with: l.batcher}, next)
				offset = next
			}
		}
	}
	l.results = l.results[:0]
}

// abandon fails the pending operations after the node has stopped.
func (l *stepper) abandon() {
	for _, group := range l.waiting {
		for _, op := range group {
			op.stop(true)
		}
	}
	clear(l.waiting)
	l.committed.abandon()
	l.refuseAll()
}

// stop fails an operation because the node has stopped. Its outcome is unknown if the core has seen it.
func (op *Op) stop(seen bool) {
	op.done <- Result{Err: &Failure{Unknown: seen && op.writes(), Leader: core.NoReplica, Cause: lifecycle.ErrStopped}}
}

// refuseAll fails the operations that are still queued after the loop has ended.
func (n *Loop) refuseAll() {
	for {
		var op *Op
		select {
		case op = <-n.ops:
		case op = <-n.appends:
		default:
			return
		}
		op.stop(false)
	}
}
