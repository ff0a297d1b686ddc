package ask

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// Position is the state at the end of a path, with its enabled and disabled actions.
type Position struct {
	// Trace leads to the state. It is empty before an initial state is chosen.
	Trace []report.TraceStep
	// Violated names the properties that the state, or the step to it, violates.
	Violated []string
	// Steps lists the enabled steps, or the initial states. Append a step's index to the path to take that step.
	Steps []string
	// Disabled are the actions without an enabled step.
	Disabled []Disabled
}

// Disabled is an action that cannot be taken, and the guards that refuse it if they have names.
type Disabled struct {
	Action  string
	Reasons []string
}

// Visit follows a path through a model returned by [Erase]. The path's first number selects an initial state, and
// each later one an element of [Position.Steps].
func Visit(model Runnable, path []uint32) (_ *Position, err error) {
	defer explore.Recover(&err)
	m, ok := model.(interface {
		visit([]uint32) (*Position, error)
	})
	if !ok {
		return nil, errors.New("this model does not support stepping")
	}
	return m.visit(path)
}

func (e erased[S]) visit(path []uint32) (p *Position, err error) {
	if err := explore.CheckSpec(e.spec); err != nil {
		return nil, err
	}
	info, p := e.spec.Info(), new(Position)
	next := explore.Successors(e.spec, nil)
	var violated contract.Props
	for i, n := range path {
		if int(n) >= len(next) {
			return nil, fmt.Errorf("the path has no step %d: it belongs to another model, or the model has changed", i)
		}
		violated, _ = e.spec.Check(next[n].State)
		violated |= next[n].Violated
		next = explore.Successors(e.spec, next[n].State)
	}
	if len(path) == 0 {
		for _, s := range next {
			text := ""
			for _, f := range e.spec.Describe(s.State) {
				text += fmt.Sprintf("%s: %s; ", f.Path, f.Value)
			}
			p.Steps = append(p.Steps, text)
		}
		return p, nil
	}
	if p.Trace, err = explore.Retrace(e.spec, info, path); err != nil {
		return nil, err
	}
	for i, property := range info.Properties {
		if violated>>i&1 == 1 {
			p.Violated = append(p.Violated, property.Name)
		}
	}
	for _, s := range next {
		p.Steps = append(p.Steps, report.Taken(info.ProcessName(s.Process), info.StepText(s.Process, s.Instance), s.Detail.Message))
	}
	for a, name := range info.Actions {
		if !slices.ContainsFunc(next, func(s explore.Successor[S]) bool { return int(s.Instance.Action) == a }) {
			p.Disabled = append(p.Disabled, Disabled{name, e.refusals(name, p.Trace)})
		}
	}
	return p, nil
}

// refusals returns why an action is disabled at the end of a trace, nearest instances first.
func (e erased[S]) refusals(action string, trace []report.TraceStep) (reasons []string) {
	w, attempter, a, err := e.askWhy(action)
	if err != nil { // The specification does not name its guards.
		return nil
	}
	if w.Unoffered != "" {
		return []string{w.Unoffered}
	}
	w.Trace = trace
	examineLast(w, e.spec, attempter, a)
	for _, at := range w.At {
		reasons = append(reasons, at.text())
	}
	return reasons
}
