package modeltest

// This file takes named steps in a model alone.

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/model"
)

// Scenario takes steps in the model alone, and returns the last state. Steps have the names that reports print, such
// as "Put(a)". It fails the test if a step is disabled or violates a property, or if a step with the prefix "!" is
// enabled. Bounds do not apply. If the model has several initial states, the first step is one such as "Init(2)".
func Scenario[S any](t testing.TB, m *model.Model[S], steps ...string) *S {
	t.Helper()
	d := definition(t, m)
	state, steps := start(t, d, steps)
	w := d.NewWorker()
	w.Unbounded = true
	check := func(taken []string, violated contract.PropSet) {
		t.Helper()
		inState, _ := w.Check([]byte(state))
		violated = violated.Or(inState)
		if violated.Any() {
			t.Fatalf("the steps %q violate %s", taken, d.Info().Properties[violated.Lowest()].Name)
		}
	}
	check(nil, contract.PropSet{})
	for i, name := range steps {
		var labels, states []string
		var violated []contract.PropSet
		label, refused := strings.CutPrefix(name, "!")
		j := -1
		w.Next([]byte(state), func(s *machine.Step) {
			if j < 0 && d.Rules()[s.Action].HasLabel(s.Args, label) {
				j = len(labels)
			}
			labels, states, violated = append(labels, d.Rules()[s.Action].Label(s.Args)), append(states, string(s.State)), append(violated, s.Violated)
		})
		switch {
		case refused && !declares(d, label):
			t.Fatalf("step %d, %s, is not a step of the model in any state: check its spelling", i+1, name)
		case refused && j >= 0:
			t.Fatalf("step %d, %s, is enabled in the model", i+1, label)
		case !refused && j < 0:
			t.Fatalf("step %d, %s, is not enabled in the model; these are: %q", i+1, name, labels)
		case !refused:
			state = states[j]
			check(steps[:i+1], violated[j])
		}
	}
	return (*S)(d.Decode([]byte(state)))
}

// declares reports whether a label names an action, and one of its arguments if they are listed.
func declares(d *machine.Definition, label string) bool {
	return slices.ContainsFunc(d.Rules(), func(r *machine.Rule) bool {
		for n := range r.Listed() {
			if r.Label(uint32(n)) == label {
				return true
			}
		}
		return r.Listed() < 0 && strings.HasPrefix(label, r.Name()+"(")
	})
}

// start returns the initial state of a path, and the names of its other steps.
func start(t testing.TB, d *machine.Definition, steps []string) (string, []string) {
	t.Helper()
	starts, i := d.Initial(), 0
	if len(starts) == 1 {
		return starts[0], steps
	}
	if _, err := fmt.Sscanf(strings.Join(steps, " "), "Init(%d)", &i); err != nil || i < 0 || i >= len(starts) {
		t.Fatalf("the path must begin with Init(0) to Init(%d)", len(starts)-1)
	}
	return starts[i], steps[1:]
}
