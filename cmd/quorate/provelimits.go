package main

// This file prints the limits of a successful proof, and the next command after a failed one.

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/workcopy"
	"github.com/quorate/quorate/spec/audit"
	"github.com/quorate/quorate/spec/kraft"
)

// lineWidth is the width at which lists of names are folded.
const lineWidth = 110

// writeFolded writes a sentence, and indents the lines into which it is folded.
func writeFolded(w io.Writer, format string, args ...any) {
	var lines []string
	for line := range strings.SplitSeq(fmt.Sprintf(format, args...), "\n") {
		if strings.HasPrefix(line, " ") { // a row of a state
			lines = append(lines, line)
		} else {
			lines = append(lines, report.Fold(line, lineWidth)...)
		}
	}
	fmt.Fprintln(w, strings.Join(lines, "\n  "))
}

// writeLimits prints the scope of a whole proof of the Go: its bounds, uncovered steps, assumptions and changed trusted files.
func writeLimits(w io.Writer, p *proofPlan, actions actionsVerdict) {
	fmt.Fprintf(w, "Proved of the Go, for up to %d replicas: election, commit and snapshot, in %d actions of spec/kraft.\n", kraft.MaxReplicas, actions.proved-actions.ofProcess)
	fmt.Fprintf(w, "Proved of the Go, for one cluster and the logs that it can store: bootstrap and cluster-id, in %d actions of spec/composed.\n", actions.ofProcess)
	fmt.Fprintln(w, "Not covered: a second cluster, and two nodes with one node id.")
	actions.writeExclusions(&report.Printer{W: w})
	for _, dir := range []string{"spec/bootstrap", "spec/clusterid"} {
		steps := slices.DeleteFunc(p.program.StepsOf(dir), func(step string) bool { return actions.executed[dir+".Ctx."+step] })
		writeFolded(w, "Not covered in %s, since no proved process takes them: %s.", dir, strings.Join(steps, ", "))
	}
	writeAssumptions(w, p)
	writeTrusted(w, p.edit)
}

func writeAssumptions(w io.Writer, p *proofPlan) {
	var assumed []string
	for _, name := range p.program.Assumptions() {
		if p.unchanged.Fact(name) == nil { // a step may also assume theorems
			assumed = append(assumed, inWords(name))
		}
	}
	writeFolded(w, "Assumed, as docs/proofs/README.md explains: %s.", strings.Join(assumed, "; "))
}

func writeTrusted(w io.Writer, edit *workcopy.Edit) {
	if files := edit.Trusted(); len(files) > 0 {
		writeFolded(w, "Trusted, but not as in the release: %s. A mistake there can pass the proof.", strings.Join(files, ", "))
	}
}

var wordStart = regexp.MustCompile(`([a-z])([A-Z0-9])`)

// inWords turns NoDowngradeInRevision2 into "no downgrade in revision 2".
func inWords(name string) string { return strings.ToLower(wordStart.ReplaceAllString(name, "$1 $2")) }

// testContracts compares the contracts with the Go that they describe, which the proof does not read.
func testContracts(cmd *cobra.Command, wc *workcopy.Copy) command.Verdict {
	log := cmd.ErrOrStderr()
	fmt.Fprintln(log, "quorate: a contract or its Go has changed. Testing the contracts.")
	const tests = "Contracts|AreInScope|TrialOnlyObserves|HistoryIsThatOfTheModel"
	if err := wc.Go(command.Context(cmd), log, "test", "-vet=off", "-run", tests, "./internal/proof/meaning"); err != nil {
		fmt.Fprintf(log, "quorate: the contracts have not passed their tests: %v\n", err)
		return command.Limit
	}
	return command.Holds
}

// searchCommand returns the command that searches for the harm of what the proof has refused, or "" if there is none.
func (f *proveFlags) searchCommand(p *proofPlan) string {
	check := commandFor(p.copy) + " check"
	isKnown := func(m *module.Module) bool {
		mu, ok := m.MutationNamed(f.mutate)
		return ok && mu.Model != "" || slices.Contains(m.Guards, f.guard)
	}
	switch {
	case !f.changesRules() && p.edit != nil && len(p.edit.Changed) > 0:
		return check
	case f.release != "" || slices.ContainsFunc(audit.Specifications, isKnown):
		return check + report.Prefixed(" -mutate ", f.mutate) + report.Prefixed(" -drop-guard ", f.guard) +
			report.Prefixed(" -release ", f.release) + report.Prefixed(" -fixed ", f.fixed)
	}
	return ""
}
