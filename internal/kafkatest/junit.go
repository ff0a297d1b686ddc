package kafkatest

// This file writes the results as JUnit XML.

import (
	"encoding/xml"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// junitSuite has the results of one build.
type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"` // always 0, but Jenkins requires it
	Skipped  int         `xml:"skipped,attr"`
	Cases    []junitCase `xml:"testcase"`
	Output   string      `xml:"system-out,omitempty"`
}

// junitCase is one test of a suite.
type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Failure *junitMessage `xml:"failure"`
	Skipped *junitMessage `xml:"skipped"`
	Output  string        `xml:"system-out,omitempty"`
}

// junitMessage says why a case has not passed.
type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// JUnit returns a test suite for each summary, with a case for each finding and each script. A bug that the policy
// allows is skipped, and so is a script that could not have shown its bug.
func (p *Policy) JUnit(summaries []*Summary) ([]byte, error) {
	var all struct {
		XMLName xml.Name     `xml:"testsuites"`
		Suites  []junitSuite `xml:"testsuite"`
	}
	for _, s := range summaries {
		all.Suites = append(all.Suites, p.junitSuite(s))
	}
	text, err := xml.MarshalIndent(all, "", " ")
	return fmt.Appendf(nil, "%s%s\n", xml.Header, text), err
}

func (p *Policy) junitSuite(s *Summary) junitSuite {
	suite := junitSuite{Name: "Kafka " + s.Releases, Output: s.Origins.String()}
	for _, t := range s.Findings {
		first, _, _ := strings.Cut(t.Text, "\n")
		script := "Script:"
		if t.Report != "" {
			script = fmt.Sprintf("Report: %s\n\nShrunk script:", filepath.Join(t.Report, "report.md"))
		}
		message := &junitMessage{first, fmt.Sprintf("Found with %s: %s\n%s\n%s\n%v", t.Source(), t.Text, t.Exception, script, t.Script)}
		if p.Fails(&t.Finding) {
			suite.add(junitCase{Name: t.Kind, Failure: message})
		} else {
			suite.add(junitCase{Name: t.Kind, Skipped: message})
		}
	}
	fixed := p.Verdict(s).Fixed
	for _, name := range s.Played {
		if slices.Contains(fixed, name) {
			suite.add(junitCase{Name: name, Output: "fixed"})
		} else if s.tally(name) == nil && s.unreached[name] == "" {
			suite.add(junitCase{Name: name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.unreached)) {
		if s.tally(name) == nil {
			suite.add(junitCase{Name: name, Skipped: &junitMessage{Message: "could not tell whether it is fixed: " + s.unreached[name]}})
		}
	}
	if s.Runs > 0 && s.New == 0 {
		suite.add(junitCase{Name: "random schedules", Output: fmt.Sprintf("%d runs without a new finding", s.Runs)})
	}
	return suite
}

func (s *junitSuite) add(c junitCase) {
	c.Class = "quorate.kafka"
	s.Cases = append(s.Cases, c)
	s.Tests++
	s.Failures += count(c.Failure != nil)
	s.Skipped += count(c.Skipped != nil)
}
