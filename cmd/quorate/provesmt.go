package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
)

// deepSeeds is the number of solver seeds that -deep uses.
const deepSeeds = 3

const installSolver = `Install z3 or cvc5, for example with "apt-get install z3" or "brew install z3".
"quorate prove -refine" and "quorate prove" need no solver.`

func (f *proveFlags) proveSMT(cmd *cobra.Command, sections []string) error {
	t, preferred, err := f.theory()
	if err != nil {
		return err
	}
	facts, err := f.selectFacts(t, sections)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	switch {
	case f.list:
		return listTheory(out, t, facts)
	case f.emit != "":
		return emitObligations(out, t, facts, f.emit)
	}
	solvers, err := f.solvers(cmd)
	if errors.Is(err, logic.ErrNoSolver) {
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %v.\n%s\n", err, installSolver)
		return command.Limit
	} else if err != nil {
		return err
	}
	whole, changed := len(sections) == 0 && f.step == "", f.mutate != "" || f.guard != ""
	ctx, verdict := command.Context(cmd), command.Holds
	for i, s := range solvers {
		checks := kraftproof.ProofChecks(t, facts)
		if i == 0 && whole && !changed {
			checks = append(checks, kraftproof.SanityChecks(t)...)
		}
		progress := f.proofProgress(cmd)
		run := kraftproof.Solve(ctx, s, checks, f.workers, func(done int) {
			progress.update("%s, seed %d: %d of %d checks", s.Name, s.Seed, done, len(checks))
		})
		run.Explain(ctx, s, preferred)
		progress.clear()
		if f.json {
			err = json.NewEncoder(out).Encode(run)
		} else {
			err = writeRun(out, t, run)
		}
		if err != nil {
			return err
		}
		verdict = verdict.Worse(map[kraftproof.Status]command.Verdict{kraftproof.Failed: command.Violated, kraftproof.Undecided: command.Limit}[run.Status()])
		if ctx.Err() != nil {
			verdict = verdict.Worse(command.Limit)
			break
		}
	}
	switch {
	case f.json:
	case verdict == command.Violated:
		fmt.Fprintln(out, "NOT PROVED: a check failed.")
	case verdict == command.Limit:
		fmt.Fprintln(out, "NOT PROVED: a check was not decided.")
	case !whole:
		fmt.Fprintln(out, "These obligations hold. They assume the other facts, which this run did not check.")
	default:
		for _, s := range kraftproof.Subjects() {
			fmt.Fprintf(out, "%-12s%s\n", s.Name, strings.Join(s.Theorems, ", "))
		}
		fmt.Fprintln(out, "\nProved for any number of replicas, epochs and records.",
			`"quorate prove -refine" ties the proof to spec/kraft and spec/composed.`)
	}
	return verdict.Err()
}

// theory returns the proof with the requested changes, and the obligation that its mutation must fail.
func (f *proveFlags) theory() (t *logic.Theory, fails string, err error) {
	if t, err = kraftproof.WholeTheory(); err != nil {
		return nil, "", err
	}
	if f.mutate != "" {
		m := t.Mutation(f.mutate)
		if m == nil {
			var known []string
			for _, m := range t.Mutations {
				known = append(append(known, m.Name), m.Aliases...)
			}
			return nil, "", report.Unknown("mutation of the proof's model", f.mutate, known)
		}
		t, fails = t.With(m.Action), m.Obligation(t).Name()
	}
	if f.guard == "" {
		return t, fails, nil
	}
	var known []string
	for _, a := range t.Actions {
		for _, g := range a.Guards() {
			known = append(known, a.Name+"."+g)
			if f.guard == a.Name+"."+g {
				return t.With(a.Without(g)), fails, nil
			}
		}
	}
	return nil, "", report.Unknown("guard of the proof's model", f.guard, known)
}

// selectFacts returns the facts of the named sections, or of all, that -step permits.
func (f *proveFlags) selectFacts(t *logic.Theory, sections []string) ([]*logic.Fact, error) {
	var facts []*logic.Fact
	var knownSections, knownFacts []string
	for _, fact := range t.Facts {
		if fact.Kind == "axiom" {
			continue
		}
		knownSections = append(knownSections, fact.Section)
		if len(sections) == 0 || slices.Contains(sections, fact.Section) {
			knownFacts = append(knownFacts, fact.Name)
			if f.step == "" || f.step == fact.Name {
				facts = append(facts, fact)
			}
		}
	}
	for _, s := range sections {
		if !slices.Contains(knownSections, s) {
			return nil, report.Unknown("proof", s, slices.Compact(knownSections))
		}
	}
	if facts == nil {
		return nil, report.Unknown("step", f.step, knownFacts)
	}
	return facts, nil
}

