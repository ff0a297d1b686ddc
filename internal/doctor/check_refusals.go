package doctor

// This file explains a node's failure by an error that names its cause.

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 230, run: (*checker).refusals})

// refusals explains a property that fails for a node by a refusal of its requests, by a message that a rule knows, or by
// an error of the operating system that keeps recurring. Any other error stays unexplained, whatever its words.
func (c *checker) refusals() {
	explains := func(f diagnosis.Finding) bool {
		return !vague(f) && (f.Harm != diagnosis.BySetting || len(c.failing) == 0)
	}
	if slices.ContainsFunc(c.report.Findings, explains) {
		return
	}
	current := slices.DeleteFunc(c.errors(), func(s *timeline.Symptom) bool { return !c.mayCauseFailure(s) })
	report := func(s *timeline.Symptom, cause diagnosis.Cause, problem string) {
		c.add(cause, one(s.Node), diagnosis.Nodes(s.Node)+" "+problem+": "+s.Stated(), s.Evidence())
	}
	for _, s := range current {
		if s.Cause != "" {
			report(s, s.Cause, s.Cause.Problem())
			return
		}
	}
	for _, s := range current {
		switch {
		case s.Kind == timeline.Refused && s.Peer >= 0:
			report(s, diagnosis.StatedError, "is refused by "+diagnosis.Nodes(s.Peer))
		case s.Kind == timeline.Refused:
			report(s, diagnosis.StatedError, "is refused by another node")
		case s.Kind == timeline.Fault && c.repeats(s) && diagnosis.NamesFault(s.Stated()):
			report(s, diagnosis.StatedError, diagnosis.StatedError.Problem())
		default:
			continue
		}
		return
	}
}

// mayCauseFailure reports whether an error is current, says why it occurs, and belongs to a node that does not work.
func (c *checker) mayCauseFailure(s *timeline.Symptom) bool {
	switch {
	case s.Cause == diagnosis.MinISR, diagnosis.IsConsequence(s.Stated()), c.outlasted(s):
		return false
	case c.restarting[s.Node] && c.sinceEnd(s.At) < patience:
		return false
	case c.failing[s.Node]:
		return true
	}
	undecided := c.excerpt() && !c.well(s.Node)
	return undecided && (c.leader < 0 || c.repeats(s))
}

// outlasted reports whether a node has gone on after an error.
func (c *checker) outlasted(s *timeline.Symptom) bool {
	var log timeline.NodeState
	if n := c.nodes[s.Node]; n != nil && n.log != nil {
		log = *n.log
	}
	if c.repeats(s) || log.Failed {
		return false
	}
	old := c.sinceEnd(s.Last) > time.Minute && !c.excerpt()
	return old || s.Line < log.ReadyLine
}

// vague reports whether a cause only describes a state, so that a message or a setting may explain it.
func vague(f diagnosis.Finding) bool {
	return slices.Contains([]diagnosis.Cause{diagnosis.BrokerFenced, diagnosis.BrokerStalled, diagnosis.Offline, diagnosis.MinISR}, f.Cause)
}
