package audit

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/spec/kraft"
)

// Parting is the first step of a counterexample that the unmutated protocol does not take.
type Parting struct {
	// Step is the step of the counterexample, counted from 1.
	Step   int
	Action kraft.ActionID
	// Guard is the guard that refused the action. NoGuard means that the unmutated protocol takes the action with a
	// different effect.
	Guard kraft.Guard
}

func (p Parting) String() string {
	if p.Guard == kraft.NoGuard {
		return fmt.Sprintf("step %d, %s has another effect", p.Step, p.Action)
	}
	return fmt.Sprintf("step %d, %s is refused by %s", p.Step, p.Action, p.Guard)
}

// globalState is the state of all replicas and the network during a replay.
type globalState struct {
	replicas []kraft.Replica
	network  []kraft.Msg
}

// Replay runs a mutation's counterexample on the unmutated protocol. It returns an error if the counterexample is
// not a behaviour of the mutated protocol, or is also a behaviour of the unmutated one.
func Replay(m *kraft.Model, mu *kraft.Mutation, trace []report.TraceStep) (Parting, error) {
	mutated := kraft.NewSystem(m, kraft.Variant{Mutation: mu})
	clean := kraft.NewSystem(m, kraft.Variant{})
	var w globalState
	mutated.Init(func(r []kraft.Replica, n []kraft.Msg, _ kraft.Ghost) {
		w.replicas, w.network = slices.Clone(r), slices.Clone(n)
	})
	for n, step := range trace[1:] {
		count := n + 1
		parts := []report.InnerStep{{Process: step.Process, Instance: step.Instance, Step: step.Step, Message: step.Message}}
		for _, part := range append(parts, step.Inner...) {
			parted, where, err := w.take(mutated, clean, part)
			if err != nil {
				return Parting{}, fmt.Errorf("step %d (%s %s): %w", count, part.Step, part.Message, err)
			}
			if parted {
				where.Step = count
				return where, nil
			}
		}
	}
	return Parting{}, fmt.Errorf("the unmutated protocol also allows all %d steps", len(trace)-1)
}

// take executes one step of the mutated protocol, and reports whether the unmutated protocol behaves differently.
func (w *globalState) take(mutated, clean *kraft.System, part report.InnerStep) (bool, Parting, error) {
	var m *kraft.Msg
	at := -1
	if part.Message != "" {
		if at = slices.IndexFunc(w.network, func(m kraft.Msg) bool { return m.String() == part.Message }); at < 0 {
			return false, Parting{}, fmt.Errorf("the message is not among the %d messages in flight", len(w.network))
		}
		in := w.network[at]
		m = &in
	}
	if part.Lost {
		w.network = slices.Delete(w.network, at, at+1)
		return false, Parting{}, nil
	}
	if part.Process < 0 {
		return false, Parting{}, w.environment(mutated, at, part.Instance)
	}
	r := &w.replicas[part.Process]
	want, ok := find(mutated, r, m, part.Instance)
	if !ok {
		return false, Parting{}, fmt.Errorf("the mutated protocol cannot take this step")
	}
	got, ok := find(clean, r, m, part.Instance)
	where := Parting{Action: kraft.ActionID(part.Instance.Action)}
	if !ok {
		where.Guard = clean.Refusal(r, m, part.Instance)
		return true, where, nil
	}
	if got.Next != want.Next || got.SendN != want.SendN || got.Sends != want.Sends {
		return true, where, nil
	}
	if at >= 0 && !want.Keep {
		w.network = slices.Delete(w.network, at, at+1)
	}
	*r = want.Next
	w.network = append(w.network, want.Sends[:want.SendN]...)
	return false, Parting{}, nil
}

func (w *globalState) environment(s *kraft.System, at int, i checker.Instance) error {
	if at < 0 {
		return fmt.Errorf("the network step has no message")
	}
	var fates contract.Fates[kraft.Msg]
	s.Network(&w.network[at], &fates)
	for _, f := range fates.List {
		if f.Instance == i {
			w.network = append(slices.Delete(w.network, at, at+1), f.Becomes[:f.N]...)
			return nil
		}
	}
	return fmt.Errorf("the network cannot apply this step to %s", w.network[at].String())
}

// find returns the step for an action instance, ignoring budgets.
func find(s *kraft.System, r *kraft.Replica, m *kraft.Msg, i checker.Instance) (contract.Step[kraft.Replica, kraft.Msg], bool) {
	var steps contract.Steps[kraft.Replica, kraft.Msg]
	if m != nil {
		s.Deliver(r, m, &steps)
	} else {
		for b := range s.Info().Budgets {
			s.Local(r, contract.Budget(b), &steps)
		}
	}
	for _, step := range steps.List {
		if step.Instance == i {
			return step, true
		}
	}
	return contract.Step[kraft.Replica, kraft.Msg]{}, false
}
