package main

// This file is plain quorate check in an edited working copy. It ends with one of three verdicts:
//
//   - proved: the proof covers the whole edit and has passed, and so have all models;
//   - harmful: a run violates a property that a user would notice;
//   - open: neither.

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/proof/symbolic"
	"github.com/quorate/quorate/internal/workcopy"
	"github.com/quorate/quorate/spec/audit"
)

// judgement has all that is known about an edit.
type judgement struct {
	cmd    *cobra.Command
	copy   *workcopy.Copy
	edit   *workcopy.Edit
	proof  *proofOutcome
	gate   *gate.Gate
	search *audit.Search
}

// judgeEdit gives the verdict, if the current directory is in a working copy that differs from the release.
func judgeEdit(cmd *cobra.Command, g *gate.Gate) (isJudged bool, err error) {
	j := &judgement{cmd: cmd, gate: g}
	if j.copy, err = workcopy.Find(); err != nil || j.copy == nil {
		return false, err
	}
	if j.edit, err = j.copy.Edit(); err != nil || len(j.edit.Changed) == 0 {
		return false, err
	}
	writeFolded(g.Out, "Edited: %s.", listUnits(j.edit.Changed))
	fmt.Fprintln(g.Out)
	flags := &proveFlags{seed: 1, timeout: logic.DefaultTimeout, workers: g.Options.Workers}
	if j.proof, err = flags.runProof(cmd, nil); err != nil { // such as a mistake in a file of the model
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: %v\n", err)
		j.proof = &proofOutcome{verdict: command.Limit}
	}
	j.search = audit.SearchEdit(g, audit.Edit{
		Files: j.edit.Files(), Reaches: j.edit.Reaches, IsSuspect: !j.proof.passes(), Bugs: j.bugs(), Actions: j.edit.Callers(),
	})
	fmt.Fprintln(g.Out)
	return true, j.write(g.Out).Err()
}

// listUnits names the first few of some changes.
func listUnits(units []workcopy.Unit) string {
	const most = 8
	var names []string
	for _, u := range units[:min(len(units), most)] {
		names = append(names, u.String())
	}
	if len(units) > most {
		names = append(names, fmt.Sprint("and ", len(units)-most, " more"))
	}
	return strings.Join(names, ", ")
}

// bugs returns the known bugs that weaken the guard which the proof lacks.
func (j *judgement) bugs() (ids []string) {
	if guard := j.proof.actions.stop.Guard; guard != "" {
		for _, m := range j.proof.plan.unchanged.Weakening(guard) {
			ids = append(append(ids, m.Name), m.Aliases...)
		}
	}
	return ids
}

func (j *judgement) write(w io.Writer) command.Verdict {
	if property, args := j.gate.Harm(); args != nil {
		args = append(args, "-workers", "1") // which finds the same run each time
		run := "the run above"
		if runModels(j.cmd.Context(), args, w, j.cmd.ErrOrStderr()) != int(command.Violated) { // such as after an interrupt
			run = "a run, which was not printed,"
		}
		fmt.Fprintf(w, "\nHARMFUL: %s violates %s. To repeat it: %s %s\n", run, property, commandFor(j.copy), strings.Join(args, " "))
		return command.Violated
	}
	if j.search.Tables != "" {
		fmt.Fprint(w, j.search.Tables)
	}
	if j.gate.Failures() > 0 {
		j.gate.Verdict()
		_ = j.gate.Counterexamples(commandFor(j.copy)) // the program notices an output that fails
		fmt.Fprintln(w)
	}
	reason, next := j.whyOpen()
	if reason == "" {
		j.writeProved(w)
		return command.Holds
	}
	writeTrusted(w, j.edit)
	writeFolded(w, "OPEN: %s", reason)
	if searched := j.search.InVain; searched != nil {
		writeFolded(w, "Searched in vain: %s.", strings.Join(searched, "; "))
	}
	writeFolded(w, "Next: %s", next)
	return command.Limit
}

func (j *judgement) writeProved(w io.Writer) {
	writeLimits(w, j.proof.plan, j.proof.actions)
	var unproved []string
	for _, g := range j.proof.actions.guarantees {
		if g.Status != symbolic.Proved && !g.IsHelper {
			unproved = append(unproved, g.Name)
		}
	}
	if unproved != nil {
		writeFolded(w, "Formulas of spec/kraft that were only checked in models: %s.", strings.Join(unproved, ", "))
	}
	if n := len(j.gate.Moved); n > 0 {
		fmt.Fprintf(w, "The edit changes the reachable states, so %s moved. To keep it, run bin/quorate check -update-pins in the root.\n", report.Plural(n, "pin"))
	}
	fmt.Fprintln(w, "\nPROVED: the theorems hold, and the models show progress.")
}

