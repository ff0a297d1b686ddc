package doctor

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/timeline"
)

var _ = register(check{order: 250, run: (*checker).lastingErrors})

// permanent are parts of errors that are logged once, and whose effect lasts until the node restarts.
var permanent = []string{" fault: ", "Uncaught exception in thread", "Error due to", "Unexpected error occurred while processing data for partition"}

const unexplainedErrors = "the logs end with errors whose cause they do not show"

// lastingErrors is the general detector: it lists the errors of any level that continue until the logs end, and that
// no finding has as evidence. On a node that is not known to be well, an error need not repeat.
func (c *checker) lastingErrors() {
	r := c.report
	past := 0
	all := c.errors()
	if len(r.Findings) == 0 {
		all = append(all, c.symptoms(func(s *timeline.Symptom) bool {
			return s.Kind == timeline.Waiting && !c.well(s.Node) || s.Kind == timeline.Unreachable && !c.well(s.Node) && (s.Peer >= 0 || c.leader < 0)
		})...)
	}
	for _, s := range all {
		quoted := func(e evidence) bool { return e.File == s.File && e.Line == s.Line }
		lasts := c.repeats(s) && (s.Cause != diagnosis.MinISR || c.partitions == nil) || s.Kind == timeline.Fault && slices.ContainsFunc(permanent, func(part string) bool { return strings.Contains(s.Text, part) })
		switch {
		case slices.ContainsFunc(r.Unexplained, quoted), slices.ContainsFunc(r.Findings, func(f diagnosis.Finding) bool { return f.Cause == s.Cause || slices.ContainsFunc(f.Evidence, quoted) }):
		case len(r.Findings) > 0 && (s.Kind != timeline.Fault || s.Fatal || diagnosis.IsConsequence(s.Stated())):
		case lasts || !c.well(s.Node) && s.Ongoing:
			r.Unexplained = append(r.Unexplained, s.Evidence())
		case s.Kind != timeline.Reported:
			past += s.Count
		}
	}
	for i := range c.logs.Signs {
		if s := &c.logs.Signs[i]; !s.Ongoing && s.Cause != diagnosis.Transient && (s.Kind == timeline.Fault || s.Kind == timeline.Refused) {
			past += s.Count
		}
	}
	if past > 0 {
		c.note("Errors that have passed by the end of the logs were logged %s. `quorate kafka-log` lists them", count(past, "time"))
	}
	if c.logs.Entries == 0 {
		return
	}
	p := Property{Name: "errors", Statement: "no unexplained error continues until the logs end", Status: Holds}
	if len(r.Unexplained) > 0 {
		p.Status, p.Detail = Fails, unexplainedErrors
	} else if !slices.ContainsFunc(c.members(), func(n *node) bool { return n.log != nil && n.seenRunning() }) {
		p.Status, p.Detail, p.Bring = Unknown, "the logs are too short", "the complete logs"
	}
	r.Properties = append(r.Properties, p)
}

// errors returns the errors at any level that may still matter, the most severe first.
func (c *checker) errors() []*timeline.Symptom {
	all := c.symptoms(func(s *timeline.Symptom) bool { return s.Kind != timeline.Unreachable && s.Kind != timeline.Waiting })
	for i := range c.logs.Warnings {
		if s := &c.logs.Warnings[i]; s.Ongoing || c.excerpt() || c.down[s.Node] && c.nodes[s.Node].log != nil && c.nodes[s.Node].log.Last.At.Sub(s.Last) < time.Minute {
			all = append(all, s)
		}
	}
	return all
}
