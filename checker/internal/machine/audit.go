package machine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

const (
	// smallModel is the largest number of states for which a pass is confirmed by a second search.
	smallModel = 20_000
	// maxAudited limits the second search, which may find more states because it does not use symmetry.
	maxAudited = 200_000
	// maxSymmetricWork limits it further if a search with symmetry may represent more than smallModel states, so that
	// symmetry does not cost more than it saves. It counts the bytes of successors, and stepOverhead for each.
	maxSymmetricWork = 8 << 20
	stepOverhead     = 48
	// A state is evaluated again up to maxRepeats times, and a model about repeatBudget times in all. Go starts at the
	// same key of a map of two entries seven times out of eight.
	maxRepeats   = 128
	repeatBudget = 20_000
	// mapRepeats is the least number of repeats for a state that holds a map of several entries.
	mapRepeats = 8
)

// outcome summarizes the results of all functions of a model for one state.
type outcome struct {
	steps             uint64 // the sum of the hashes of the steps
	violated, reached contract.PropSet
	atoms             contract.Atoms
}

// observe evaluates everything in a state, and calls visit, if set, with each step that a search would take.
func (w *Worker) observe(state string, visit func(*Step)) (o outcome) {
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
			if o.violated, o.reached = o.violated.Or(s.Violated), o.reached.Or(s.Reached); visit != nil {
				visit(s)
			}
		}
	})
	return o
}

func (d *Definition) auditor(drop dropped) *Worker {
	w := d.NewWorker()
	w.dropped, w.unnumbered = drop, true
	return w
}

// audit returns an error if the pass r rests on a false assumption: that the model's functions depend only on the
// state, that its symmetry is valid, or that it does not distinguish nil from empty slices. first holds the earliest
// outcomes of some states.
func (d *Definition) audit(drop dropped, first map[string]outcome, r *checker.Result, symmetry bool) (err error) {
	defer explore.Recover(&err)
	w := d.auditor(drop)
	for state, was := range first {
		if w.observe(state, nil) != was {
			return d.unrepeatable(w, state)
		}
	}
	if r.Distinct > smallModel {
		return nil
	}
	expected := int(r.Distinct)
	if symmetry {
		expected = min(expected*d.permutations, maxAudited)
	}
	var holding, reached contract.PropSet
	for i, p := range d.properties {
		verdict := func(v string) bool {
			return slices.ContainsFunc(r.Properties, func(q report.PropertyResult) bool { return q.Name == p.Name && q.Verdict == v })
		}
		if verdict("holds") {
			holding = holding.With(i)
		} else if verdict("reached") {
			reached = reached.With(i)
		}
	}
	w.scratch.Strict = true
	var states []string
	seen := map[string]bool{}
	w.effort = 0
	add := func(s *Step) {
		if !seen[string(s.State)] {
			states = append(states, string(s.State))
			seen[states[len(states)-1]] = true
		}
	}
	for i := range d.initial {
		add(&Step{State: w.scratch.Append(nil, d.codec, d.initial[i])})
	}
	for i := 0; i < len(states); i++ {
		if i == min(4*expected+1000, maxAudited) || expected > smallModel && w.effort > maxSymmetricWork {
			return nil
		}
		w.scratch.Shuffled = false
		o := w.observe(states[i], add)
		repeats := min(repeatBudget/expected, maxRepeats)
		if w.scratch.Shuffled {
			repeats = max(repeats, mapRepeats)
		}
		for range repeats {
			if w.observe(states[i], nil) != o {
				return d.unrepeatable(w, states[i])
			}
		}
		if wrong := o.violated.And(holding); wrong.Any() {
			return d.unconfirmed(wrong, "is violated in or after the state "+d.text(w, states[i]), symmetry)
		}
		reached = reached.Without(o.reached)
	}
	if reached.Any() {
		return d.unconfirmed(reached, "is never reached", symmetry)
	}
	return nil
}

func (d *Definition) text(w *Worker, state string) string {
	w.load(stringBytes(state))
	var parts []string
	for _, f := range d.Describe(d.Encode(w.parent)) {
		parts = append(parts, f.Path+": "+f.Value)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// unrepeatable returns the error for a state with two outcomes. It names the action if it can see it vary again.
func (d *Definition) unrepeatable(w *Worker, state string) error {
	var before []uint64
	culprit := ""
	for i := 0; i < maxRepeats && culprit == ""; i++ {
		sums := make([]uint64, len(d.rules))
		w.observe(state, func(s *Step) { sums[s.Action] += store.HashBytes(s.State, 0) })
		for a := range before {
			if sums[a] != before[a] {
				culprit = "action " + d.rules[a].name
			}
		}
		before = sums
	}
	return explore.ModelErrorf("%s: two calls of %s give different results for the same state: it must be deterministic, so do not depend "+
		"on the order of a map, use random numbers or the clock, or write to a captured variable\n  the state: %s",
		d.name, cmp.Or(culprit, "an action or property"), d.text(w, state))
}

func (d *Definition) unconfirmed(properties contract.PropSet, finding string, symmetry bool) error {
	name := d.properties[properties.Lowest()].Name
	cause := "the model distinguishes a nil slice from an empty one, which the checker stores as nil: test len, or add a bool to the state"
	if symmetry {
		cause = fmt.Sprintf("invalid symmetry. %s. Otherwise, %s", explore.SymmetryAdvice, cause)
	}
	return explore.ModelErrorf("%s: in a search that merges no states, %s %s: %s", d.name, name, finding, cause)
}
