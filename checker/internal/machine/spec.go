package machine

// This file implements the search engine's interfaces for a definition. The engine's state W is an array of words
// that holds an encoding. Each goroutine of a search gets a fork with workers of its own. Any other caller borrows a
// worker from a pool.

import (
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/conform"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/report"
)

// setup is the part of a spec that its forks share.
type setup struct {
	d     *Definition
	drop  droppedGuard
	audit *audit // nil outside a search

	// These are from the walks before the search.
	firstOutcomes map[string]outcome // the audit requires that these states still have them
	behaviour     string             // their hash, by which a checkpoint notices most edits of the model
	impure        error              // of a function whose results varied

	size int // of W, in bytes
	// earlierForm selects the canonical states of checkpoints that were written before symmetric values were sorted.
	earlierForm bool
	// These are set unless states have the plain encoding. runPlain resumes a checkpoint that has it.
	dictionaries *value.Dictionaries
	parts        *partDictionaries // replaces dictionaries in a model with actors
	cacheBytes   *atomic.Int64     // the budget of each worker's cache
	encoding     string            // names the dictionaries in a checkpoint
	runPlain     func(checker.Options) (*checker.Result, error)

	large   *largeStates
	workers *sync.Pool // the free ones
}

// acquire returns a free worker. The engine calls a specification from several goroutines, and from within its own Next.
func (s *setup) acquire() *Worker {
	if w, ok := s.workers.Get().(*Worker); ok {
		return w
	}
	return s.newWorker()
}

// spec presents a definition to the engine, with states of type W.
type spec[W any] struct {
	setup
	// The other fields belong to a fork. stepper serves Next in a breadth-first search, checker serves Check,
	// and sorter serves Canonical.
	forked                   bool
	stepper, checker, sorter *Worker
	step                     *Step       // the stepper's
	emit                     func(*Step) // passes a step to out
	out                      *checker.Sink[W]
	slot                     *W            // of out, in which the stepper encodes the next successor
	recent                   *recentStates // nil unless the search stores large states itself
	unchanged                []byte        // the state that is being expanded, while it may be an end
}

// The engine finds these interfaces by type assertions, which would hide a wrong signature.
var _ interface {
	explore.Audited
	explore.Encoded
	explore.Oversized
	explore.Sampled
} = (*spec[[4]uint64])(nil)

// Fork returns a specification for one goroutine.
func (s *spec[W]) Fork() checker.Spec[W] { return s.fork() }

func (s *spec[W]) fork() *spec[W] { return &spec[W]{setup: s.setup, forked: true} }

// WithoutGuard returns the specification without one guard. It has the same states and argument numbers.
func (s *spec[W]) WithoutGuard(action contract.ActionID, name string) *explore.Erased {
	other := &spec[W]{setup: s.setup}
	other.audit = nil
	other.drop, other.workers = droppedGuard{action, slices.Index(s.d.Guards()[action], name) + 1}, new(sync.Pool)
	return explore.Erase(other)
}

// Audit implements explore.Audited.
func (s *spec[W]) Audit(o explore.AuditOptions) (*explore.Erased, func(*checker.Result) error) {
	other := &spec[W]{setup: s.setup}
	other.audit = nil
	other.audit, other.workers = newAudit(other.setup, o), new(sync.Pool)
	return explore.Erase(other), func(r *checker.Result) error {
		for i := range r.Violations {
			v := &r.Violations[i]
			last := v.Trace[len(v.Trace)-1].State.(W)
			s.explain(v, s.unpack(&last))
		}
		return other.audit.conclude(r)
	}
}

// SymmetryAdvice implements explore.Audited.
func (s *spec[W]) SymmetryAdvice() string { return s.symmetryAdvice() }

// explain lets a property add to its violation, which ends in the given state.
func (s *setup) explain(v *report.Violation, last []byte) {
	for _, p := range s.d.properties {
		if p.Name == v.Property && p.Explain != nil {
			p.Explain(s.d.Decode(s.plain(last)), v)
		}
	}
}

// Encoding implements explore.Encoded.
func (s *spec[W]) Encoding() string { return s.encoding }

