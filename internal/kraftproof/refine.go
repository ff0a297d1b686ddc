package kraftproof

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/logic"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/kraft"
)

// covered are the constants that a model in scope may set to any value.
var covered = []string{
	"voters", "observers", "pre-vote", "epochs", "stand", "records", "crashes", "reads", "resignations", "late",
	"adds", "removes", "updates", "changing", "begins-static", "snapshots", "snapshot-parts",
	"in-flight", "immediate", "silent", "formed", "merge-flush", "slow-flush", "queue", "stays-down", "bootstrap", "check-quorum", "park",
}

// OutOfScope returns the settings of a model that the proof does not cover, such as "lost-disks=1".
// A model is in scope if there are none. A new constant is uncovered until it is added to the list.
func OutOfScope(m *kraft.Model) []string {
	var settings []string
	for _, c := range kraft.Constants {
		if value := c.Get(m); !slices.Contains(covered, c.Name) && value != c.Get(&kraft.Model{}) {
			settings = append(settings, c.Name+"="+value)
		}
	}
	return settings
}

// Refinement is the result of checking one model of spec/kraft against the model of the proof.
type Refinement struct {
	Model string `json:"model"`
	// OutOfScope lists the settings because of which the model was not checked.
	OutOfScope []string `json:"out_of_scope,omitempty"`
	States     uint64   `json:"states"`
	// Complete reports whether all states of the model were explored.
	Complete bool `json:"complete"`
	// Steps counts the distinct steps of replicas, and Stutters those that the proof's model does not see.
	Steps    int `json:"steps"`
	Stutters int `json:"stutters"`
	// Taken counts the steps in which each action of the proof's model occurs.
	Taken map[string]int `json:"taken,omitempty"`
	// Failure describes the first step that the proof's model cannot take.
	Failure string `json:"failure,omitempty"`
}

// Refine explores a model and checks each step that a replica can take in a state that it reaches.
// The options may limit the exploration.
func Refine(t *logic.Theory, m *kraft.Model, v kraft.Variant, opt checker.Options) (*Refinement, error) {
	r := &Refinement{Model: m.Name, OutOfScope: OutOfScope(m), Taken: map[string]int{}}
	if r.OutOfScope != nil {
		return r, nil
	}
	if opt.Context == nil {
		opt.Context = context.Background()
	}
	w := &watcher{System: kraft.NewSystem(m, v), result: r, abstraction: newAbstraction(t, m.Size(), m.VoterSet())}
	w.matcher = logic.NewMatcher(w.abstraction.before, w.abstraction.after)
	opt.Context, w.stop = context.WithCancel(opt.Context)
	defer w.stop()

	// A formed model starts after some steps from this state.
	unformed := *m
	unformed.Formed = false
	kraft.NewSystem(&unformed, v).Init(w.checkInitial)

	opt.KeepGoing, opt.SkipValidation = true, true
	explored, err := spec.Subject(w).Run(opt)
	if err != nil {
		if r.Failure != "" {
			return r, nil // a faulty variant may go on to exceed the limits of the model
		}
		return nil, fmt.Errorf("model %s: %w", m.Name, err)
	}
	r.States, r.Complete = explored.Distinct, explored.LimitedBy == "" && explored.Status != checker.Limit
	return r, nil
}

// watcher checks the steps that the engine requests. The engine requests those of each distinct
// replica and message once, under a lock.
type watcher struct {
	*kraft.System
	abstraction *abstraction
	matcher     *logic.Matcher
	result      *Refinement
	stop        context.CancelFunc
}

func (w *watcher) fail(format string, args ...any) {
	if w.result.Failure == "" {
		w.result.Failure = fmt.Sprintf(format, args...)
	}
	w.stop()
}

func (w *watcher) checkInitial(replicas []kraft.Replica, network []kraft.Msg, _ kraft.Ghost) {
	for i := range replicas {
		r := &replicas[i]
		if err := w.abstraction.load(r, r, nil, network); err != nil || !w.matcher.IsInitial(r.ID.Index()) {
			w.fail("%s does not start in the initial state of the proof's model: %s", r.ID, report.StateText(kraft.Describe(r)))
		}
	}
}

// Local implements contract.System.
func (w *watcher) Local(r *kraft.Replica, b contract.Budget, out *kraft.Steps) {
	n := len(out.List)
	w.System.Local(r, b, out)
	w.check(r, nil, out.List[n:])
}

// Deliver implements contract.System.
func (w *watcher) Deliver(r *kraft.Replica, m *kraft.Msg, out *kraft.Steps) {
	n := len(out.List)
	w.System.Deliver(r, m, out)
	w.check(r, m, out.List[n:])
}

// Network implements contract.System. The network may lose and copy a message, but not alter it.
func (w *watcher) Network(m *kraft.Msg, out *contract.Fates[kraft.Msg]) {
	n := len(out.List)
	w.System.Network(m, out)
	for _, fate := range out.List[n:] {
		for _, copied := range fate.Becomes[:fate.N] {
			if copied.Late = m.Late; copied != *m {
				w.fail("the network turns %s into %s", m, &copied)
			}
		}
	}
}

func (w *watcher) check(r *kraft.Replica, m *kraft.Msg, steps []contract.Step[kraft.Replica, kraft.Msg]) {
	for i := 0; i < len(steps) && w.result.Failure == ""; i++ {
		step := &steps[i]
		w.result.Steps++
		if err := w.abstraction.load(r, &step.Next, m, step.Sends[:step.SendN]); err != nil {
			w.fail("%s\nThe proof's model has no such state: %v.", w.describe(r, m, step), err)
			return
		}
		actions, ok := w.matcher.Match(r.ID.Index())
		if !ok || step.Next.ID != r.ID {
			changed, guards := w.matcher.Explain(r.ID.Index())
			w.fail("%s\nNo actions of the proof's model make this change to %s.%s", w.describe(r, m, step), strings.Join(changed, ", "),
				report.Prefixed("\nGuards that forbid it: ", strings.Join(guards, ", ")))
			return
		}
		w.result.Stutters += logic.Truth(len(actions) == 0)
		for _, a := range actions {
			w.result.Taken[a.Name]++
		}
	}
}

func (w *watcher) describe(r *kraft.Replica, m *kraft.Msg, step *contract.Step[kraft.Replica, kraft.Msg]) string {
	text := fmt.Sprintf("%s takes %s\n  before    %s", r.ID, kraft.FormatStep(w.Model(), r.ID.Index(), step.Instance), report.StateText(kraft.Describe(r)))
	if m != nil {
		text += "\n  receives  " + m.String()
	}
	text += "\n  after     " + report.StateText(kraft.Describe(&step.Next))
	for i := range step.SendN {
		text += "\n  sends     " + step.Sends[i].String()
	}
	return text
}
