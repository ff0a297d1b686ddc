package command

// This file writes the report of a command that checks several models.

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/shared/version"
)

// runReport records one run of a command that checks several models.
type runReport struct {
	namedResult
	// OK reports that the run ended as expected or, without an expectation, with no violation.
	OK bool `json:"ok"`
	// Cut reports that the run ended early, without a verdict.
	Cut  bool   `json:"cut,omitempty"`
	Note string `json:"note,omitempty"`
}

// MarshalJSON writes the figures that a search by sets does not know as null.
func (r *runReport) MarshalJSON() ([]byte, error) {
	type plain runReport
	if r.Order != report.BySets {
		return json.Marshal((*plain)(r))
	}
	return json.Marshal(struct {
		*plain
		unknownFigures
	}{(*plain)(r), unknownFiguresOf(r.Result)})
}

// record keeps a run for the report and the summary.
func (o *Output) record(e *gate.Case, v module.Variant, r *checker.Result, code Verdict, note string) {
	o.runs = append(o.runs, &runReport{
		namedResult: namedResult{nameOf(e, v), r},
		OK:          code == Holds, Cut: code == Limit, Note: note,
	})
}

func (r *runReport) title() string {
	return titleOf(r.Model, module.Variant{Mutation: r.Mutation, DropGuard: r.DropGuard, On: r.On, Release: r.Release, Fixed: r.Fixed})
}

// outcome returns the verdict in a word or two.
func (r *runReport) outcome() string {
	text := string(r.Status)
	if len(r.Violations) > 0 {
		text = "violates " + r.Violations[0].Name()
	} else if r.Cut {
		text = "no verdict: " + r.LimitedBy
	}
	return text
}

// writeSummary writes the final table of a command that ran several models.
func writeSummary(w io.Writer, runs []*runReport) error {
	tw := report.NewColumns(w)
	fmt.Fprintln(tw, "\nmodel\tverdict\tdistinct\tgenerated\tdepth\tseconds\t")
	var all report.Totals
	good := 0
	for _, r := range runs {
		steps, depth := gate.Count(r.Generated), fmt.Sprint(r.Depth)
		if r.Order == report.BySets {
			steps, depth = report.NotCounted, report.NotCounted
		}
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%s\t%.2f\t%s\n", r.title(), r.outcome(), gate.Count(r.Distinct), steps, depth, r.Seconds, r.Note)
		all.Add(r.Result)
		if r.OK {
			good++
		}
	}
	fmt.Fprintf(tw, "%d runs\t%d as expected\t%s\t%s\t\t%.2f\t\n", len(runs), good, all.StatesText(), all.StepsText(), all.Seconds)
	all.WriteNotes(tw)
	return tw.Flush()
}

// writeReport writes a report as JUnit XML or JSON.
func writeReport(w io.Writer, tool, kind string, runs []*runReport) error {
	if kind == "junit" {
		return writeJUnit(w, tool, runs)
	}
	out := struct {
		Tool  string       `json:"tool"`
		Runs  []*runReport `json:"runs"`
		OK    int          `json:"ok"`
		Cut   int          `json:"cut"`
		Wrong int          `json:"wrong"`
	}{Tool: tool + " " + version.OfProgram(), Runs: runs}
	if runs == nil {
		out.Runs = []*runReport{}
	}
	for _, r := range runs {
		switch {
		case r.OK:
			out.OK++
		case r.Cut:
			out.Cut++
		default:
			out.Wrong++
		}
	}
	e := json.NewEncoder(w)
	e.SetIndent("", " ")
	return e.Encode(out)
}

// JUnit XML has no standard; these types are the subset that its readers agree on.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Skipped  int          `xml:"skipped,attr"`
		Time     string       `xml:"time,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name       string          `xml:"name,attr"`
		Tests      int             `xml:"tests,attr"`
		Failures   int             `xml:"failures,attr"`
		Skipped    int             `xml:"skipped,attr"`
		Time       string          `xml:"time,attr"`
		Properties []junitProperty `xml:"properties>property"`
		Cases      []junitCase     `xml:"testcase"`
	}
	junitProperty struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Time    string        `xml:"time,attr"`
		Failure *junitMessage `xml:"failure,omitempty"`
		Skipped *junitMessage `xml:"skipped,omitempty"`
	}
	junitMessage struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// writeJUnit writes a test suite for each run, with one case for each property and one for the run's overall
// result. An expected violation passes.
func writeJUnit(w io.Writer, tool string, runs []*runReport) error {
	all := junitSuites{Name: tool}
	var seconds float64
	for _, r := range runs {
		s := r.junit()
		all.Suites = append(all.Suites, s)
		all.Tests, all.Failures, all.Skipped = all.Tests+s.Tests, all.Failures+s.Failures, all.Skipped+s.Skipped
		seconds += r.Seconds
	}
	all.Time = fmt.Sprintf("%.3f", seconds)
	text, err := xml.MarshalIndent(all, "", " ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	return err
}

func (r *runReport) junit() junitSuite {
	class := r.Module + "." + r.title()
	s := junitSuite{Name: r.title(), Time: fmt.Sprintf("%.3f", r.Seconds)}
	s.Properties = []junitProperty{
		{"distinct", fmt.Sprint(r.Distinct)}, {"generated", fmt.Sprint(r.Generated)}, {"depth", fmt.Sprint(r.Depth)},
		{"workers", fmt.Sprint(r.Workers)}, {"expected omissions", fmt.Sprintf("%.2g", r.Omission)},
	}
	if r.Order == report.BySets {
		s.Properties = slices.DeleteFunc(s.Properties, func(p junitProperty) bool { return p.Name == "generated" || p.Name == "depth" })
	}
	run := junitCase{Class: class, Name: "run", Time: s.Time}
	switch {
	case r.Cut:
		run.Skipped = &junitMessage{Message: r.outcome()}
	case !r.OK:
		run.Failure = &junitMessage{Message: cmp.Or(r.Note, r.outcome())}
	}
	s.Cases = append(s.Cases, run)
	for _, p := range r.Properties {
		c := junitCase{Class: class, Name: p.Name, Time: "0"}
		switch p.Verdict {
		case "violated":
			if !r.OK {
				c.Failure = &junitMessage{Message: p.Name + " is violated", Text: r.counterexample(p.Name)}
			}
		case "open":
			c.Skipped = &junitMessage{Message: "the run stopped early"}
		case "holds":
			if p.Untested {
				c.Skipped = &junitMessage{Message: "not tested by this model"}
			}
		case "never":
			c.Skipped = &junitMessage{Message: "never reached in this model"}
		}
		s.Cases = append(s.Cases, c)
	}
	for _, c := range s.Cases {
		s.Tests++
		if c.Failure != nil {
			s.Failures++
		}
		if c.Skipped != nil {
			s.Skipped++
		}
	}
	return s
}

// counterexample returns the counterexample to a property as text.
func (r *runReport) counterexample(property string) string {
	for _, v := range r.Violations {
		if v.Property == property {
			var b strings.Builder
			(&report.Printer{W: &b}).Trace(v.Trace)
			return "\n" + b.String()
		}
	}
	return ""
}