// RunPlain implements explore.Encoded.
func (s *spec[W]) RunPlain(opt explore.Options) (*checker.Result, error) { return s.runPlain(opt) }

// Behaviour implements explore.Sampled.
func (s *spec[W]) Behaviour() string { return s.behaviour }

// CanonicalForm implements explore.Sampled.
func (s *spec[W]) CanonicalForm() string {
	if s.earlierForm {
		return ""
	}
	return "sorted"
}

// WithEarlierForm implements explore.Sampled.
func (s *spec[W]) WithEarlierForm() *explore.Erased {
	other := &spec[W]{setup: s.setup}
	other.earlierForm = true
	return explore.Erase(other)
}

// LimitCaches implements explore.Sampled. Each worker of a search has up to four of ours.
func (s *spec[W]) LimitCaches(bytes uint64) bool {
	if s.parts != nil {
		s.cacheBytes.Store(int64(bytes / 4))
	}
	return s.parts != nil
}

func (s *spec[W]) Info() *contract.Info { return s.d.info }

func (s *spec[W]) Init(out *checker.Sink[W]) {
	w := s.acquire()
	for _, state := range s.d.starts {
		s.pack(out.Slot(), w.fromPlain(stringBytes(state)), false)
		if out.Explains() && len(s.d.networks) > 0 {
			out.Detail.Traffic = s.d.traffic(s.drop, nil, stringBytes(state), nil)
		}
		out.Commit(-1, contract.Instance{}, 0, 0)
	}
	s.workers.Put(w)
}

// Next emits the steps from a state. A fork encodes each successor directly in the sink's slot.
func (s *spec[W]) Next(from *W, out *checker.Sink[W]) {
	if !s.forked || out.Collects() {
		s.collect(from, out)
		return
	}
	if s.stepper == nil {
		s.stepper = s.newWorker()
		s.stepper.skipsArgs, s.stepper.searching = true, true
		s.stepper.skippedGoals = s.d.stateGoals() // It evaluates states only beyond a bound, where goals do not count.
		s.step, s.emit = &s.stepper.step, s.committer()
	}
	s.out, s.slot = out, out.Slot()
	s.step.State = clearSlot(s.slot)
	state, j := s.unpack(from), s.stepper.journal
	s.unchanged = j.visit(state)
	s.stepper.Next(state, s.emit)
	if s.unchanged != nil {
		j.sawEnd = true
	}
	if j != nil && s.stepper.reachedBySteps.Any() {
		s.stepper.skipStepGoals()
	}
}

// clearSlot clears a slot of the sink, and returns it as room for the stepper to encode its next successor.
func clearSlot[W any](slot *W) []byte {
	*slot = *new(W)
	return unsafe.Slice((*byte)(unsafe.Pointer(slot)), unsafe.Sizeof(*slot)-1)[:0]
}

// committer returns the function that passes a step to the sink. A method value would add two calls to each step, and so
// would inlining this function, since nothing is inlined into the copy of a closure.
//
//go:noinline
func (s *spec[W]) committer() func(*Step) {
	return func(step *Step) {
		if s.unchanged != nil && step.changes(s.unchanged) {
			s.unchanged = nil
		}
		switch inPlace := unsafe.Pointer(unsafe.SliceData(step.State)) == unsafe.Pointer(s.slot); {
		case step.Bound == 0 && inPlace && step.Violated.More|step.Reached.More == 0:
			s.out.Commit(step.Actor, step.Instance, step.Violated.First, step.Reached.First)
		case step.Bound == 0 || s.cut(step, s.out):
			if !inPlace {
				s.pack(s.slot, step.State, true)
			}
			commitTo(s.out, step)
		}
		s.slot = s.out.Slot()
		step.State = clearSlot(s.slot)
	}
}

// commitTo passes on a step whose successor is in the sink's slot.
func commitTo[W any](out *checker.Sink[W], step *Step) {
	if step.Violated.More|step.Reached.More == 0 {
		out.Commit(step.Actor, step.Instance, step.Violated.First, step.Reached.First)
	} else {
		out.CommitSets(step.Actor, step.Instance, step.Violated, step.Reached)
	}
}

