package ask

// This file follows a chosen path through a model, for the command explore.

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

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
	// Path names the initial state and the steps of Trace, and Names the elements of Steps, for [VisitNamed].
	Path, Names []string
	// Views are the derived variables of the state.
	Views []contract.Field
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
func Visit(model Runnable, path []uint32) (*Position, error) {
	return visit(model, len(path), func(i int, names []string, _ describer) (int, error) {
		if int(path[i]) >= len(names) {
			return 0, fmt.Errorf("the path has no step %d: it belongs to another model, or the model has changed", i)
		}
		return int(path[i]), nil
	})
}

// VisitNamed is like [Visit] for a path of [Position.Names], which keeps its meaning when the model is edited.
func VisitNamed(model Runnable, path []string) (*Position, error) {
	return visit(model, len(path), func(i int, names []string, _ describer) (int, error) {
		n := slices.Index(names, path[i])
		if n < 0 {
			return 0, fmt.Errorf("step %d of the path, %q, is not enabled: the path belongs to another model, or the model has changed", i, path[i])
		}
		return n, nil
	})
}

// VisitTrace is like [Visit] for a behaviour of the model, such as a counterexample.
func VisitTrace(model Runnable, trace []report.TraceStep) (*Position, error) {
	return visit(model, len(trace), func(i int, names []string, after describer) (int, error) {
		s := &trace[i]
		for n, name := range names {
			sameStep := i == 0 || strings.HasPrefix(name, report.Taken(s.Actor, s.Step, s.Message))
			if sameStep && slices.Equal(after(n), s.Fields) {
				return n, nil
			}
		}
		return 0, fmt.Errorf("step %d of the behaviour, %q, is not enabled", i, s.Step)
	})
}

// picker returns the index of step i of a path among the names of the enabled steps.
type picker func(i int, names []string, after describer) (int, error)

// describer returns the fields of the state after one of the enabled steps.
type describer func(n int) []contract.Field

func visit(model Runnable, length int, pick picker) (_ *Position, err error) {
	defer explore.Recover(&err)
	m, ok := model.(interface {
		visit(int, picker) (*Position, error)
	})
	if !ok {
		return nil, errors.New("this model does not support stepping")
	}
	return m.visit(length, pick)
}

// offer sets the steps of a position and their names. An initial state is named by a checksum of its fields.
func (e erased) offer(p *Position, next []explore.Successor) {
	info, uses := e.spec.Info(), map[string]int{}
	p.Steps, p.Names = nil, nil
	for _, s := range next {
		text, name := "", "start"
		if len(p.Path) > 0 {
			text = report.Taken(info.ProcessName(s.Process), info.StepText(s.Process, s.Instance), s.Detail.Message)
			name = text
		} else {
			for _, f := range e.spec.Describe(s.State) {
				text += fmt.Sprintf("%s: %s; ", f.Path, f.Value)
			}
			if len(next) > 1 {
				name = fmt.Sprintf("start %08x", crc32.ChecksumIEEE([]byte(text)))
			}
		}
		uses[name]++
		if uses[name] > 1 {
			name += fmt.Sprint(" #", uses[name])
		}
		p.Steps, p.Names = append(p.Steps, text), append(p.Names, name)
	}
}

func (e erased) visit(length int, pick picker) (p *Position, err error) {
	if err := explore.CheckSpec(e.spec); err != nil {
		return nil, err
	}
	info, p := e.spec.Info(), new(Position)
	next := explore.Successors(e.spec, nil)
	e.offer(p, next)
	var path []uint32
	var last explore.Successor
	for i := range length {
		n, err := pick(i, p.Names, func(n int) []contract.Field { return e.spec.Describe(next[n].State) })
		if err != nil {
			return nil, err
		}
		last, path, p.Path = next[n], append(path, uint32(n)), append(p.Path, p.Names[n])
		next = explore.Successors(e.spec, last.State)
		e.offer(p, next)
	}
	if length == 0 {
		return p, nil
	}
	violated, _ := explore.CheckAll(e.spec, last.State)
	violated = violated.Or(last.Violated)
	if v, ok := e.spec.Original.(interface {
		Views(explore.State) []contract.Field
	}); ok {
		p.Views = v.Views(last.State)
	}
	if p.Trace, err = explore.Retrace(e.spec, info, path); err != nil {
		return nil, err
	}
	for i, property := range info.Properties {
		if violated.Has(i) {
			p.Violated = append(p.Violated, property.Name)
		}
	}
	for a, name := range info.Actions {
		if !slices.ContainsFunc(next, func(s explore.Successor) bool { return int(s.Instance.Action) == a }) {
			p.Disabled = append(p.Disabled, Disabled{name, e.refusals(name, p.Trace)})
		}
	}
	return p, nil
}

// refusals returns why an action is disabled at the end of a trace, nearest instances first.
func (e erased) refusals(action string, trace []report.TraceStep) (reasons []string) {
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
