package loop

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/node/observe"
)

// A turn takes operations from their queues, and gives them to the core. All appends that wait become one input, and so one
// batch with one flush and one round trip. They accumulate while a batch is in flight ([core.Replica.Busy], [batcher]).

// Limits on a group of appends that is passed to the core as one input. A single append may exceed them.
const (
	groupRecords = 1000
	groupBytes   = 1 << 20
)

// appendGroup is the appends of one input. records holds theirs, in order.
type appendGroup struct {
	ops     []*Op
	records [][]byte
	size    int
}

// newGroup returns an empty group with room for the appends that wait now.
func (st *stepper) newGroup() appendGroup {
	waiting := min(1+len(st.appends), groupRecords)
	return appendGroup{ops: make([]*Op, 0, waiting), records: make([][]byte, 0, waiting)}
}

func (g *appendGroup) add(op *Op) {
	g.ops = append(g.ops, op)
	g.records = append(g.records, op.records...)
	g.size += op.size
}

// append passes op and the appends that wait behind it to the core, in as few groups as the limits allow.
func (st *stepper) append(op *Op) error {
	maxBytes := min(groupBytes, cmp.Or(st.cfg.Core.MaxBatchBytes, groupBytes))
	maxRecords := min(groupRecords, cmp.Or(st.cfg.Core.MaxBatchRecords, groupRecords))
	group := st.newGroup()
	for ; op != nil; op = st.next() {
		if !st.take(op) || !op.collectRecords() {
			continue
		}
		exceedsBytes := group.size+op.size > maxBytes
		exceedsRecords := len(group.records)+len(op.records) > maxRecords
		if len(group.ops) > 0 && (exceedsBytes || exceedsRecords) {
			observe.If(exceedsBytes, observe.FullGroup)
			if err := st.requestAppend(&group); err != nil {
				op.stop(false)
				return err
			}
			group = st.newGroup()
		}
		if op.sequence != nil && op.sequence.broken != nil { // checked only now, since that request may have broken it
			op.fail(op.sequence.broken)
			continue
		}
		group.add(op)
		if len(op.records) > groupRecords {
			break // flush it while further large appends arrive
		}
	}
	if len(group.ops) == 0 {
		return nil
	}
	return st.requestAppend(&group)
}

func (st *stepper) requestAppend(g *appendGroup) error {
	return st.request(core.Input{Kind: core.InputAppend, Records: g.records}, g.ops...)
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

// refuseOverflow fails the oldest appends while the queue is full and the leader commits nothing.
func (st *stepper) refuseOverflow() {
	for st.replica.Stuck() && len(st.appends) == cap(st.appends) {
		if op := <-st.appends; op.taken.CompareAndSwap(false, true) {
			reason := fmt.Sprintf("the leader is not committing, and the limit of %d queued writes is reached: retry later", cap(st.appends))
			op.fail(&Failure{Code: core.ThrottlingQuotaExceeded, Leader: st.id, Reason: reason})
		}
	}
}

// next returns another queued append, or nil.
func (st *stepper) next() *Op {
	select {
	case op := <-st.appends:
		return op
	default:
		return nil
	}
}

// take claims a dequeued operation. It returns false if the caller has withdrawn it, or if it is for
// another epoch.
func (st *stepper) take(op *Op) bool {
	if !op.taken.CompareAndSwap(false, true) {
		return false
	}
	if op.epoch == 0 {
		return true
	}
	s := st.replica.State()
	if op.epoch != int32(s.Epoch) {
		op.fail(&Failure{Code: core.NotLeaderOrFollower, Leader: s.Leader})
		return false
	}
	return true
}

// submitted gives the core a read, or a change of the voter set.
func (st *stepper) submitted(op *Op) error {
	if !st.take(op) {
		return nil
	}
	isOutdated := op.from != nil && op.from != st.replica.VoterSet()
	if s := st.replica.State(); isOutdated && s.Role == core.Leader { // the core refuses it in any other role
		op.fail(&Failure{Code: core.RequestTimedOut, Leader: s.Leader, Reason: "another voter change is in progress"})
		return nil
	}
	in := core.Input{Kind: core.InputRead}
	if op.change != nil {
		in = *op.change
	}
	return st.request(in, op)
}

// request gives the core one input for a group of operations, which then share its result.
func (st *stepper) request(in core.Input, group ...*Op) error {
	st.client++
	st.waiting[st.client] = group
	in.Client = st.client
	return st.step(&input{Input: in})
}
