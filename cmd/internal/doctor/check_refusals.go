package doctor

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

var _ = register(check{order: 230, run: (*checker).statedCause})

// statedCause explains a property that fails for a node by a refusal of its requests, or by a message that a rule knows.
// Any other error stays unexplained, whatever its words.
func (c *checker) statedCause() {
	if slices.ContainsFunc(c.report.Findings, func(f diagnosis.Finding) bool { return !vague(f) }) {
		return
	}
	var best *timeline.Symptom
	for _, s := range c.errors() {
		var log timeline.NodeState
		if n := c.nodes[s.Node]; n != nil && n.log != nil {
			log = *n.log
		}
		passed := !c.repeats(s) && !log.Failed && (log.Ready && s.Line < log.ReadyLine || c.sinceEnd(s.Last) > time.Minute && !c.excerpt())
		if passed || c.restarting[s.Node] && c.sinceEnd(s.At) < patience || s.Cause == diagnosis.MinISR || diagnosis.IsConsequence(s.Stated()) || !c.failing[s.Node] && (!c.excerpt() || c.well(s.Node) || c.leader >= 0 && !c.repeats(s)) {
			continue
		}
		if telling := s.Cause != "" || s.Kind == timeline.Refused; telling && (best == nil || best.Cause == "" && s.Cause != "") {
			best = s
		}
	}
	if best == nil {
		return
	}
	refuser := "another node"
	if best.Peer >= 0 {
		refuser = diagnosis.Nodes(best.Peer)
	}
	cause, summary := diagnosis.StatedError, diagnosis.Nodes(best.Node)+" is refused by "+refuser+": "+best.Stated()
	if best.Cause != "" {
		cause, summary = best.Cause, diagnosis.Nodes(best.Node)+" "+best.Cause.Problem()+": "+best.Stated()
	}
	c.add(cause, one(best.Node), summary, best.Evidence())
}

// vague reports whether a cause only describes a state, so that a message or a setting may explain it.
func vague(f diagnosis.Finding) bool {
	return slices.Contains([]diagnosis.Cause{diagnosis.BrokerFenced, diagnosis.Offline, diagnosis.MinISR}, f.Cause)
}
