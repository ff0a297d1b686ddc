package ask

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// WriteText writes the comparison for a reader.
func (c *Comparison) WriteText(w io.Writer) error {
	p := &report.Printer{W: w}
	p.Line("A: %s", c.A)
	p.Line("B: %s", c.B)
	p.Line("%s%s", c.verdict(), report.Prefixed(" on ", strings.Join(slices.Concat(c.On, c.Actions), ", ")))
	c.writeSide(p, "A", "B", c.OnlyA, c.OnlyAOpen)
	c.writeSide(p, "B", "A", c.OnlyB, c.OnlyBOpen)
	p.Line("")
	if c.onFields() {
		p.Line("  %s pairs of what A and B may be in after the same was seen of both, %.1f s", report.Thousands(c.Compared), c.Seconds)
	} else {
		p.Line("  %s states compared, %.1f s", report.Thousands(c.Compared), c.Seconds)
	}
	if n := c.Counts; n != nil {
		p.Line("  reachable states: %s common, %s only of A, %s only of B", report.Thousands(n.Common), report.Thousands(n.OnlyA), report.Thousands(n.OnlyB))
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
		p.Line("  whether %s has a behaviour that %s lacks is open: out of budget (%s)", mine, other, c.LimitedBy)
		return
	case v == nil && open:
		p.Line("  whether %s has a behaviour that %s lacks was not asked to the end", mine, other)
		return
	case v == nil:
		p.Line("  %s has no behaviour that %s lacks", mine, other)
		return
	}
	steps := len(v.Trace) - 1
	if steps == 0 {
		p.Line("  only %s begins so:", mine)
		p.Trace(v.Trace)
		return
	}
	p.Line("  only %s has this behaviour of %s; %s cannot take the last", mine, plural(steps, "step"), other)
	if c.Legend != "" {
		p.Line("  (%s)", c.Legend)
	}
	if c.onFields() {
		p.Line("  seen of it: %s", strings.Join(v.Observed, "; "))
	}
	p.Line("")
	p.Trace(v.Trace)
	p.Line("")
	last := v.Trace[steps]
	step := last.Actor + ": " + last.Step
	where := "there"
	if v.Among > 1 {
		where = fmt.Sprintf("in none of the %s states that it may be in", report.Thousands(uint64(v.Among)))
	}
	switch {
	case v.Unoffered != "":
		p.Line("  %s never has %s: %s", other, step, v.Unoffered)
	case len(v.Refused) > 0:
		p.Line("  what refuses %s in %s%s: %s", step, other, among(v.Among), refusalText(v.Refused))
	case len(v.Effect) > 0:
		p.Line("  %s takes %s as well, and comes to another state (there -> here):", other, step)
		for _, e := range v.Effect {
			p.Line("    %s", e)
		}
	default:
		p.Line("  %s has no such step as %s %s", other, step, where)
	}
}

func among(n int) string {
	if n <= 1 {
		return ""
	}
	return fmt.Sprintf(" (in that of the %s states it may be in where least is missing)", report.Thousands(uint64(n)))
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

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%s %ss", report.Thousands(uint64(n)), noun)
}

// Behaviours has the behaviour that only one side has, for each side that has one, to
// be drawn. The processes are those of A and of B.
func (c *Comparison) Behaviours(a, b []string) []report.Behaviour {
	var list []report.Behaviour
	add := func(d *Divergence, has, lacks string, processes []string) {
		if d == nil {
			return
		}
		list = append(list, report.Behaviour{
			Title:  fmt.Sprintf("%s has what %s has not, %s", has, lacks, report.StepsText(len(d.Trace)-1)),
			Legend: c.Legend, Processes: processes, Trace: d.Trace, Bad: true,
			Verdict: []string{"the last step is not one of " + lacks},
		})
	}
	add(c.OnlyA, c.A, c.B, a)
	add(c.OnlyB, c.B, c.A, b)
	return list
}
