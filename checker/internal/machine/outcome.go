package machine

// This file reduces all that a model does in one state to a value, by which two evaluations of that state are
// compared.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// outcome summarizes the results of all functions of a model for one state.
type outcome struct {
	steps             uint64 // the sum of the hashes of the steps
	violated, reached contract.PropSet
	atoms             contract.Atoms
}

// outcomeOf evaluates everything in a state, and calls visit, if set, with each step that a search would take.
func (w *Worker) outcomeOf(state string, visit func(*Step)) (o outcome) {
	if len(w.d.atoms) > 0 {
		o.atoms = w.atoms(stringBytes(state))
	} else {
		w.loadLasting(stringBytes(state))
	}
	o.violated, o.reached = w.check()
	w.steps(func(s *Step) {
		w.effort += stepOverhead + len(s.State)
		o.steps += store.HashBytes(s.State, 0) * (uint64(s.Action)<<8 | uint64(s.Bound)<<1 | 1)
		if s.Bound == 0 || s.Unsafe {
			o.violated, o.reached = o.violated.Or(s.Violated), o.reached.Or(s.Reached)
			if visit != nil {
				visit(s)
			}
		}
	})
	return o
}

// newProbe returns a worker for the plain encoding, outside any search, whose steps have no Args.
func (d *Definition) newProbe(drop droppedGuard) *Worker {
	w := d.NewWorker()
	w.dropped, w.skipsArgs = drop, true
	return w
}

// repeatFirst returns an error if a state no longer has its earliest outcome.
func (d *Definition) repeatFirst(drop droppedGuard, first map[string]outcome) error {
	w := d.newProbe(drop)
	for state, was := range first {
		if w.outcomeOf(state, nil) != was {
			return d.unrepeatable(d.varying(w, state), d.text(stringBytes(state)))
		}
	}
	return nil
}

// varying names the action whose steps from a state vary, if it can see that again.
func (d *Definition) varying(w *Worker, state string) string {
	var before []uint64
	for range maxRepeats {
		sums := make([]uint64, len(d.rules))
		w.outcomeOf(state, func(s *Step) { sums[s.Action] += store.HashBytes(s.State, 0) })
		for a := range before {
			if sums[a] != before[a] {
				return "action " + d.rules[a].name
			}
		}
		before = sums
	}
	return "an action or property"
}
