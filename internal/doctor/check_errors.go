package doctor

// This file lists the lasting errors that no other check explains.

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 250, run: (*checker).lastingErrors})

// permanent are parts of errors that are logged once, and whose effect lasts until the node restarts.
var permanent = []string{" fault: ", "Uncaught exception in thread", "Error due to", "Unexpected error occurred while processing data for partition"}

const unexplainedErrors = "the logs end with errors whose cause they do not show"

// lastingErrors is the general detector: it lists the errors of any level that continue until the logs end, and that
// no finding has as evidence. On a node that is not known to be well, an error need not repeat.
func (c *checker) lastingErrors() {
	r := c.report
	if c.stated == nil {
		for _, e := range c.unproven {
			if !slices.Contains(r.Unexplained, e) {
				r.Unexplained = append(r.Unexplained, e)
			}
		}
	}
	c.listSymptoms()
	if c.onlyErrors() {
		c.listComplaint()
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

// listSymptoms lists the symptoms that last, and notes how many have passed.
func (c *checker) listSymptoms() {
	all := c.errors()
	if len(c.report.Findings) == 0 {
		all = append(all, c.symptoms(c.waits)...)
	}
	past := 0
	for _, s := range all {
		switch {
		case c.accountedFor(s):
		case c.persists(s), !c.well(s.Node) && s.Ongoing:
			c.report.Unexplained = append(c.report.Unexplained, s.Evidence())
		case s.Kind != timeline.Reported:
			past += s.Count
		}
	}
	for _, s := range c.logs.Signs {
		isError := s.Kind == timeline.Fault || s.Kind == timeline.Refused
		if isError && !s.Ongoing && s.Cause != diagnosis.Transient {
			past += s.Count
		}
	}
	if past > 0 {
		c.note("Errors that have passed by the end of the logs were logged %s. `quorate kafka-log` lists them", count(past, "time"))
	}
}

// waits reports whether a node that is not well waits for a leader or a peer. With a leader, it needs no bootstrap server.
func (c *checker) waits(s *timeline.Symptom) bool {
	needsPeer := s.Kind == timeline.Unreachable && (s.Peer >= 0 || c.leader < 0)
	return !c.well(s.Node) && (needsPeer || s.Kind == timeline.Waiting)
}

// accountedFor reports whether the report already has a symptom, or a finding that can lead to it.
func (c *checker) accountedFor(s *timeline.Symptom) bool {
	r := c.report
	quoted := func(e evidence) bool { return e.File == s.File && e.Line == s.Line }
	explains := func(f diagnosis.Finding) bool { return f.Cause == s.Cause || slices.ContainsFunc(f.Evidence, quoted) }
	if slices.ContainsFunc(r.Unexplained, quoted) || slices.ContainsFunc(r.Findings, explains) {
		return true
	}
	mayFollow := s.Kind != timeline.Fault || s.Fatal || diagnosis.IsConsequence(s.Stated())
	return mayFollow && len(r.Findings) > 0
}

// persists reports whether an error repeats until the logs end, or has a lasting effect.
func (c *checker) persists(s *timeline.Symptom) bool {
	if s.Cause == diagnosis.MinISR && c.partitions != nil { // the metadata knows better
		return false
	}
	if s.Cause == diagnosis.DuplicateBroker && c.asked && !c.mayBeRecent(s) { // see overtaken
		return false
	}
	says := func(part string) bool { return strings.Contains(s.Text, part) }
	return c.repeats(s) || s.Kind == timeline.Fault && slices.ContainsFunc(permanent, says)
}

// listComplaint lists the first error of an excerpt, if the report would otherwise show none.
func (c *checker) listComplaint() {
	r, well := c.report, c.allWell()
	i := slices.IndexFunc(c.logs.Complaints, func(e timeline.Complaint) bool { return e.IsError() && !(well && e.Passed) })
	if i >= 0 && len(r.Findings)+len(r.Unexplained) == 0 {
		e := c.logs.Complaints[i]
		r.Unexplained = []evidence{{File: e.File, Line: e.Line, Text: abridge(strings.Join(e.Messages, ": "))}}
	}
	if len(r.Unexplained) > 0 {
		r.Bring = append(r.Bring, `the whole output of the failing node since its start, with its start script's lines and every "Caused by"`)
	}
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
