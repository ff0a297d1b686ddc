package simulate

// This file writes the result of a simulation as text.

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// WriteText writes the result as human-readable text. reproduce, if not nil, returns the command that reproduces a
// behaviour.
func (r *Result) WriteText(w io.Writer, reproduce func(behaviour uint64) string) error {
	return r.write(&report.Printer{W: w}, reproduce)
}

// WriteBrief is WriteText with a line for each step of a behaviour.
func (r *Result) WriteBrief(w io.Writer, reproduce func(behaviour uint64) string) error {
	return r.write(&report.Printer{W: w, Brief: true}, reproduce)
}

func (r *Result) write(p *report.Printer, reproduce func(behaviour uint64) string) error {
	p.Line("%s: %s%s", r.Spec, r.Status, report.Prefixed(": ", r.LimitedBy+r.Vacuity))
	for i, v := range r.Violations {
		steps := len(v.Trace) - 1
		p.Line("")
		if i > 0 && v.Restates != "" {
			p.Line("  also violates %s, after %d steps, which restates the guard %s; see behaviour %d", v.Name(), steps, v.Restates, v.Behaviour)
			continue
		}
		p.Line("  counterexample to %s, %d steps%s", v.Name(), steps, report.Prefixed("; it restates the guard ", v.Restates))
		if steps != v.Found {
			p.Line("  (found after %d steps, then shortened and replayed)", v.Found)
		}
		p.Legend(&v.Violation, r.Legend)
		p.Trace(v.Trace)
		p.Violates(&v.Violation)
		if reproduce != nil {
			p.Line("  reproduce with: %s", reproduce(v.Behaviour))
		}
	}
	if len(r.Behaviour) > 0 && len(r.Violations) == 0 {
		p.Way(r.Behaviour)
	}
	if len(r.Violations)+len(r.Behaviour) > 0 {
		p.Line("")
	}
	r.counts(p)
	return p.Err
}

func (r *Result) counts(p *report.Printer) {
	behaviours := "behaviours"
	if r.Swarm != nil {
		behaviours = "searches"
	}
	p.Line("  seed %d, %s from %d: %s, of at most %d steps; %s steps taken", r.Seed, behaviours, r.First, report.Thousands(r.Behaviours), r.Depth, report.Thousands(r.Steps))
	if r.Mode != LongWalks {
		p.Line("  %s states checked (all successors of the visited states), about %s of them distinct (HyperLogLog, standard error %.1f %%)",
			report.Thousands(r.Judged), report.Thousands(r.Distinct), 100*r.DistinctError)
	}
	if p.Brief && len(r.Violations) > 0 {
		return
	}
	if s := r.Swarm; s != nil {
		p.Line("  %s states expanded, at most %s per search; %s searches covered their whole part; on average %.1f of %d actions disabled",
			report.Thousands(s.Expanded), report.Thousands(uint64(s.States)), report.Thousands(s.Exhausted), float64(s.Off)/float64(max(r.Behaviours, 1)), len(r.Actions))
		p.Line("  %s of fingerprints for each worker; %s were evicted, and their states may have been expanded again",
			explore.BinaryBytes(s.Bytes), report.Thousands(s.Forgotten))
		p.Line("  depth of searches: %s", quantiles(r.Lengths))
	} else if r.Mode != LongWalks {
		p.Line("  length of behaviours: %s; %s ended stuck, %s at a bound", quantiles(r.Lengths), report.Thousands(r.Stuck), report.Thousands(r.Stopped))
	}
	p.Line("  %.2f s, %s states checked per second, workers %d", r.Seconds, explore.Round(float64(r.Judged)/max(r.Seconds, 1e-9)), r.Workers)
	if len(r.Violations) == 0 {
		p.Line("  a simulation proves nothing about the states that it did not visit: use check, if the model is small enough")
		if len(r.Unchecked) > 0 {
			p.Line("  not checked, since they are about liveness: %s", strings.Join(r.Unchecked, ", "))
		}
	}
	// With a behaviour, write only the relevant details.
	brief := len(r.Violations)+len(r.Behaviour) > 0
	properties := slices.DeleteFunc(slices.Clone(r.Properties), func(c Property) bool { return brief && c.Behaviours == 0 })
	report.Table(p, "properties, and how many "+behaviours+" reached or violated them", properties, func(c Property) string {
		row := c.Name + "\t" + c.Kind + "\t" + c.Verdict + "\t"
		if c.Behaviours > 0 {
			row += fmt.Sprintf("%s, first %d", report.Thousands(c.Behaviours), c.First)
		}
		return row + report.Prefixed("\trestates ", c.Restates)
	})
	p.Actions("actions taken", "within checked steps", r.Actions, brief)
}

// quantiles formats the quantiles of a histogram.
func quantiles(counts []uint64) string {
	total := uint64(0)
	for _, n := range counts {
		total += n
	}
	if total == 0 {
		return "none"
	}
	at := func(q float64) int {
		rest := uint64(q * float64(total-1))
		for i, n := range counts {
			if rest < n {
				return i
			}
			rest -= n
		}
		return len(counts) - 1
	}
	return fmt.Sprintf("shortest %d, quartiles %d, %d, %d, longest %d", at(0), at(0.25), at(0.5), at(0.75), at(1))
}

// Drawings returns one behaviour to draw for each counterexample, or else the behaviour that Options.Show recorded.
func (r *Result) Drawings(title string) []report.Behaviour {
	var violations []report.Violation
	for _, v := range r.Violations {
		violations = append(violations, v.Violation)
	}
	list := report.Counterexamples(title, r.Legend, r.Processes, violations)
	if len(list) == 0 && len(r.Behaviour) > 0 {
		list = append(list, report.Behaviour{
			Title: fmt.Sprintf("%s: behaviour %d of seed %d, %s", title, r.First, r.Seed, report.StepsText(len(r.Behaviour)-1)), Legend: r.Legend,
			Processes: r.Processes, Trace: r.Behaviour,
		})
	}
	return list
}
