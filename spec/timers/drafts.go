package timers

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// tryDrafted emits each enabled step of some actions of drafts, and reports whether there is one.
//
// A node takes such steps until its turn ends, so each must make progress towards that end. One that sends nothing must change the
// node. The drafts may send one request in each turn, which the node's own bit in Asked records.
func (s *adapter) tryDrafted(n *Node, actions []kraft.ActionID, out *steps) (enabled bool) {
	maySend := n.Awaited == kraft.Nobody && !n.Asked.Has(n.ID)
	for _, step := range s.inner.StepsOf(&n.Replica, actions) {
		if runner.Sends(step.Action) != 0 && (!maySend || n.Cut.Has(step.Args.Dst)) {
			continue
		}
		next := *n
		sent, ok := s.take(&next, step.Action, nil, step.Args)
		if len(sent) > 0 {
			next.Asked, next.Awaited = next.Asked.With(n.ID), sent[0].Dst
		}
		if !ok || next == *n {
			continue
		}
		enabled = true
		if next.Election.Epoch > s.model.Epochs {
			out.Stopped(0)
		} else {
			s.add(n, &next, step.Action, step.Args, sent, out)
		}
	}
	return enabled
}
