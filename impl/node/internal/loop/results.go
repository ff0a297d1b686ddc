package loop

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/node/internal/lifecycle"
)

// An operation ends in one of three ways: the core completes it, the loop refuses it, or the node stops. A write that fails
// after the core has seen it may still be committed, so its failure says whether the outcome is unknown.

// finished is a result that the core gave in the step in progress.
type finished struct {
	client core.ClientID
	result core.Result
}

// finish ends the operations that the core completed in this step, or lets them wait for the state machine.
func (st *stepper) finish() {
	for _, f := range st.results {
		group := st.waiting[f.client] // several appends, or one other operation
		delete(st.waiting, f.client)
		offset := int64(f.result.Offset)
		switch {
		case len(group) == 0: // an input that came without an operation
		case f.result.Error != core.None:
			st.failGroup(group, &f.result)
		case group[0].isAppend:
			st.commitAppends(group, offset)
		case group[0].change != nil || group[0].early:
			group[0].done <- Result{Offset: offset}
		default: // a read, which needs the machine to have applied its offset
			st.committed.add(group[0], Result{Offset: offset}, offset)
		}
	}
	st.results = st.results[:0]
}

func (st *stepper) failGroup(group []*Op, r *core.Result) {
	for _, op := range group {
		op.fail(&Failure{Code: r.Error, Unknown: r.Unknown && op.writes(), Leader: st.replica.State().Leader, Reason: r.Reason})
	}
}

// commitAppends gives each append of a committed group its offset. It returns once the machine has applied its records.
func (st *stepper) commitAppends(group []*Op, offset int64) {
	epoch, _ := st.cfg.Driver.Log().EpochOf(offset)
	st.batcher = nil
	if !st.replica.Distant() { // a distant leader overlaps its batches, and so waits for no writer
		st.batcher = newBatcher(group)
	}
	for _, op := range group {
		next := offset + int64(len(op.records)) // op may be reused as soon as it is added
		st.committed.add(op, Result{Offset: offset, Epoch: epoch, with: st.batcher}, next)
		offset = next
	}
}

// fail fails an operation and the later operations of its sequence.
func (op *Op) fail(err *Failure) {
	if op.sequence != nil {
		op.sequence.broken = err
	}
	op.done <- Result{Err: err}
}

// abandon fails the pending operations after the node has stopped.
func (st *stepper) abandon() {
	for _, group := range st.waiting {
		for _, op := range group {
			op.stop(true)
		}
	}
	clear(st.waiting)
	st.committed.abandon()
	st.refuseAll()
}

// stop fails an operation because the node has stopped. Its outcome is unknown if the core has seen it.
func (op *Op) stop(seen bool) {
	op.done <- Result{Err: &Failure{Unknown: seen && op.writes(), Leader: core.NoReplica, Cause: lifecycle.ErrStopped}}
}

// refuseAll fails the operations that are still queued after the loop has ended.
func (l *Loop) refuseAll() {
	for {
		var op *Op
		select {
		case op = <-l.ops:
		case op = <-l.appends:
		default:
			return
		}
		op.stop(false)
	}
}
