package proof

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/report"
)

// WriteText writes a table of the proof's steps, the coverage of the test, and a counterexample for
// each step that fails.
func (r *Result) WriteText(w io.Writer) error {
	p := &report.Printer{W: w}
	verdict := "every step holds"
	switch failed := r.Failed(); {
	case len(failed) > 0:
		verdict = "fails: " + strings.Join(failed, ", ")
	case r.Stopped:
		verdict = "stopped before the end"
	case len(r.Vacuous) > 0:
		verdict = "inconclusive: " + strings.Join(r.Vacuous, "; ") + " (try more -samples)"
	}
	p.Line("%s: %s", r.Proof, verdict)
	p.Line("  (%s)", r.Doc)
	p.Line("")
	writeSteps(p, r.Steps)
	p.Line("")
	p.Line("  %d initial states; %d of %d random states satisfy the hypothesis; the steps from these", r.Initial, r.Satisfy, r.Drawn)
	writeExtremes(p, "actions", r.Firings)
	writeExtremes(p, "branches", r.Branches)
	p.Line("  %.1f s", r.Seconds)
	for i := range r.Steps {
		if f := r.Steps[i].Failure; f != nil {
			p.Line("")
			p.Line("  counterexample to %s, the smallest of %d (%s)", f.Step, r.Steps[i].Fails, r.Steps[i].Doc)
			writeInduction(p, f)
		}
	}
	return p.Err
}

// WriteWithout writes the step that fails without a conjunct.
func (r *Result) WriteWithout(w io.Writer, s *Step) error {
	p := &report.Printer{W: w}
	switch s.Use {
	case UseNeeded:
		p.Line("without %s of %s, %s does not hold (%s)", s.Name, r.Proof, s.Breaks.Step, s.Doc)
		writeInduction(p, s.Breaks)
	case UseImplied:
		p.Line("%s of %s follows from the others: it failed alone in no random state", s.Name, r.Proof)
	case UseConclusion:
		p.Line("no step of %s depends on %s, which failed alone in %d states", r.Proof, s.Name, s.Alone)
	default:
		p.Line("%s of %s is not part of the invariant, so it cannot be left out", s.Name, r.Proof)
	}
	return p.Err
}

func writeSteps(p *report.Printer, steps []Step) {
	if p.Err != nil {
		return
	}
	tw := report.NewColumns(p.W)
	fmt.Fprintln(tw, "  step\tkind\tchecked\t\twithout it")
	for i := range steps {
		s := &steps[i]
		verdict := "holds"
		if s.Failure != nil {
			verdict = "FAILS" + report.Prefixed(" in ", strings.Join(s.Under, ", "))
		}
		fmt.Fprintf(tw, "  %s\t%s\t%d\t%s\t%s\n", s.Name, s.Kind, s.Checks, verdict, s.loss())
	}
	p.Err = tw.Flush()
}

// loss describes the effect of removing a step.
func (s *Step) loss() string {
	switch {
	case s.Use == UseNeeded && s.Breaks.Action != "":
		return s.Breaks.Step + " fails in " + s.Breaks.Action
	case s.Use == UseNeeded:
		return s.Breaks.Step + " fails"
	case s.Use == UseImplied:
		return "nothing: it follows from the others"
	case s.Use == UseConclusion:
		return "nothing here: it is a conclusion"
	case len(s.Without) > 0:
		return "(fails without " + strings.Join(s.Without, ", ") + ")"
	}
	return ""
}

// writeExtremes writes the entries with the lowest and the highest count.
func writeExtremes(p *report.Printer, what string, counts []Firings) {
	if len(counts) == 0 {
		return
	}
	less := func(a, b Firings) int { return cmp.Compare(a.Count, b.Count) }
	least, most := slices.MinFunc(counts, less), slices.MaxFunc(counts, less)
	p.Line("  took %d %s, least often %s (%d), most often %s (%d)", len(counts), what, least.Name, least.Count, most.Name, most.Count)
}

func writeInduction(p *report.Printer, f *Induction) {
	p.Line("")
	if len(f.Before) == 0 {
		p.Line("    %s", f.Told)
		return
	}
	if f.Initial {
		p.Line("  initially")
	}
	p.Whole(f.Before)
	if f.Told == "" {
		return
	}
	p.Line("  then %s", f.Told)
	for _, c := range report.Changes(f.Before, f.After) {
		p.Line("         %s", c)
	}
}
