package machine

import (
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
	// maxAudited limits the second search, which may find more states because it does not use symmetry.
	maxAudited = 200_000
	// maxSymmetricWork limits it further if a search with symmetry may represent more than smallModel states, so that
	// symmetry does not cost more than it saves. It counts the bytes of successors, and stepOverhead for each.
	maxSymmetricWork = 8 << 20
	stepOverhead     = 48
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
			o.violated, o.reached = o.violated.Or(s.Violated), o.reached.Or(s.Reached)
			if visit != nil {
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

// repeatFirst returns an error if a state no longer has its earliest outcome.
func (d *Definition) repeatFirst(drop dropped, first map[string]outcome) error {
	w := d.auditor(drop)
	for state, was := range first {
		if w.observe(state, nil) != was {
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
		w.observe(state, func(s *Step) { sums[s.Action] += store.HashBytes(s.State, 0) })
		for a := range before {
			if sums[a] != before[a] {
				return "action " + d.rules[a].name
			}
		}
		before = sums
	}
	return "an action or property"
}

func (d *Definition) text(state []byte) string {
	var parts []string
	for _, f := range d.Describe(state) {
		parts = append(parts, f.Path+": "+f.Value)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// searchAgain confirms the pass of a small model where no test of single calls can: if the model may distinguish nil
// from empty slices, may have been edited since a checkpoint, or has a symmetry that was tested only in a sample.
func (a *audit) searchAgain(r *checker.Result, sampledSymmetry bool) error {
	d, emptied := a.setup.d, a.emptied()
	sampled := Warning{
		Name:    "sampled symmetry",
		Finding: "the symmetry was tested only in a sample, which can miss a rare tie-break by id",
		Remedy:  "check the model without Symmetric",
	}
	// The search without symmetry takes longer than the first. It is worth that if the check would fail otherwise.
	_, unanswered := d.Answer(sampled)
	forSymmetry := sampledSymmetry && d.Objection(unanswered) != "" && r.Distinct*uint64(d.permutations) <= maxAudited
	complete := false
	switch {
	case forSymmetry || (emptied || a.Resumed) && r.Distinct <= smallModel:
		var states int
		var err error
		if states, complete, err = a.secondSearch(r, forSymmetry); err != nil {
			return err
		}
		extent := "confirmed the verdict"
		if !complete {
			extent = fmt.Sprintf("found no difference in its first %d states", states)
		}
		r.Checks = append(r.Checks, "a second search, which uses no symmetry and keeps nil and empty slices apart, "+extent)
	}
	if emptied && !complete {
		if err := a.testEmptySlices(r); err != nil {
			return err
		}
	}
	if sampledSymmetry && !complete {
		a.findings.warn(sampled)
	}
	return nil
}

// verdictsOf returns the invariants that a result says hold, and the goals that it says were reached.
func (d *Definition) verdictsOf(r *checker.Result) (holding, reached contract.PropSet) {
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
	return holding, reached
}

// secondSearch merges no states. It returns the number that it has visited. thorough lifts maxSymmetricWork.
func (a *audit) secondSearch(r *checker.Result, thorough bool) (visited int, complete bool, err error) {
	d, expected := a.setup.d, int(r.Distinct)
	if a.Symmetry {
		expected = min(expected*d.permutations, maxAudited)
	}
	holding, reached := d.verdictsOf(r)
	w := d.auditor(a.setup.drop)
	w.scratch.Strict = true
	var states []string
	seen := map[string]bool{}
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
		if i == min(4*expected+1000, maxAudited) || !thorough && expected > smallModel && w.effort > maxSymmetricWork {
			return i, false, nil
		}
		o := w.observe(states[i], add)
		if wrong := o.violated.And(holding); wrong.Any() {
			return i, false, a.unconfirmed(wrong, "is violated in or after the state "+d.text(w.plainOf(stringBytes(states[i]))))
		}
		reached = reached.Without(o.reached)
	}
	if reached.Any() {
		err = a.unconfirmed(reached, "is never reached")
	}
	return len(states), true, err
}

func (a *audit) unconfirmed(properties contract.PropSet, finding string) error {
	var causes []string
	if a.Resumed {
		causes = append(causes, "the model was edited after the checkpoint was written: run it from the start")
	}
	if a.emptied() {
		causes = append(causes, "the model distinguishes a nil slice from an empty one, which the checker stores as nil: test len, or add a bool to the state")
	}
	if a.Symmetry {
		causes = append(causes, "invalid symmetry. "+a.setup.symmetryAdvice())
	}
	d := a.setup.d
	return explore.ModelErrorf("%s: in a search that merges no states, %s %s: %s",
		d.name, d.properties[properties.Lowest()].Name, finding, strings.Join(causes, ". Otherwise, "))
}
