package machine

// This file confirms a pass by a second, simple search, which uses no symmetry and keeps nil and empty slices apart.
// That is slow, so it runs only where no test of single calls can settle a doubt:
//
//   - the search has stored an empty slice as nil, or has resumed a checkpoint of a model that may have been edited
//     since, and the model is small;
//   - the symmetry was tested only in a sample, the check would fail for that, and the states without symmetry are
//     few enough.
//
// A doubt that it does not settle becomes a warning.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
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

// searchAgain runs the second search if it is needed and affordable.
func (a *audit) searchAgain(r *checker.Result, sampledSymmetry bool) error {
	d, emptied := a.setup.d, a.storedEmptyAsNil()
	sampled := Warning{
		Name:    "sampled symmetry",
		Finding: "the symmetry was tested only in a sample, which can miss a rare tie-break by id",
		Remedy:  "check the model without Symmetric",
	}
	// The search without symmetry takes longer than the first. It is worth that if the check would fail otherwise.
	_, unanswered := d.Answer(sampled)
	forSymmetry := sampledSymmetry && unanswered != nil && r.Distinct*uint64(d.permutations) <= maxAudited
	complete := false
	if forSymmetry || (emptied || a.Resumed) && r.Distinct <= smallModel {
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
	w := d.newProbe(a.setup.drop)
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
		tooMany := i == min(4*expected+1000, maxAudited)
		tooSlow := !thorough && expected > smallModel && w.effort > maxSymmetricWork
		if tooMany || tooSlow {
			return i, false, nil
		}
		o := w.outcomeOf(states[i], add)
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

// unconfirmed is the error for a property on which the two searches disagree. It lists the possible causes.
func (a *audit) unconfirmed(properties contract.PropSet, finding string) error {
	var causes []string
	if a.Resumed {
		causes = append(causes, "the model was edited after the checkpoint was written: run it from the start")
	}
	if a.storedEmptyAsNil() {
		causes = append(causes, "the model distinguishes a nil slice from an empty one, which the checker stores as nil: test len, or add a bool to the state")
	}
	if a.Symmetry {
		causes = append(causes, "invalid symmetry. "+a.setup.symmetryAdvice())
	}
	d := a.setup.d
	return explore.ModelErrorf("%s: in a search that merges no states, %s %s: %s",
		d.name, d.properties[properties.Lowest()].Name, finding, strings.Join(causes, ". Otherwise, "))
}
