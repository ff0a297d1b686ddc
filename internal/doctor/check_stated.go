package doctor

// This file quotes the error that ended a process, if nothing else explains the exit.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/timeline"
)

var _ = register(check{order: 190, run: (*checker).statedCause})

// statedCause quotes the error that ended a process, where the state of the cluster cannot explain it: in an excerpt, or
// when a start script or the JVM failed before Kafka logged anything.
func (c *checker) statedCause() {
	var best timeline.Statement
	for _, complaint := range c.logs.Complaints {
		if !c.mayExplain(&complaint) {
			continue
		}
		if s := complaint.Statement(); s.Weight > best.Weight {
			best = s
		}
	}
	if best.Weight == timeline.NoCause {
		return
	}
	c.stated = &best
	f := c.statedFinding()
	if isSymptom(f.Cause) && slices.ContainsFunc(c.report.Findings, c.citesStated) { // a property has failed for that reason
		return
	}
	c.report.Findings = append(c.report.Findings, f)
	if best.Weight == timeline.Decisive || !c.pasted {
		c.root = f.Cause
	}
}

// mayExplain reports whether a complaint can be the cause of what the input shows.
func (c *checker) mayExplain(e *timeline.Complaint) bool {
	endsScript := e.Origin == timeline.FromScript && e.EndsStart && !e.Passed
	if endsScript && c.down[e.Node] {
		return c.nodes[e.Node].log != nil && c.nodes[e.Node].log.Last.File == e.File // no later start has logged elsewhere
	}
	return c.onlyErrors() && (e.Fatal || !c.allWell())
}

// onlyErrors reports whether the errors in an excerpt are all that there is to go by.
func (c *checker) onlyErrors() bool {
	noOtherCause := len(c.report.Findings)+len(c.logs.Findings) == 0 && c.leader < 0
	return c.pasted || c.excerpt() && noOtherCause
}

// statedFinding returns the finding for the stated error. A rule that knows the error supplies the details.
func (c *checker) statedFinding() diagnosis.Finding {
	s := c.stated
	quote := s.Reason
	if !strings.Contains(quote, s.Innermost()) {
		quote = abridge(quote) + "; caused by " + s.Innermost()
	}
	quote = strings.TrimRight(abridge(quote), ".! ")

	for _, f := range c.logs.Findings {
		sameError := f.Cause == s.Cause || !isSymptom(f.Cause) && c.citesStated(f)
		if !sameError || s.Meaning != "" {
			continue
		}
		if !strings.Contains(f.Summary, quote) {
			subject, _, quotesOther := strings.Cut(f.Summary, f.Cause.Problem()+": ")
			if quotesOther {
				subject += f.Cause.Problem()
			}
			f.Summary = subject + ": " + quote
		}
		return f
	}
	subject := cmp.Or(s.Meaning, diagnosis.Nodes(s.Node)+" "+s.Cause.Problem())
	f := diagnosis.New(s.Cause, subject+": "+quote, evidence{File: s.File, Line: s.Line, Text: quote})
	if s.Meaning != "" {
		f.Advice = "Correct this, and look again. The complete logs of all nodes would show whether it is the root cause."
	}
	return *f.Blame(s.Node)
}

func cites(f diagnosis.Finding, c *timeline.Complaint) bool {
	return slices.ContainsFunc(f.Evidence, func(e evidence) bool {
		return e.File == c.File && e.Line >= c.Line && e.Line <= c.LastLine
	})
}

func (c *checker) citesStated(f diagnosis.Finding) bool { return cites(f, &c.stated.Complaint) }

// restates reports whether a finding only repeats the stated error, or takes its misleading words literally.
func (c *checker) restates(f diagnosis.Finding) bool {
	s := c.stated
	if s == nil {
		return false
	}
	// Kafka reports a missing API as an unsupported version.
	misread := f.Cause == diagnosis.OldRelease && s.Meaning != "" && diagnosis.RefusesAPI(s.Reason)
	return misread || f.Cause == s.Cause || c.citesStated(f)
}
