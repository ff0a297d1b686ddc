package explore

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// A search skips the calls of Observe, CheckOne and CheckPair that it takes to be equivalent to others: those with the same
// outlines, and those with processes exchanged. Both engines report every other call here. Its renamings are tested at once, and
// its outlines at the end of a pass (outlines.go).

// callTests belongs to one worker of a search that validates its System.
type callTests struct {
	ones, pairs, observes methodCalls
	// perms are the renamings by which the search is reduced, and rename applies one of them to a value.
	perms  []contract.Perm
	rename func(c *component, perm int, id uint32) uint32
	// selected are the properties that must not distinguish processes.
	selected contract.PropSet
}

// rememberedCalls bounds the memory of methodCalls.seen. A forgotten call is only tested again.
const rememberedCalls = 1 << 18

func newCallTests(checks int, selected contract.PropSet) *callTests {
	return &callTests{ones: methodCalls{limit: checks}, pairs: methodCalls{limit: checks}, observes: methodCalls{limit: keptCalls}, selected: selected}
}

// note records a call, and reports whether its renamings remain to be tested.
func (w *tupleWorker) note(calls *methodCalls, c *outlineCall) (mustRename bool) {
	isReduced := len(w.tests.perms) > 1
	if isReduced || len(calls.list) < calls.limit {
		h := w.hashOf(c)
		if _, isSeen := calls.seen[h]; isSeen {
			return false
		}
		if calls.seen == nil || len(calls.seen) == rememberedCalls {
			calls.seen = map[uint64]struct{}{}
		}
		calls.seen[h] = struct{}{}
	}
	if w.sys.outline != nil {
		w.keep(calls, c)
	}
	return isReduced
}

// checkOne calls CheckOne with the outline of a process.
func (w *tupleWorker) checkOne(process, ghost uint32) contract.PropSet {
	violated := w.sys.checkOne(w.outlineOf(process, contract.SightChecked), w.ghosts.At(ghost))
	w.bits.require("CheckOne", violated, none)
	if t := w.tests; t != nil && w.note(&t.ones, new(checkCall(ghost, process))) {
		for k := range t.perms {
			image, its := t.rename(w.procs, k, process), t.rename(w.ghosts, k, ghost)
			w.requireNoOther("CheckOne", violated, w.sys.checkOne(w.outlineOf(image, contract.SightChecked), w.ghosts.At(its)))
		}
	}
	return violated
}

// checkPair calls CheckPair with the outlines of two processes, of which a has the lower position.
func (w *tupleWorker) checkPair(a, b uint32) contract.PropSet {
	call := func(a, b uint32) contract.PropSet {
		return w.sys.checkPair(w.outlineOf(a, contract.SightChecked), w.outlineOf(b, contract.SightChecked))
	}
	violated := call(a, b)
	w.bits.require("CheckPair", violated, none)
	if t := w.tests; t != nil && w.note(&t.pairs, new(checkCall(0, a, b))) {
		for k := range t.perms {
			x, y := t.rename(w.procs, k, a), t.rename(w.procs, k, b)
			if w.processes.At(x).position > w.processes.At(y).position {
				x, y = y, x
			}
			w.requireNoOther("CheckPair", violated, call(x, y))
		}
	}
	return violated
}

// testObserve tests a call of Observe, which has left the ghost after.
func (w *tupleWorker) testObserve(now *Tuple, actor int, old, after uint32, violated contract.PropSet) {
	t := w.tests
	if t == nil || !w.note(&t.observes, new(observeCall(now.ghost(), actor, old, now[:w.size]))) {
		return
	}
	for k, p := range t.perms {
		image := Tuple{tupleGhost: t.rename(w.ghosts, k, now.ghost())}
		for i, id := range now[:w.size] {
			image[p[i]] = t.rename(w.procs, k, id)
		}
		w.requireNoOther("Observe", violated, w.observeOutlines(&image, int(p[actor]), t.rename(w.procs, k, old)))
		if !slices.Equal(w.ghosts.cleared(w.ghost), w.ghosts.Bytes(t.rename(w.ghosts, k, after))) {
			panic(ModelErrorf("%s: invalid symmetry: Observe leaves another ghost once processes are exchanged: "+
				"check that it treats all processes alike, and that every field is permuted", w.info.Name))
		}
	}
}

// requireNoOther panics if the renaming of a call violates a property that the call keeps. The search skips that renaming.
func (w *tupleWorker) requireNoOther(method string, violated, renamed contract.PropSet) {
	if missed := renamed.Without(violated).And(w.tests.selected); missed.Any() {
		panic(ModelErrorf("%s: invalid symmetry: a call of %s keeps %s, but violates it once processes are exchanged: "+
			"check without symmetry, and mark the property as Asymmetric", w.info.Name, method, w.info.Properties[missed.Lowest()].Name))
	}
}

// tupleWorkers returns the workers of a search through an interned System, or nil for another specification.
func (s *search) tupleWorkers() (list []*tupleWorker) {
	for _, w := range s.workers {
		if fork, ok := w.spec.Original.(*internedWorker); ok {
			list = append(list, fork.w)
		}
	}
	return list
}

// beginCallTests makes the workers of a search test their calls. A query checks no properties.
func (s *search) beginCallTests(selected contract.PropSet) {
	for _, w := range s.tupleWorkers() {
		if s.opt.SkipValidation || s.goal != nil || w.sym == nil && w.sys.outline == nil {
			return
		}
		w.tests = newCallTests(keptCalls, selected)
		if w.sym != nil {
			w.tests.perms = w.sym.perms
			w.tests.rename = func(c *component, k int, id uint32) uint32 { return c.orbits.At(id).image(k).id }
		}
	}
}

// endCallTests tests the outlines in the calls of all workers, after a complete search.
func (s *search) endCallTests() (err error) {
	defer Recover(&err)
	workers := s.tupleWorkers()
	if workers == nil || workers[0].tests == nil {
		return nil
	}
	w := workers[0]
	w.tests.perms = nil
	for _, other := range workers[1:] {
		for into, from := range map[*methodCalls]*methodCalls{&w.tests.ones: &other.tests.ones, &w.tests.pairs: &other.tests.pairs, &w.tests.observes: &other.tests.observes} {
			for i := range from.list {
				w.note(into, &from.list[i])
			}
		}
	}
	w.requireOutlines(context.Background(), rand.New(rand.NewPCG(1, 1)), effortOfListing(s.distinct()))
	return nil
}
