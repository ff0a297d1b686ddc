package explore

// This file rebuilds a behaviour from the parent log, which stores only the number of each step.

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Trace rebuilds the behaviour that ends with the step r, by replaying the steps in the parent log.
func (s *search) Trace(r store.Ref) ([]report.TraceStep, error) {
	edges, err := s.edges(r)
	if err != nil {
		return nil, err
	}
	return Retrace(s.workers[0].spec, s.info, edges)
}

// edges returns the successor numbers of the behaviour that ends with the step r.
func (s *search) edges(r store.Ref) (edges []uint32, err error) {
	path := []store.Ref{r}
	for r.Parent() != store.Initial {
		if r, err = s.refOf(r.Parent()); err != nil {
			return nil, err
		}
		path = append(path, r)
	}
	slices.Reverse(path)
	if s.peers == nil {
		for _, r := range path {
			edges = append(edges, r.Edge())
		}
	} else if edges, err = s.localEdges(path); err != nil {
		return nil, err
	}
	if w := s.workers[0]; w.canon != nil {
		return realEdges(w.spec, w.canon, edges)
	}
	return edges, nil
}

// traceTo is like Trace, but verifies that the path ends in the state with fingerprint fp.
func (s *search) traceTo(r store.Ref, fp uint64) ([]report.TraceStep, error) {
	trace, err := s.Trace(r)
	if err != nil {
		return nil, err
	}
	w, last := s.workers[0], s.spec.Type.Unbox(trace[len(trace)-1].State)
	if w.canon != nil {
		w.canon(last)
	}
	if w.fingerprint(last) != fp {
		return nil, NotRepeatable(s.info, "a path ends in a different state")
	}
	return trace, nil
}

// retraceShowing is like Retrace, but verifies that the last state or step violates the property, or reaches it if
// it is a Sometimes property.
func retraceShowing(spec *Erased, property int, edges []uint32) ([]report.TraceStep, error) {
	info := spec.Info()
	trace, last, err := retrace(spec, info, edges)
	if err != nil {
		return nil, err
	}
	violated, reached := CheckAll(spec, last.State)
	fail := func(what string) error {
		if a, ok := spec.Original.(Audited); ok { // Its path is made from one through permuted states.
			return ModelErrorf("%s: %s when the steps are replayed. The property is not deterministic, or it is an invalid symmetry. %s", info.Name, what, a.SymmetryAdvice())
		}
		return NotRepeatable(info, what)
	}
	switch p := info.Properties[property]; {
	case p.Kind == contract.Sometimes && !reached.Or(last.reached).Has(property):
		return nil, fail("the witness of " + p.Name + " does not reach it")
	case p.Kind != contract.Sometimes && !violated.Or(last.Violated).Has(property):
		return nil, fail("the counterexample to " + p.Name + " does not violate it")
	}
	return trace, nil
}

// Retrace replays a path and returns its behaviour. The first edge selects an initial state, and each further edge
// selects a successor of the previous state.
func Retrace(spec *Erased, info *contract.Info, edges []uint32) ([]report.TraceStep, error) {
	steps, _, err := retrace(spec, info, edges)
	return steps, err
}

func retrace(spec *Erased, info *contract.Info, edges []uint32) (steps []report.TraceStep, c *Successor, err error) {
	var state State
	for _, edge := range edges {
		c = successorAt(spec, state, edge)
		if c == nil {
			return nil, nil, NotRepeatable(info, "a step of a path is missing")
		}
		next := report.TraceStep{Process: -1, Step: "initial state", Traffic: c.Detail.Traffic}
		if state == nil {
			next.Sentence = Narrate(spec, c.State, c.State, &next, nil)
			if info.InitialSteps != nil {
				next.ReachedBy = info.InitialSteps()
			}
		} else {
			next = report.TraceStep{Process: c.Process, Instance: c.Instance, Message: c.Detail.Message, Kept: c.Detail.Kept, Sends: c.Detail.Sends, Inner: c.Detail.Inner, Traffic: c.Detail.Traffic}
			next.Sentence = Narrate(spec, state, c.State, &next, c.Detail.traffic)
			next.Actor = info.ProcessName(next.Process)
			next.Reword(info)
		}
		for j := range next.Inner {
			next.Inner[j].Actor = info.ProcessName(next.Inner[j].Process)
		}
		state = c.State
		next.State, next.Fields = spec.Type.Box(state), spec.Describe(spec.Type.Clone(state))
		steps = append(steps, next)
	}
	return steps, c, nil
}