// whyOpen returns the first reason why an edit without known harm is not proved, and what to do about it. Both are empty if it is proved.
func (j *judgement) whyOpen() (reason, next string) {
	program := commandFor(j.copy)
	const review = "have the change reviewed. \"go test ./internal/workcopy -update\" then records it as the release's."
	switch trusted, uncovered := j.edit.Trusted(), j.edit.Uncovered(j.proof.actions.executed); {
	case j.cmd.Context().Err() != nil:
		return "the check was interrupted.", "run it again."
	case !j.proof.passes():
		return j.whyUnproved()
	case j.search.Err != nil:
		return fmt.Sprintf("the proof passes, but a search stopped: %v.", j.search.Err), "correct that, and run the check again."
	case j.gate.Failures() > 0:
		return "the proof passes, but the models above do not show progress, or break a rule that restates a guard.",
			"run one of them, as in " + program + " check -model NAME. Correct the action, or the model if the edit needs another."
	case j.gate.Cut:
		return "the proof passes, but a limit ended the search of the models.", "run the check without that limit."
	case len(trusted) > 0:
		return "the proof passes, but it trusts " + strings.Join(trusted, ", ") + ", which the edit changes.", review
	case len(uncovered) > 0:
		return "the proof passes, but does not cover " + listUnits(uncovered) + ".", "search longer with " + program + " check -deep, and " + review
	}
	return "", ""
}

func (j *judgement) whyUnproved() (reason, next string) {
	program, stop := commandFor(j.copy), j.proof.actions.stop
	switch {
	case j.proof.lacksSolver:
		return "no harm was found, but the proof needs z3.", `run "make solver", and then this check again.`
	case stop.Status == symbolic.Refused:
		return "no harm was found, but the proof cannot read " + stop.Name + ".", "write it in the subset of Go that docs/proofs/README.md describes."
	case stop.Guard != "":
		return j.whyGuardIsOpen(stop)
	case stop.Stops():
		return fmt.Sprintf("no harm was found, but the proof of %s %s: %s", stop.Name, stop.Status, stateOf(stop)),
			"decide whether a run can reach that state. If none can, exclude it with a fact in " + factsFor(stop) + "; otherwise correct the action, or extend the model."
	}
	return "no harm was found, but the proof has not passed, for the reason above.", "correct that, and repeat " + program + " prove until it passes."
}

// whyGuardIsOpen asks the solver whether the theorems hold without the guard that a step lacks.
func (j *judgement) whyGuardIsOpen(stop symbolic.Result) (reason, next string) {
	reason = fmt.Sprintf("no harm was found, but the proof of %s %s: %s\n", stop.Name, stop.Status, stateOf(stop))
	t := j.proof.plan.unchanged
	action, guard, _ := strings.Cut(stop.Guard, ".")
	t = t.With(t.Action(action).Without(guard))
	facts := slices.DeleteFunc(slices.Clone(t.Facts), func(f *logic.Fact) bool { return f.Kind == "axiom" })
	run := kraftproof.Solve(j.cmd.Context(), j.proof.solver, kraftproof.ProofChecks(t, facts), j.gate.Options.Workers, func(int, kraftproof.Check) {})
	exclude := "decide whether a run can reach that state. If none can, exclude it with a fact in " + factsFor(stop) +
		". If one can, restore the guard, or change the model in docs/proofs to say why the step is safe."
	switch theorems := run.TheoremsLost(t); {
	case run.Status() == kraftproof.Passed:
		return reason + "No theorem needs " + stop.Guard + ".", "remove the guard " + guard + " from " + action + " in docs/proofs, and run this check again."
	case theorems != nil:
		return reason + "Without " + stop.Guard + ", the proofs of these theorems fail: " + strings.Join(theorems, ", ") + ".", exclude
	case run.Status() == kraftproof.Failed:
		return reason + "No theorem needs " + stop.Guard + ", but a lemma of the Go actions does.",
			"see which with " + commandFor(j.copy) + " prove -drop-guard " + stop.Guard + ", and weaken it."
	}
	return reason + "The solver has not decided whether a theorem needs " + stop.Guard + ".", exclude
}

// stateOf returns the goal and the state of a failure, which are its first line and the indented ones.
func stateOf(failure symbolic.Result) string {
	lines := strings.Split(strings.TrimSpace(failure.Detail), "\n")
	state := slices.DeleteFunc(lines[1:], func(line string) bool { return !strings.HasPrefix(line, " ") })
	return strings.Join(append(lines[:1], state...), "\n")
}

func factsFor(failure symbolic.Result) string {
	if failure.IsOfProcess() {
		return "internal/proof/meaning/processinvariants.go"
	}
	return "internal/proof/meaning/invariants.go"
}
