package explore

import (
	"math"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// ringSize is how many successors are collected before the table is asked, so that its cache
// misses overlap. A set of them is a mask of 64 bits.
const ringSize = 64

// Sink takes successors from a specification: build one in the value that Slot
// returns, then Commit it. The value belongs to the sink again from then on.
// A Slot that is not committed is given out again.
//
//	t := out.Slot()
//	*t = *s
//	t.Term++
//	out.Commit(server, Instance{Action: Timeout}, 0, 0)
type Sink[S any] struct {
	n       uint
	weight  uint64 // of a step in the counts: 1, unless it stands for one of each state of an orbit
	lazy    bool   // the worker computes fingerprints, a ring at a time
	Edge    uint32 // successors of the current state so far
	parent  store.Ordinal
	current *S
	Met     uint64
	reached contract.Props
	w       sinkOwner                 // nil when collect is set
	canon   contract.SymmetricSpec[S] // nil without symmetry
	finger  contract.Fingerprinter[S]
	collect func(Successor[S])
	tally   *actionMeter // nil unless coverage is counted
	aside   bool         // collect or tally is set
	Plain   bool         // collect wants no details
	lost    bool         // an answer is lost within the step
	keep    bool         // collect prepares the next slot, which is otherwise zeroed
	bits    PropertyBits
	novel   bool                     // one of the first steps of some action was committed
	uses    [math.MaxUint8 + 1]uint8 // steps of each action, up to inspectUses
	Detail  Detail
	Adapter any // for package module, which keeps its callbacks here
	fired   [math.MaxUint8 + 1]uint64
	Within  [math.MaxUint8 + 1]uint64
	fps     [ringSize]uint64
	tags    [ringSize]uint32 // of wide fingerprints
	refs    [ringSize]store.Ref
	hints   [ringSize]uint32
	ring    [ringSize]S
}

// sinkOwner is the worker of a sink. It is an interface so that a package which only mentions
// Sink does not compile the whole search for its type of states.
type sinkOwner interface {
	drain()
	stepViolates(violated contract.Props, fp uint64, process int, i contract.Instance)
}

// Successor is the output of a collecting sink.
type Successor[S any] struct {
	State             *S
	Fp                uint64 // 0 if the specification gave none with the step
	hint              uint32
	Process           int
	Instance          contract.Instance
	Violated, reached contract.Props
	Edge              uint32
	Lost              bool // an answer is lost within the step
	Detail            Detail
}

// Detail holds the parts of a step that only reports need.
type Detail struct {
	Message string
	Kept    bool
	Sends   []report.Sent
	Inner   []report.InnerStep
	traffic []Traffic // of an interned System: that of the step, and of each inner one
}

// everything is the hint of a successor of which nothing is known to be as in
// the state before it.
const everything = math.MaxUint32

// Slot returns the value in which to build the next successor. It holds
// leftovers of an earlier one.
func (k *Sink[S]) Slot() *S { return &k.ring[k.n%ringSize] }

// Commit adds the successor in the slot, reached by instance i of the process
// (-1: none, the environment), with the Always properties that the step
// violates and the Sometimes properties that it reaches.
func (k *Sink[S]) Commit(process int, i contract.Instance, violated, reached contract.Props) {
	if !k.lazy || k.uses[i.Action] < inspectUses || violated|reached != 0 {
		k.commitSlowly(process, i, violated, reached)
		return
	}
	// This is advance, which the compiler does not inline here.
	n := k.n
	k.refs[n%ringSize] = store.MakeRef(k.parent, k.Edge)
	k.fired[i.Action]++
	k.Edge++
	if k.n = n + 1; n+1 == ringSize {
		k.w.drain()
	}
}

// advance counts the step whose successor is in the slot, and reports whether the ring is full.
func (k *Sink[S]) advance(a contract.ActionID) (full bool) {
	k.refs[k.n%ringSize] = store.MakeRef(k.parent, k.Edge)
	k.fired[a] += k.weight
	k.Edge++
	k.n++
	return k.n == ringSize
}

// countOnly counts a step whose successor is already known.
func (k *Sink[S]) countOnly(a contract.ActionID) {
	k.fired[a] += k.weight
	k.Edge++
}

func (k *Sink[S]) commitSlowly(process int, i contract.Instance, violated, reached contract.Props) {
	if k.uses[i.Action] < inspectUses || violated|reached != 0 {
		k.notice(i.Action, violated, reached)
	}
	if k.collect != nil {
		k.hand(0, everything, process, i, violated, reached)
		return
	}
	if k.canon != nil {
		k.canon.Canonical(&k.ring[k.n])
	}
	k.commit(fingerprint(k.finger, &k.ring[k.n]), everything, process, i, violated, reached)
}

// notice validates the property bits of a step, and counts the first steps of its action.
func (k *Sink[S]) notice(a contract.ActionID, violated, reached contract.Props) {
	if k.bits.misplaced(violated, reached) {
		panic(k.bits.mistake(actionName(k.bits.info, a), violated, reached))
	}
	if k.uses[a] < inspectUses {
		k.uses[a]++
		k.novel = true
	}
}

// commit is Commit for specifications of this package, which know the
// fingerprint (0 is allowed) and which parts have changed.
func (k *Sink[S]) commit(fp uint64, hint uint32, process int, i contract.Instance, violated, reached contract.Props) {
	if k.aside {
		if k.collect != nil {
			k.hand(fp, hint, process, i, violated, reached)
			return
		}
		k.tally.see(int(k.n), i.Action)
	}
	fp = max(fp, 1)
	k.fps[k.n], k.hints[k.n] = fp, hint
	k.reached |= reached
	if violated != 0 {
		k.w.stepViolates(violated, fp, process, i)
	}
	if k.advance(i.Action) {
		k.w.drain()
	}
}

func (k *Sink[S]) hand(fp uint64, hint uint32, process int, i contract.Instance, violated, reached contract.Props) {
	k.collect(Successor[S]{
		State: &k.ring[k.n], Fp: fp, hint: hint, Process: process, Instance: i,
		Violated: violated, reached: reached, Edge: k.Edge, Lost: k.lost, Detail: k.Detail,
	})
	k.Edge++
	k.lost, k.Detail = false, Detail{}
	if !k.keep {
		var zero S
		k.ring[k.n] = zero
	}
}

// Bounded records that bound b kept a step of the current state from being
// committed.
func (k *Sink[S]) Bounded(b contract.Bound) { k.Met |= 1 << b }

// The bits of Sink.bounded above those of the specification's own bounds.
const (
	BudgetBit   = 32
	InFlightBit = BudgetBit + contract.MaxBudgets
	BoundBits   = InFlightBit + 1
)

// Explains reports whether step details are needed, which cost time.
func (k *Sink[S]) Explains() bool { return k.collect != nil && !k.Plain }

// NewCollector returns a sink that passes each successor on instead of
// searching with it.
func NewCollector[S any](collect func(Successor[S])) *Sink[S] {
	return &Sink[S]{collect: collect, aside: true, weight: 1}
}