// cut records that a bound excludes a step, and reports whether it is still needed for a counterexample.
func (s *spec[W]) cut(step *Step, out *checker.Sink[W]) bool {
	out.Bounded(contract.Bound(step.Bound - 1))
	s.d.noteCut(step.Action)
	return step.Unsafe
}

// collect is Next for a sink whose owner may keep the states, and look at the details of the steps.
func (s *spec[W]) collect(from *W, out *checker.Sink[W]) {
	w, state := s.acquire(), s.unpack(from)
	if explore.IsOversized(bytesOf(from)) {
		s.large.add(digest(bytesOf(from)), state)
	}
	var before []byte
	if out.Explains() && len(s.d.networks) > 0 {
		before = s.plain(state)
	}
	mayEnd := w.journal.visit(state) != nil
	w.Next(state, func(step *Step) {
		mayEnd = mayEnd && !step.changes(state)
		if step.Bound > 0 && !s.cut(step, out) {
			return
		}
		s.pack(out.Slot(), step.State, false)
		if before != nil {
			out.Detail.Traffic = s.d.traffic(s.drop, before, s.plain(step.State), step)
		}
		commitTo(out, step)
	})
	if mayEnd {
		w.journal.sawEnd = true
	}
	w.journal.leave()
	s.workers.Put(w)
}

func (s *spec[W]) Check(state *W) (violated, reached contract.Props) {
	v, r := s.check(state)
	return v.First, r.First
}

func (s *spec[W]) CheckMore(state *W) (violated, reached contract.MoreProps) {
	v, r := s.check(state)
	return v.More, r.More
}

func (s *spec[W]) check(state *W) (violated, reached contract.PropSet) {
	if s.checker != nil && s.audit != nil {
		return s.checker.checkOnce(s.unpack(state))
	} else if s.checker != nil {
		return s.checker.Check(s.unpack(state))
	}
	w := s.acquire()
	violated, reached = w.Check(s.unpack(state))
	if s.forked {
		s.checker = w
	} else {
		s.workers.Put(w)
	}
	return violated, reached
}

// plain returns the plain encoding of a state.
func (s *setup) plain(state []byte) []byte {
	w := s.acquire()
	defer s.workers.Put(w)
	return w.plainOf(state)
}

func (s *spec[W]) Describe(state *W) []contract.Field {
	return s.d.Describe(s.plain(s.unpack(state)))
}

// Views returns the derived variables of a state.
func (s *spec[W]) Views(state explore.State) []contract.Field {
	return s.d.viewsOf(s.plain(s.unpack(store.As[W](state))))
}

func (s *spec[W]) Env(state *W) map[string]any { return s.d.env(s.plain(s.unpack(state))) }

// Canonical replaces a state by the one that stands for all its renamings.
func (s *spec[W]) Canonical(state *W) {
	w := s.sorter
	if w == nil {
		w = s.acquire()
	}
	if s.earlierForm {
		s.pack(state, w.leastOfAll(s.unpack(state)), state == s.slot)
	} else {
		s.pack(state, w.canonical(s.unpack(state)), state == s.slot)
	}
	if s.forked {
		s.sorter = w
	} else {
		s.workers.Put(w)
	}
}

// LogSubject lets the replay command validate logs on encoded states of any size.
func (s *spec[W]) LogSubject() conform.Subject { return s.d.logSubject(s.drop) }

// liveSpec is a spec with liveness properties.
type liveSpec[W any] struct {
	*spec[W]
	live *contract.Liveness
}

func (s liveSpec[W]) Fork() checker.Spec[W] { return liveSpec[W]{s.fork(), s.live} }

func (s liveSpec[W]) Liveness() *contract.Liveness { return s.live }

// CutsFairSteps is called when a liveness run has found all states.
func (s liveSpec[W]) CutsFairSteps() bool { return s.d.CutsFairSteps() }

// ConcludeLiveness is called at the end of a liveness run.
func (s liveSpec[W]) ConcludeLiveness(r *liveness.Result, violates func([]contract.Fairness) bool) {
	s.d.concludeLiveness(r, violates)
}

func (s liveSpec[W]) Atoms(state *W) contract.Atoms {
	w := s.acquire()
	atoms := w.atoms(s.unpack(state))
	s.workers.Put(w)
	return atoms
}
