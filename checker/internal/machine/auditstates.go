package machine

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// behaviour is the result of the functions that get a whole state.
type behaviour struct {
	steps []hashedStep // sorted
	verdict
	atoms contract.Atoms
}

type hashedStep struct {
	hash   uint64
	action contract.ActionID
}

// scope is how much of a state's behaviour is evaluated.
type scope struct {
	// A model with actors evaluates only uncached functions, unless these fields ask for more.
	cachedSteps, bounds, properties, everything bool
	// canonical hashes all permutations of a successor alike, and leaves out what a search with symmetry ignores.
	canonical bool
}

func (x *auditor) behaviourOf(state string, in scope) (b behaviour) {
	w, c := x.caller, x.caller.cache
	if c != nil {
		c.skipped = !in.cachedSteps && !in.everything
	}
	if c == nil || in.everything {
		b.violated, b.reached = w.Check(stringBytes(state))
	} else if c.enter(stringBytes(state)); in.properties {
		b.verdict = c.try(&c.ofProperties, &c.current, readsMessages)
	}
	if in.bounds && !in.everything {
		b.bound = c.try(&c.ofBounds, &c.current, readsMessages).bound
	}
	if len(x.d.atoms) > 0 && !in.canonical {
		b.atoms = w.atoms(stringBytes(state))
	}
	b.violated, b.reached, b.safe = b.violated.And(x.Selected), b.reached.And(x.Selected), false
	w.Next(stringBytes(state), func(s *Step) {
		next := s.State
		if in.canonical {
			if s.Bound > 0 && !s.Unsafe {
				return
			}
			next = x.renamer.canonical(next)
		}
		excluded := uint64(min(s.Bound, 1))
		if s.Unsafe {
			excluded++
		}
		violated, reached := s.Violated.And(x.Selected), s.Reached.And(x.Selected)
		marks := [...]uint64{excluded, uint64(violated.First), uint64(violated.More), uint64(reached.First), uint64(reached.More)}
		b.steps = append(b.steps, hashedStep{store.HashBytes(next, store.HashWords(marks[:])), s.Action})
	})
	slices.SortFunc(b.steps, func(s, t hashedStep) int { return cmp.Or(cmp.Compare(s.hash, t.hash), cmp.Compare(s.action, t.action)) })
	return b
}

// difference names a function on which two behaviours differ, or returns "". It compares the sets of successors.
func (x *auditor) difference(a, b behaviour) string {
	switch {
	case a.verdict != b.verdict:
		return x.d.differing(a.verdict, b.verdict)
	case a.atoms != b.atoms:
		return "a liveness property"
	case slices.Equal(a.steps, b.steps):
		return ""
	}
	for _, pair := range [][2][]hashedStep{{a.steps, b.steps}, {b.steps, a.steps}} {
		for _, s := range pair[0] {
			if _, found := slices.BinarySearchFunc(pair[1], s, func(s, t hashedStep) int { return cmp.Compare(s.hash, t.hash) }); !found {
				return "action " + x.d.rules[s.action].name
			}
		}
	}
	return ""
}

// testStates repeats and renames the uncached calls in some states. It panics if one fails.
func (x *auditor) testStates(states []string) {
	const mapRepeats = 8 // the least for a state that holds a map of several entries
	var in scope
	in.bounds, in.properties = x.readMessages()
	// Bounds, and the properties beyond a bound, are evaluated within steps.
	in.cachedSteps = in.bounds || in.properties && len(x.d.bounds) > 0 || x.caller.ofSteps
	if c := x.caller.cache; c != nil {
		c.ofBounds.bypassed, c.ofProperties.bypassed = in.bounds, in.properties
	}
	usual := x.wholes.repeatsFor(len(states))
	for _, state := range states {
		x.caller.scratch.Shuffled = false
		first, repeats := x.behaviourOf(state, in), usual
		if x.caller.scratch.Shuffled {
			repeats = max(repeats, mapRepeats)
		}
		for range repeats {
			if culprit := x.difference(first, x.behaviourOf(state, in)); culprit != "" {
				panic(x.d.unrepeatable(culprit, x.text(state)))
			}
		}
	}
	if x.generators == nil {
		return
	}
	in.canonical = true
	clear(x.seen)
	for _, state := range states {
		if _, err := x.renameState(state, x.wholes, in); err != nil {
			panic(err)
		}
	}
}

// harmless reports whether all renamings of some states have the same successors and properties.
func (x *auditor) harmless(states []string) bool {
	const credit = 200_000
	of := newClass(0, 0, credit)
	clear(x.seen)
	return !slices.ContainsFunc(states, func(state string) bool {
		completely, err := x.renameState(state, of, scope{everything: true, canonical: true})
		return err != nil || !completely
	})
}

func (x *auditor) renameState(state string, of *class, in scope) (completely bool, failure error) {
	identity := slices.Sorted(slices.Values(x.generators[0]))
	state = x.renamer.renamed(state, identity) // This drops the zeros after the encoding, which images lack.
	var first *behaviour
	completely = visitOrbit(x, of, state, x.meet(store.HashBytes(stringBytes(state), 0)), func(from string, to renaming) (string, bool) {
		image := x.renamer.renamed(from, to)
		if failure != nil || !x.meet(store.HashBytes(stringBytes(image), 0)) {
			return image, false
		}
		if first == nil {
			first = new(x.behaviourOf(state, in))
		}
		if x.difference(*first, x.behaviourOf(image, in)) == "" {
			return image, true
		}
		// A cached step may be the counterpart of an uncached one, and AtEnd applies only where there is no step.
		whole := scope{everything: true, canonical: true}
		if culprit := x.difference(x.behaviourOf(state, whole), x.behaviourOf(image, whole)); culprit != "" {
			failure = x.asymmetry(culprit+" has another result", state, image).error
		}
		return image, true
	})
	return completely, failure
}

func (d *Definition) unrepeatable(culprit, state string) error {
	return explore.ModelErrorf("%s: two calls of %s give different results for the same state: it must be deterministic, so do not depend "+
		"on the order of a map, use random numbers or the clock, or write to a captured variable\n  the state: %s", d.name, culprit, state)
}
