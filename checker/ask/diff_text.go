package ask

// This file writes a comparison as text.

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// WriteText writes the comparison as human-readable text.
func (c *Comparison) WriteText(w io.Writer) error {
	p := &report.Printer{W: w}
	p.Line("A: %s", c.A)
	p.Line("B: %s", c.B)
	p.Line("%s%s", c.verdict(), report.Prefixed(" on ", strings.Join(slices.Concat(c.On, c.Actions), ", ")))
	c.writeSide(p, "A", "B", c.OnlyA, c.OnlyAOpen)
	c.writeSide(p, "B", "A", c.OnlyB, c.OnlyBOpen)
	p.Line("")
	if c.onFields() {
		p.Line("  %s pairs of state sets of A and B compared, %.1f s", report.Thousands(c.Compared), c.Seconds)
	} else {
		p.Line("  %s states compared, %.1f s", report.Thousands(c.Compared), c.Seconds)
	}
	if n := c.Counts; n != nil {
		p.Line("  reachable states: %s common, %s only in A, %s only in B", report.Thousands(n.Common), report.Thousands(n.OnlyA), report.Thousands(n.OnlyB))
	}
	return p.Err
}

func (c *Comparison) onFields() bool { return len(c.On)+len(c.Actions) > 0 }

func (c *Comparison) verdict() string {
	switch c.Status {
	case Same:
		return "the same behaviours"
	case Differ:
		return "they differ"
	}
	return "no verdict: out of budget (" + c.LimitedBy + ") before a difference was found"
}

func (c *Comparison) writeSide(p *report.Printer, mine, other string, v *Divergence, open bool) {
	p.Line("")
	switch {
	case v == nil && open && c.LimitedBy != "":
		p.Line("  unknown whether %s has a behaviour that %s lacks: out of budget (%s)", mine, other, c.LimitedBy)
		return
	case v == nil && open:
		p.Line("  unknown whether %s has a behaviour that %s lacks: the search stopped at the first difference", mine, other)
		return
	case v == nil:
		p.Line("  %s has no behaviour that %s lacks", mine, other)
		return
	}
	steps := len(v.Trace) - 1
	if steps == 0 {
		p.Line("  only %s has this initial state:", mine)
		p.Trace(v.Trace)
		return
	}
	p.Line("  only %s has this behaviour of %s; %s cannot take the last step", mine, report.Plural(steps, "step"), other)
	if c.Legend != "" {
		p.Line("  (%s)", c.Legend)
	}
	if c.onFields() {
		p.Line("  observed changes: %s", strings.Join(v.Observed, "; "))
	}
	p.Line("")
	p.Trace(v.Trace)
	p.Line("")
	last := v.Trace[steps]
	step := last.Actor + ": " + last.Step
	where := "there"
	if v.Among > 1 {
		where = fmt.Sprintf("in any of its %s possible states", report.Thousands(uint64(v.Among)))
	}
	switch {
	case v.Unoffered != "":
		p.Line("  %s never has %s: %s", other, step, v.Unoffered)
	case len(v.Refused) > 0:
		p.Line("  %s is disabled in %s%s by: %s", step, other, among(v.Among), refusalText(v.Refused))
	case len(v.Effect) > 0:
		p.Line("  %s also takes %s, but reaches a different state (its value -> the value above):", other, step)
		for _, e := range v.Effect {
			p.Line("    %s", e)
		}
	default:
		p.Line("  %s has no step %s %s", other, step, where)
	}
}

func among(n int) string {
	if n <= 1 {
		return ""
	}
	return fmt.Sprintf(" (in the closest of its %s possible states)", report.Thousands(uint64(n)))
}

func refusalText(list []contract.Refusal) string {
	var names []string
	for _, r := range list {
		if r.Bound {
			names = append(names, r.Name+" (a bound of the model)")
		} else {
			names = append(names, r.Name)
		}
	}
	return strings.Join(names, ", then ")
}

// Behaviours returns each side's distinguishing behaviour, if any, for drawing. a and b are the process names of
// the two sides.
func (c *Comparison) Behaviours(a, b []string) []report.Behaviour {
	var list []report.Behaviour
	add := func(d *Divergence, has, lacks string, processes []string) {
		if d == nil {
			return
		}
		list = append(list, report.Behaviour{
			Title:  fmt.Sprintf("%s has a behaviour that %s lacks, %s", has, lacks, report.StepsText(len(d.Trace)-1)),
			Legend: c.Legend, Processes: processes, Trace: d.Trace, Bad: true,
			Verdict: []string{"the last step is impossible in " + lacks},
		})
	}
	add(c.OnlyA, c.A, c.B, a)
	add(c.OnlyB, c.B, c.A, b)
	return list
}
