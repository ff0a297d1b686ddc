package explore

// This file has the sink to which a specification passes the successors of a state.

import (
	"math"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// ringSize is the number of successors that are buffered before they are looked up in the table, so that the cache
// misses overlap. A 64-bit mask can select any subset of them.
const ringSize = 64

// Sink receives successors from a specification. Build each successor in the value that Slot returns, and then call
// Commit. After Commit, the value belongs to the sink again. Without a Commit, Slot returns the same value again.
//
//	t := out.Slot()
//	*t = *s
//	t.Term++
//	out.Commit(server, Instance{Action: Timeout}, 0, 0)
type Sink[S any] struct {
	n         uint
	weight    uint64 // how often each step is counted: 1, or the orbit size for unreduced counts
	lazy      bool   // the worker computes the fingerprints of a whole ring at once
	Edge      uint32 // the number of successors of the current state so far
	parent    store.Ordinal
	current   State
	Met       uint64
	reached   contract.PropSet
	w         sinkOwner          // nil when collect is set
	canon     func(State)        // nil without symmetry
	hasher    func(State) uint64 // nil outside a search
	zero      func(State)
	states    store.Array // ring, for a RawSink
	collect   func(Successor)
	tally     *actionMeter // nil unless coverage is counted
	slowPath  bool         // collect or tally is set
	Plain     bool         // collect does not need details
	lost      bool         // a response is lost within the step
	keep      bool         // collect prepares the next slot, which is otherwise zeroed
	bits      PropertyBits
	newAction bool                     // one of an action's first inspectUses steps was committed
	uses      [math.MaxUint8 + 1]uint8 // the number of steps of each action, up to inspectUses
	Detail    Detail
	fired     [math.MaxUint8 + 1]uint64
	Within    [math.MaxUint8 + 1]uint64
	fps       [ringSize]uint64
	tags      [ringSize]uint32 // the extra bits of wide fingerprints
	refs      [ringSize]store.Ref
	hints     [ringSize]uint32
	ring      [ringSize]S // must be the last field: see RawSink
}

// sinkOwner is the worker that owns a sink. It is an interface so that a package that only mentions Sink does not
// load the types of the whole search.
type sinkOwner interface {
	drain()
	stepViolates(violated contract.PropSet, fp uint64, process int, i contract.Instance)
}

// Successor is the output of a collecting sink.
type Successor struct {
	State             State
	Fp                uint64 // 0 if the specification did not compute a fingerprint
	hint              uint32
	Process           int
	Instance          contract.Instance
	Violated, reached contract.PropSet
	Edge              uint32
	Lost              bool // a response is lost within the step
	Detail            Detail
}

// Reached returns the Sometimes properties that the step reaches.
func (s *Successor) Reached() contract.PropSet { return s.reached }

// Detail holds the parts of a step that only reports need.
type Detail struct {
	Message string
	Kept    bool
	Sends   []report.Sent
	Inner   []report.InnerStep
	Traffic *report.Traffic
	traffic []Traffic // for an interned System, the messages of the step and of each inner step
}

// allChanged is the hint for a successor that may differ from its predecessor in any part.
const allChanged = math.MaxUint32

// Slot returns the value in which to build the next successor. The value still holds data of an earlier successor.
func (k *Sink[S]) Slot() *S { return &k.ring[k.n%ringSize] }

func (k *RawSink) slot() State { return k.states.At(int(k.n % ringSize)) }

// Commit adds the successor in the slot. The step is action instance i of the given process, or of the environment
// if process is -1. violated holds the Always properties that the step violates, and reached holds the Sometimes
// properties that it reaches.
func (k *Sink[S]) Commit(process int, i contract.Instance, violated, reached contract.Props) {
	if !k.lazy || k.uses[i.Action] < inspectUses || violated|reached != 0 {
		k.raw().commitSets(process, i, contract.PropSet{First: violated}, contract.PropSet{First: reached})
		return
	}
	// The following is a copy of advance, which the compiler does not inline here.
	n := k.n
	k.refs[n%ringSize] = store.MakeRef(k.parent, k.Edge)
	k.fired[i.Action]++
	k.Edge++
	k.n = n + 1
	if n+1 == ringSize {
		k.w.drain()
	}
}

// advance counts the step whose successor is in the slot, and reports whether the ring is full.
func (k *RawSink) advance(a contract.ActionID) (full bool) {
	k.refs[k.n%ringSize] = store.MakeRef(k.parent, k.Edge)
	k.fired[a] += k.weight
	k.Edge++
	k.n++
	return k.n == ringSize
}

// countOnly counts a step whose successor is already known.
func (k *RawSink) countOnly(a contract.ActionID) {
	k.fired[a] += k.weight
	k.Edge++
}

// CommitSets is like Commit, for a step that violates or reaches properties after the first 64.
func (k *Sink[S]) CommitSets(process int, i contract.Instance, violated, reached contract.PropSet) {
	k.raw().commitSets(process, i, violated, reached)
}

func (k *RawSink) commitSets(process int, i contract.Instance, violated, reached contract.PropSet) {
	if k.uses[i.Action] < inspectUses || violated.Or(reached).Any() {
		k.inspectStep(i.Action, violated, reached)
	}
	if k.collect != nil {
		k.passToCollector(0, allChanged, process, i, violated, reached)
		return
	}
	if k.canon != nil {
		k.canon(k.slot())
	}
	var fp uint64
	if k.hasher != nil {
		fp = k.hasher(k.slot())
	}
	k.commit(fp, allChanged, process, i, violated, reached)
}

// inspectStep validates the property bits of a step, and counts the first steps of its action.
func (k *RawSink) inspectStep(a contract.ActionID, violated, reached contract.PropSet) {
	if k.bits.misplaced(violated, reached) {
		panic(k.bits.modelError(actionName(k.bits.info, a), violated, reached))
	}
	if k.uses[a] < inspectUses {
		k.uses[a]++
		k.newAction = true
	}
}

// commit is like Commit, for this package's specifications, which supply the fingerprint and a hint of the changed
// parts. The fingerprint may be 0.
func (k *RawSink) commit(fp uint64, hint uint32, process int, i contract.Instance, violated, reached contract.PropSet) {
	if k.slowPath {
		if k.collect != nil {
			k.passToCollector(fp, hint, process, i, violated, reached)
			return
		}
		k.tally.recordStep(int(k.n), i.Action)
	}
	fp = max(fp, 1)
	k.fps[k.n], k.hints[k.n] = fp, hint
	k.reached = k.reached.Or(reached)
	if violated.Any() {
		k.w.stepViolates(violated, fp, process, i)
	}
	if k.advance(i.Action) {
		k.w.drain()
	}
}

func (k *RawSink) passToCollector(fp uint64, hint uint32, process int, i contract.Instance, violated, reached contract.PropSet) {
	k.collect(Successor{
		State: k.slot(), Fp: fp, hint: hint, Process: process, Instance: i,
		Violated: violated, reached: reached, Edge: k.Edge, Lost: k.lost, Detail: k.Detail,
	})
	k.Edge++
	k.lost, k.Detail = false, Detail{}
	if !k.keep {
		k.zero(k.slot())
	}
}

// Bounded records that bound b disabled a step of the current state.
func (k *Sink[S]) Bounded(b contract.Bound) { k.Met |= 1 << b }

// These bits of Sink.Met follow the bits of the specification's own bounds.
const (
	BudgetBit   = 32
	InFlightBit = BudgetBit + contract.MaxBudgets
	BoundBits   = InFlightBit + 1
)

// Collects reports whether the sink belongs to something other than a breadth-first search.
func (k *Sink[S]) Collects() bool { return k.collect != nil }

// Explains reports whether the sink needs step details, which are expensive to compute.
func (k *Sink[S]) Explains() bool { return k.collect != nil && !k.Plain }

// NewSink returns a sink that passes each successor to collect. If collect is nil, a worker must own the sink.
//
//go:noinline
func NewSink[S any](collect func(Successor)) *Sink[S] {
	k := &Sink[S]{collect: collect, slowPath: collect != nil, weight: 1}
	k.states = store.ArrayOf(k.ring[:])
	k.zero = func(s State) {
		var zero S
		*store.As[S](s) = zero
	}
	return k
}
