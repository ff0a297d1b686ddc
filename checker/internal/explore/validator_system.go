package explore

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// The engine calls an interned System only once for each process state, so it validates a System differently from a
// Spec: Finish repeats a sample of those calls.

// systemCall records a call of Local, or of Deliver if message is not 0, with hashes of the resulting steps.
type systemCall struct {
	id, message uint32
	budget      contract.Budget
	steps       []stepHash
}

// stepHash identifies a step by its action and a hash.
type stepHash struct {
	action contract.ActionID
	hash   uint64
}

// systemSamples holds the data that a dictionary records for validation. The dictionary's lock guards it.
type systemSamples struct {
	total int
	calls []systemCall
	// filled marks the actions that have filled Step.Sends, and sent marks the actions that have set Step.SendN.
	filled, sent [256]bool
	// repeated holds the guard counts that were caused by repeated calls.
	repeated []contract.GuardCount
}

// record validates the steps that the System has just listed, and keeps a sample of them.
func (s *dictionary) record(q systemCall) {
	for k := range s.steps.list {
		e := &s.steps.list[k]
		a := e.instance.Action
		requireNamedAction(s.info, a)
		if s.bits.misplaced(e.violated, e.reached) {
			panic(s.bits.modelError(actionName(s.info, a), e.violated, e.reached))
		}
		if int(e.sendN) > len(e.sends) {
			panic(ModelErrorf("%s: %s sets SendN to %d, but a step sends at most %d messages: split it", s.info.Name, actionName(s.info, a), e.sendN, len(e.sends)))
		}
		s.samples.sent[a] = s.samples.sent[a] || e.sendN > 0
		s.samples.filled[a] = s.samples.filled[a] || !s.samples.sent[a] && !isZero(s.messages.cleared(e.sends[0]))
	}
	s.samples.total++
	if s.samples.total <= maxSamples || s.samples.total%256 == 0 {
		q.steps = s.stepHashes()
		s.samples.calls = append(s.samples.calls, q)
	}
}

func isZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }

// stepHashes returns the sorted hashes of s.steps. The order of the steps may vary, since only the first result is
// cached.
func (s *dictionary) stepHashes() (list []stepHash) {
	for k := range s.steps.list {
		e := &s.steps.list[k]
		words := []uint64{s.procs.hash(0, s.procs.cleared(e.next)), uint64(e.instance.Args), uint64(e.violated.First), uint64(e.violated.More), uint64(e.reached.First), uint64(e.reached.More)}
		for j := range e.sendN {
			words = append(words, s.messages.hash(0, s.messages.cleared(e.sends[j])))
		}
		list = append(list, stepHash{e.instance.Action, store.HashWords(words)})
	}
	slices.SortFunc(list, func(a, b stepHash) int { return cmp.Or(cmp.Compare(a.action, b.action), cmp.Compare(a.hash, b.hash)) })
	return list
}

// Finish implements SelfValidating.
func (s *dictionary) Finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for a, filled := range s.samples.filled {
		if filled && !s.samples.sent[a] {
			panic(ModelErrorf("%s: %s fills Step.Sends but never sets Step.SendN, so it sends nothing", s.info.Name, actionName(s.info, contract.ActionID(a))))
		}
	}
	s.requireStoredIntact()
	before := s.rawGuardCounts()
	for _, q := range s.samples.calls {
		method := s.call(q)
		if again := s.stepHashes(); !slices.Equal(again, q.steps) {
			either := slices.Concat(again, q.steps)
			odd := max(0, slices.IndexFunc(either, func(h stepHash) bool { return slices.Contains(again, h) != slices.Contains(q.steps, h) }))
			err := ModelErrorf("%s: two calls of %s give different steps for the same process state, at %s: %s",
				s.info.Name, method, actionName(s.info, either[odd].action), determinismAdvice)
			err.site.fields = s.sys.describeProcess(s.procs.At(q.id))
			panic(err)
		}
	}
	s.samples.calls = nil
	s.samples.repeated = minus(s.rawGuardCounts(), minus(before, s.samples.repeated))
}

func (s *dictionary) rawGuardCounts() []contract.GuardCount {
	if g, ok := s.sys.original.(contract.GuardCounter); ok {
		return slices.Clone(g.GuardCounts())
	}
	return nil
}

// minus subtracts the counts of b from those of a, in place.
func minus(a, b []contract.GuardCount) []contract.GuardCount {
	for i := range min(len(a), len(b)) {
		a[i].True, a[i].False = a[i].True-b[i].True, a[i].False-b[i].False
	}
	return a
}

// requireStoredIntact panics if a method wrote to a value that it was only meant to read.
func (s *dictionary) requireStoredIntact() {
	intact := true
	for id := uint32(1); id <= min(s.procs.N, inspectFirst); id++ {
		intact = intact && s.procs.hash(int(s.processes.At(id).position), s.procs.Bytes(id)) == *s.procs.Hashes.At(id)
	}
	for id := uint32(1); id <= min(s.ghosts.N, inspectFirst); id++ {
		intact = intact && s.ghosts.hash(0, s.ghosts.Bytes(id)) == *s.ghosts.Hashes.At(id)
	}
	if !intact {
		panic(ModelErrorf("%s: CheckOne, CheckPair, Observe or Env modifies a process or ghost that it may only read: "+
			"only Observe may write, and only to its first argument", s.info.Name))
	}
}

// Inspect implements SelfValidating. It checks that the invariants give the same results for outlines as for whole
// processes.
func (s *dictionary) Inspect(state State) {
	t := store.As[Tuple](state)
	if s.sys.outline == nil {
		return
	}
	ghost := s.ghosts.At(t.ghost())
	for i, id := range t[:s.size] {
		whole, outline := s.procs.At(id), s.outlineOf(id, contract.SightChecked)
		s.requireSameInOutline("CheckOne", s.sys.checkOne(whole, ghost) == s.sys.checkOne(outline, ghost))
		for _, other := range t[i+1 : s.size] {
			s.requireSameInOutline("CheckPair", s.sys.checkPair(whole, s.procs.At(other)) == s.sys.checkPair(outline, s.outlineOf(other, contract.SightChecked)))
		}
	}
}

// inspectObserve checks that Observe gives the same result for outlines as for whole processes.
func (w *tupleWorker) inspectObserve(t *Tuple, old uint32, violated contract.PropSet) {
	w.view.Old = (*byte)(w.procs.At(old))
	for i := range w.size {
		w.view.P[i] = (*byte)(w.procs.At(t[i]))
	}
	copy(w.ghosts.raw(w.again), w.ghosts.Bytes(t.ghost()))
	w.requireSameInOutline("Observe", w.sys.observe(w.again, &w.view) == violated && bytes.Equal(w.ghosts.cleared(w.again), w.ghosts.cleared(w.ghost)))
}

func (s *dictionary) requireSameInOutline(method string, same bool) {
	switch {
	case same:
	case s.sys.outline == nil:
		panic(ModelErrorf("%s: two calls of %s give different results: %s", s.info.Name, method, determinismAdvice))
	default:
		panic(ModelErrorf("%s: %s reads a field that Outline leaves out, so it would see zero there: copy the field in Outline", s.info.Name, method))
	}
}
