package liveness

import (
	"fmt"
	"io"
	"strings"

	"github.com/quorate/quorate/checker/report"
)

// Result is the result of a liveness run.
type Result struct {
	Spec      string   `json:"spec"`
	Processes []string `json:"processes,omitempty"`
	Legend    string   `json:"legend,omitempty"`
	// Assumes describes the assumptions on the checked behaviours.
	Assumes string `json:"assumes,omitempty"`
	// Assumptions and Warnings are set for a specification of package model, as in the result of a search for safety.
	Assumptions []string `json:"assumptions,omitempty"`
	Warnings    []string `json:"warnings,omitempty"`
	// Vacuity explains a status of Vacuous that no property has.
	Vacuity string `json:"vacuity,omitempty"`
	// Status is Holds, Violated, Vacuous (some property is vacuous and none is violated), or Limit if the run was
	// canceled.
	Status    report.Status `json:"status"`
	LimitedBy string        `json:"limited_by,omitempty"`

	// Distinct counts the states, Edges the steps between them, Suffix the states in
	// which a behaviour may be once the assumptions hold.
	Distinct uint64 `json:"distinct"`
	Edges    uint64 `json:"edges"`
	Suffix   uint64 `json:"suffix"`
	// Hopeless counts the states of Suffix that are in no checked behaviour, because every fair continuation breaks
	// an assumption. The verdict does not cover them.
	Hopeless uint64 `json:"hopeless"`
	// Components counts the strongly connected components of the suffix, and NonTrivial those that contain a step.
	// Fair counts the components in which a fair behaviour can stay forever, and FairEnds those that are a single
	// terminal state. Removing the states that strong fairness forbids may split a component into several.
	Components uint64 `json:"components"`
	NonTrivial uint64 `json:"non_trivial"`
	Fair       uint64 `json:"fair"`
	FairEnds   uint64 `json:"fair_ends"`
	// Within names the bounds that blocked steps, in a run with WithinBounds.
	Within []string `json:"within_bounds,omitempty"`
	// Idle names fairness conditions that are never enabled in the suffix.
	Idle []string `json:"idle,omitempty"`

	Properties []PropertyResult `json:"properties"`
	// Violations holds a lasso for each violated property. The last state of Trace equals state number Loop.
	Violations []report.Violation `json:"violations,omitempty"`

	// Omission is the expected number of states missed, 0 if whole states were
	// compared (Exact).
	Omission float64 `json:"expected_omissions"`
	Exact    bool    `json:"exact"`
	Seconds  float64 `json:"seconds"`
	Bytes    uint64  `json:"bytes"`
	// Graph is the state graph, if it is small.
	Graph *Graph `json:"-"`
}

// PropertyResult is the verdict on one liveness property.
type PropertyResult struct {
	Name string `json:"name"`
	Form string `json:"form"`
	Doc  string `json:"doc,omitempty"`
	// Verdict is "holds", "violated" or "vacuous".
	Verdict string `json:"verdict"`
	// Stem and Cycle are the lengths of the counterexample's prefix and loop. A cycle of 0 means that the behaviour
	// stutters forever.
	Stem  int `json:"stem,omitempty"`
	Cycle int `json:"cycle,omitempty"`
	// Unchanging lists the fair steps that stay enabled while the behaviour stutters, but change nothing.
	Unchanging string `json:"unchanging,omitempty"`
}

// WriteText writes the full report: counterexamples, verdicts and assumptions.
func (r *Result) WriteText(w io.Writer) error { return r.write(&report.Printer{W: w}) }

// WriteBrief writes a line for each step of a counterexample, and the assumptions. A result without a
// counterexample is written as by [Result.WriteText].
func (r *Result) WriteBrief(w io.Writer) error {
	return r.write(&report.Printer{W: w, Brief: len(r.Violations) > 0})
}

func (r *Result) write(p *report.Printer) error {
	reason := ""
	if r.Status == report.Limit {
		reason = " (" + r.LimitedBy + ")"
	}
	if len(r.Within) > 0 {
		reason += " (within the bounds: " + strings.Join(r.Within, ", ") + ")"
	}
	p.Line("%s: %s%s", r.Spec, r.Status, reason)
	if r.Vacuity != "" {
		p.Line("  %s", r.Vacuity)
	}
	if !p.Brief {
		r.assumptions(p)
	}
	for _, v := range r.Violations {
		if v.Loop == nil {
			p.Line("")
			p.Line("  counterexample to %s, %d steps, after which the bound blocks a step", v.Property, len(v.Trace)-1)
			p.Legend(&v, r.Legend)
			p.Trace(v.Trace)
			p.Violates(&v)
			continue
		}
		loop, last := *v.Loop, len(v.Trace)-1
		what := fmt.Sprintf("%d steps, of which the last %d repeat for ever", last, last-loop)
		if loop == last {
			what = report.StepsText(last) + ", and then it stutters forever"
		}
		p.Line("")
		p.Line("  counterexample to %s, %s", v.Property, what)
		p.Legend(&v, r.Legend)
		p.Trace(v.Trace)
		if loop == last {
			p.Line("  The behaviour then stutters for ever: no fair action can change the state.")
			for _, c := range r.Properties {
				if c.Name == v.Property && c.Unchanging != "" {
					p.Line("  These steps may repeat, and change nothing: %s", c.Unchanging)
				}
			}
		} else {
			p.Line("  The behaviour then repeats from step %d: state %d is state %d again.", loop+1, last, loop)
		}
		p.Violates(&v)
		if !p.Brief {
			for _, why := range v.Because {
				p.Line("    %s", why)
			}
		}
	}
	if len(r.Violations) > 0 {
		p.Line("")
	}
	if p.Brief {
		r.assumptions(p)
		p.List("warnings", r.Warnings)
		return p.Err
	}
	p.Line("  %s states, %s steps; the assumptions may hold in %s states, of which %s have no fair continuation that keeps them", report.Thousands(r.Distinct), report.Thousands(r.Edges), report.Thousands(r.Suffix), report.Thousands(r.Hopeless))
	if r.Status != report.Limit {
		p.Line("  %s components among those states, %s with an internal step; %s fair, of which %s are terminal", report.Thousands(r.Components), report.Thousands(r.NonTrivial), report.Thousands(r.Fair), report.Thousands(r.FairEnds))
	}
	p.Line("  %.2f s, %.0f MiB, %s", r.Seconds, float64(r.Bytes)/(1<<20), report.CollisionText(r.Omission))
	if len(r.Idle) > 0 {
		p.Line("  fairness has no effect, because these steps are never enabled in those states: %s", strings.Join(r.Idle, ", "))
	}
	report.Table(p, "properties", r.Properties, func(c PropertyResult) string {
		row := c.Name + "\t" + c.Form + "\t" + c.Verdict
		if c.Verdict == "vacuous" {
			if r.Fair == 0 {
				return row + "\tno behaviour satisfies the assumptions"
			}
			return row + "\tits premise is true in no behaviour that satisfies the assumptions"
		}
		return row + report.Prefixed("\t", c.Doc)
	})
	p.List("warnings", r.Warnings)
	return p.Err
}

func (r *Result) assumptions(p *report.Printer) {
	if r.Assumes != "" {
		p.Line("  assumes: %s", r.Assumes)
	}
	p.Assumptions(r.Assumptions)
}
