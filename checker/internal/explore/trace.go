package explore

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Trace rebuilds the behaviour that ends with the step r, by taking the steps
// of the log again.
func (s *search[S]) Trace(r store.Ref) ([]report.TraceStep, error) {
	var edges []uint32
	for {
		edges = append(edges, r.Edge())
		if r.Parent() == store.Initial {
			break
		}
		var err error
		if r, err = s.refOf(r.Parent()); err != nil {
			return nil, err
		}
	}
	slices.Reverse(edges)
	spec := s.workers[0].spec
	if canon := s.workers[0].canon; canon != nil {
		var err error
		if edges, err = realEdges(spec, canon, edges); err != nil {
			return nil, err
		}
	}
	return Retrace(spec, s.info, edges)
}

// Retrace is the behaviour that takes of the initial states, and then of the
// successors of each state, the one with the next number.
func Retrace[S any](spec Spec[S], info *contract.Info, edges []uint32) ([]report.TraceStep, error) {
	var steps []report.TraceStep
	var state *S
	for _, edge := range edges {
		list := Successors(spec, state)
		if int(edge) >= len(list) {
			return nil, fmt.Errorf("%s: successor %d of a state is not there the second time", info.Name, edge)
		}
		c := &list[edge]
		next := report.TraceStep{Process: -1, Step: "initial state"}
		if state == nil {
			next.Sentence = Narrate(spec, c.State, c.State, &next, nil)
		} else {
			next = report.TraceStep{Process: c.Process, Instance: c.Instance, Message: c.Detail.Message, Kept: c.Detail.Kept, Sends: c.Detail.Sends, Inner: c.Detail.Inner}
			next.Sentence = Narrate(spec, state, c.State, &next, c.Detail.traffic)
			next.Actor = info.ProcessName(next.Process)
			next.Reword(info)
		}
		for j := range next.Inner {
			next.Inner[j].Actor = info.ProcessName(next.Inner[j].Process)
		}
		state = c.State
		next.State, next.Fields = *state, spec.Describe(state)
		steps = append(steps, next)
	}
	return steps, nil
}
