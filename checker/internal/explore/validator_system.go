package explore

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// An interned System is asked once for the steps of each process state, so the checker
// validates it differently from a Spec: Finish asks some of those questions again.

// question is a call of Local, or of Deliver if message is not 0, and a hash of its steps.
type question struct {
	id, message uint32
	budget      contract.Budget
	steps       []stepHash
}

type stepHash struct {
	action contract.ActionID
	hash   uint64
}

// systemSamples is what a dictionary records for validation, under its lock.
type systemSamples struct {
	asked     int
	questions []question
	// filled and sent are set for the actions that have filled Step.Sends, and set Step.SendN.
	filled, sent [256]bool
	// repeated are the guard counts that come from asking again.
	repeated []contract.GuardCount
}

// record validates the steps that the System has just listed, and keeps a sample of them.
func (s *dictionary[R, M, G]) record(q question) {
	var none M
	for k := range s.steps.List {
		e := &s.steps.List[k]
		a := e.Instance.Action
		requireNamedAction(s.info, a)
		if s.bits.misplaced(e.Violated, e.Reached) {
			panic(s.bits.mistake(actionName(s.info, a), e.Violated, e.Reached))
		}
		if int(e.SendN) > len(e.Sends) {
			panic(Mistake("%s: %s sets SendN to %d, but a step sends at most %d messages: split it", s.info.Name, actionName(s.info, a), e.SendN, len(e.Sends)))
		}
		s.samples.sent[a] = s.samples.sent[a] || e.SendN > 0
		s.samples.filled[a] = s.samples.filled[a] || !s.samples.sent[a] && e.Sends[0] != none
	}
	if s.samples.asked++; s.samples.asked <= maxSamples || s.samples.asked%256 == 0 {
		q.steps = s.stepHashes()
		s.samples.questions = append(s.samples.questions, q)
	}
}

// stepHashes summarises s.steps. Their order does not matter, since the first answer is kept.
func (s *dictionary[R, M, G]) stepHashes() (list []stepHash) {
	for k := range s.steps.List {
		e := &s.steps.List[k]
		words := []uint64{s.processHash(0, &e.Next), uint64(e.Instance.Args), uint64(e.Violated), uint64(e.Reached)}
		for j := range e.SendN {
			words = append(words, s.messageHash(&e.Sends[j]))
		}
		list = append(list, stepHash{e.Instance.Action, store.HashWords(words)})
	}
	slices.SortFunc(list, func(a, b stepHash) int { return cmp.Or(cmp.Compare(a.action, b.action), cmp.Compare(a.hash, b.hash)) })
	return list
}

// Finish implements SelfValidating.
func (s *dictionary[R, M, G]) Finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for a, filled := range s.samples.filled {
		if filled && !s.samples.sent[a] {
			panic(Mistake("%s: %s fills Step.Sends but never sets Step.SendN, so it sends nothing", s.info.Name, actionName(s.info, contract.ActionID(a))))
		}
	}
	s.requireStoredIntact()
	before := s.rawGuardCounts()
	for _, q := range s.samples.questions {
		r, method := *s.procs.Values.At(q.id), "Local"
		if s.reset(); q.message == 0 {
			s.sys.Local(&r, q.budget, &s.steps)
		} else {
			method = "Deliver"
			s.sys.Deliver(&r, new(*s.messages.Values.At(q.message)), &s.steps)
		}
		if again := s.stepHashes(); !slices.Equal(again, q.steps) {
			either := slices.Concat(again, q.steps)
			odd := max(0, slices.IndexFunc(either, func(h stepHash) bool { return slices.Contains(again, h) != slices.Contains(q.steps, h) }))
			err := Mistake("%s: two calls of %s give different steps for the same process state, at %s: %s",
				s.info.Name, method, actionName(s.info, either[odd].action), determinismAdvice)
			err.site.fields = s.sys.DescribeProcess(&r)
			panic(err)
		}
	}
	s.samples.questions = nil
	s.samples.repeated = minus(s.rawGuardCounts(), minus(before, s.samples.repeated))
}

func (s *dictionary[R, M, G]) rawGuardCounts() []contract.GuardCount {
	if g, ok := s.sys.(contract.GuardCounter); ok {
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
func (s *dictionary[R, M, G]) requireStoredIntact() {
	intact := true
	for id := range min(s.procs.N, inspectFirst) {
		found := false
		for p := 0; p < s.processes && !found; p++ {
			found = s.processHash(p, s.procs.Values.At(id+1)) == *s.procs.Hashes.At(id + 1)
		}
		intact = intact && found
	}
	for id := range min(s.ghosts.N, inspectFirst) {
		intact = intact && s.ghostHashOf(s.ghosts.Values.At(id+1)) == *s.ghosts.Hashes.At(id + 1)
	}
	if !intact {
		panic(Mistake("%s: CheckOne, CheckPair, Observe or Env modifies a process or ghost that it may only read: "+
			"only Observe may write, and only to its first argument", s.info.Name))
	}
}

// Inspect implements SelfValidating: the invariants must see the same in outlines as in
// whole processes.
func (s *dictionary[R, M, G]) Inspect(t *Tuple) {
	if s.outliner == nil {
		return
	}
	ghost := s.ghosts.Values.At(t.ghost())
	for i, id := range t[:s.processes] {
		whole, outline := s.procs.Values.At(id), s.outlineOf(id, contract.SightChecked)
		s.requireSameInOutline("CheckOne", s.sys.CheckOne(whole, ghost) == s.sys.CheckOne(outline, ghost))
		for _, other := range t[i+1 : s.processes] {
			s.requireSameInOutline("CheckPair", s.sys.CheckPair(whole, s.procs.Values.At(other)) == s.sys.CheckPair(outline, s.outlineOf(other, contract.SightChecked)))
		}
	}
}

// inspectObserve compares what Observe made of outlines with what it makes of whole processes.
func (w *workerObserver[R, M, G]) inspectObserve(t *Tuple, old uint32, violated contract.Props) {
	w.view.Old = w.procs.Values.At(old)
	for i := range w.processes {
		w.view.P[i] = w.procs.Values.At(t[i])
	}
	w.again = *w.ghosts.Values.At(t.ghost())
	w.requireSameInOutline("Observe", w.sys.Observe(&w.again, &w.view) == violated && bytes.Equal(w.layout.ghost.bytes(&w.again), w.layout.ghost.bytes(&w.ghost)))
}

func (s *dictionary[R, M, G]) requireSameInOutline(method string, same bool) {
	switch {
	case same:
	case s.outliner == nil:
		panic(Mistake("%s: two calls of %s give different results: %s", s.info.Name, method, determinismAdvice))
	default:
		panic(Mistake("%s: %s reads a field that Outline leaves out, so it would see zero there: copy the field in Outline", s.info.Name, method))
	}
}
