package loop

import (
	"context"
	"sync/atomic"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// A client's side of an operation. It queues an Op (Submit), and waits for its Result (Await). Meanwhile:
//
//	queued ──► taken by a turn (appends.go) ──► completed by the core (results.go) ──► applied (committed.go)
//
// Invariants:
//
//   - Op.taken decides between the loop and a caller that gives up. If the caller wins, the operation has no effect.
//     If the loop wins, the outcome of a write is unknown until its result arrives.
//   - An append gets at most one result. It gets one unless it is withdrawn, even if the node stops.
//   - An append is reused only after its caller has received that result. So the loop must not touch it after sending one.

// Op is an append, a change of the voter set, or a read.
type Op struct {
	done  chan Result // buffered, with capacity 1
	taken atomic.Bool // set when the loop claims the operation or its caller withdraws it

	// An append.
	isAppend bool
	records  [][]byte
	size     int             // of the records, in bytes
	collect  func() [][]byte // if not nil, it supplies the records, of one writer each
	epoch    int32           // the epoch that it requires, or 0 for any
	sequence *Sequence       // nil unless it is part of a sequence

	// A change of the voters.
	change *core.Input
	from   *core.VoterSet // the voter set that it requires, or nil for any

	// A read, which is any other operation.
	early bool // it does not wait for the state machine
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
func (l *Loop) NewAppend(epoch int32, records [][]byte, sequence *Sequence) (*Op, *Failure) {
	size, err := checkRecords(records)
	if err != nil {
		return nil, err
	}
	op := l.spareAppend()
	op.records, op.size = records, size
	op.epoch = epoch
	op.sequence = sequence
	return op, nil
}

// NewSharedAppend returns an append that gets its records when the loop takes it. Pass its result to [Loop.Returned].
func (l *Loop) NewSharedAppend(collect func() [][]byte) *Op {
	op := l.spareAppend()
	op.collect, op.epoch = collect, 0
	return op
}

func (l *Loop) spareAppend() *Op {
	if op, ok := l.spare.Get().(*Op); ok {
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
func (l *Loop) Do(ctx context.Context, op *Op) Result {
	if err := l.Submit(ctx, op); err != nil {
		return Result{Err: err}
	}
	return l.Await(ctx, op)
}

// Submit queues an operation. It blocks while the queue is full.
func (l *Loop) Submit(ctx context.Context, op *Op) *Failure {
	queue := l.ops
	if op.isAppend {
		queue = l.appends
	}
	select {
	case queue <- op: // fast path: the queue has room
	default:
		select {
		case queue <- op:
		case <-ctx.Done():
			return &Failure{Leader: core.NoReplica, Cause: ctx.Err()}
		case <-l.group.Ctx.Done():
			return &Failure{Leader: core.NoReplica, Cause: lifecycle.ErrStopped}
		}
	}
	if op.isAppend && !l.busy.Load() { // workers wait on the other queue themselves
		l.wakeWorker()
	}
	select {
	case <-l.Ended: // the loop may already have drained the queue
		l.refuseAll()
	default:
	}
	return nil
}

// Await waits for the result of an operation. An append always gets a result, even if the node stops. So it need
// not select on [Loop.Ended], whose lock all writers would contend for. Without any select, a commit costs 5 % less.
func (l *Loop) Await(ctx context.Context, op *Op) Result {
	if op.isAppend && ctx.Done() == nil {
		return l.recycle(op, <-op.done)
	}
	failed := func(unknown bool, cause error) Result {
		return Result{Err: &Failure{Unknown: unknown && op.writes(), Leader: core.NoReplica, Cause: cause}}
	}
	ended := l.Ended
	if op.isAppend {
		ended = nil
	}
	select {
	case r := <-op.done:
		return l.recycle(op, r)
	case <-ctx.Done():
		withdrawn := op.taken.CompareAndSwap(false, true)
		if withdrawn {
			op.records, op.collect = nil, nil // the operation stays in the queue for as long as the leader commits nothing
		}
		return failed(!withdrawn, ctx.Err())
	case <-ended:
		select {
		case r := <-op.done: // both were ready
			return r
		default:
			return failed(!op.taken.CompareAndSwap(false, true), lifecycle.ErrStopped)
		}
	}
}

// Returned records that the writers of an append have their results.
func (l *Loop) Returned(r Result) {
	if r.with.writerDone() {
		l.wakeWorker()
	}
}

// recycle returns a finished append to the pool.
func (l *Loop) recycle(op *Op, r Result) Result {
	if op.collect == nil { // the caller of a shared append does that once all its writers have their results
		l.Returned(r)
	}
	if op.isAppend {
		op.records, op.collect, op.sequence = nil, nil, nil
		op.taken.Store(false)
		l.spare.Put(op)
	}
	return r
}

// writes reports whether an operation may have an effect.
func (op *Op) writes() bool { return op.isAppend || op.change != nil }