// solvers returns one solver for each run: each program of -solver with each seed.
func (f *proveFlags) solvers(cmd *cobra.Command) ([]logic.Solver, error) {
	choices := [][]string{logic.Solvers}
	if len(f.solver) > 0 {
		choices = nil
	}
	for _, name := range f.solver {
		if !slices.Contains(logic.Solvers, name) {
			return nil, report.Unknown("solver", name, logic.Solvers)
		}
		choices = append(choices, []string{name})
	}
	seeds := uint64(1)
	if f.deep {
		seeds = deepSeeds
	}
	var list []logic.Solver
	for _, names := range choices {
		s, err := logic.FindSolver(command.Context(cmd), names...)
		if err != nil {
			return nil, err
		}
		for i := range seeds {
			s.Seed, s.Timeout = f.seed+i, f.timeout
			list = append(list, s)
		}
	}
	return list, nil
}

// writeRun writes one row for each group of checks, and then each check that did not pass.
func writeRun(w io.Writer, t *logic.Theory, run *kraftproof.Run) error {
	tw := report.NewColumns(w)
	fmt.Fprintf(tw, "%s %s, seed %d\tpassed\tCPU seconds\ttheorems\n", run.Solver, run.Version, run.Seed)
	for rest := run.Checks; len(rest) > 0; {
		group, all, passed, seconds := rest[0].Group, 0, 0, 0.0
		for ; len(rest) > 0 && rest[0].Group == group; rest = rest[1:] {
			all, passed, seconds = all+1, passed+logic.Truth(rest[0].Status == kraftproof.Passed), seconds+rest[0].Seconds
		}
		var theorems []string
		for _, fact := range t.Facts {
			if fact.Kind == "theorem" && fact.Section == group {
				theorems = append(theorems, fact.Name)
			}
		}
		if len(theorems) > 2 {
			theorems = append(theorems[:1], fmt.Sprintf("%d more", len(theorems)-1))
		}
		fmt.Fprintf(tw, "  %s\t%d of %d\t%.1f\t%s\n", group, passed, all, seconds, cmp.Or(strings.Join(theorems, " and "), "-"))
	}
	if err := tw.Flush(); err != nil {
		return err
	}
	p := &report.Printer{W: w}
	p.Line("")
	const mostUndecided = 5
	undecided := 0
	for _, c := range run.Checks {
		undecided += logic.Truth(c.Status == kraftproof.Undecided)
		if c.Status == kraftproof.Failed || c.Status == kraftproof.Undecided && undecided <= mostUndecided {
			p.Line("%s %s%s", c.Name, c.Status, report.Prefixed(": ", indent(c.Detail)))
			if theorems := c.Theorems(t); theorems != nil {
				p.Line("  used by %s", strings.Join(theorems, ", "))
			}
		}
	}
	if undecided > mostUndecided {
		p.Line("%d more checks are undecided.", undecided-mostUndecided)
	}
	return p.Err
}

// indent indents all lines but the first.
func indent(text string) string { return strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  ") }

func listTheory(w io.Writer, t *logic.Theory, facts []*logic.Fact) error {
	tw := report.NewColumns(w)
	for i, fact := range facts {
		if i == 0 || fact.Section != facts[i-1].Section {
			fmt.Fprintf(tw, "%s:\n", fact.Section)
		}
		fmt.Fprintf(tw, "  %s\t%s\t%s\n", fact.Name, fact.Kind, fact.Doc)
	}
	fmt.Fprintln(tw, "mutations, and the obligation that each fails:")
	for _, m := range t.Mutations {
		if slices.Contains(facts, m.Fails) {
			fmt.Fprintf(tw, "  %s\t%s\t%s\n", m.Name, m.Obligation(t).Name(), m.Doc)
		}
	}
	return tw.Flush()
}

func emitObligations(w io.Writer, t *logic.Theory, facts []*logic.Fact, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	n := 0
	for _, fact := range facts {
		for _, o := range t.Obligations(fact) {
			if err := os.WriteFile(filepath.Join(dir, strings.ReplaceAll(o.Name(), "/", "-")+".smt2"), []byte(o.Script()), 0o644); err != nil {
				return err
			}
			n++
		}
	}
	_, err := fmt.Fprintf(w, "wrote %d obligations to %s; each holds if a solver answers unsat\n", n, dir)
	return err
}

// proofProgress reports progress on the schedule that -progress selects.
type proofProgress struct {
	w       io.Writer // nil disables progress reports
	inPlace bool
	every   time.Duration
	due     time.Time
	width   int // the width of the current terminal line
}

func (f *proveFlags) proofProgress(cmd *cobra.Command) *proofProgress {
	o := f.progress.Options(cmd)
	return &proofProgress{w: o.Progress, inPlace: o.ProgressInPlace, every: cmp.Or(o.ProgressEvery, time.Second), due: time.Now().Add(o.ProgressEvery)}
}

func (p *proofProgress) update(format string, args ...any) {
	if p.w == nil || time.Now().Before(p.due) {
		return
	}
	p.due = time.Now().Add(p.every)
	text := fmt.Sprintf(format, args...)
	if !p.inPlace {
		fmt.Fprintln(p.w, text)
		return
	}
	p.width = max(p.width, len(text))
	fmt.Fprintf(p.w, "\r%-*s", p.width, text)
}

func (p *proofProgress) clear() {
	if p.width > 0 {
		fmt.Fprintf(p.w, "\r%*s\r", p.width, "")
	}
}
