package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/proof/symbolic"
)

// guaranteesRun is the proof of the formulas of spec/kraft with one seed.
type guaranteesRun struct {
	Solver     string               `json:"solver"`
	Version    string               `json:"version"`
	Seed       uint64               `json:"seed"`
	Guarantees []symbolic.Guarantee `json:"guarantees"`
	Seconds    float64              `json:"cpu_seconds"`
}

// guaranteesOf returns the outcome for each formula. They count only once the actions of spec/kraft and the model are proved.
// An error means that the solver has not answered.
func (f *proveFlags) guaranteesOf(cmd *cobra.Command, p *proofPlan, s logic.Solver) (guaranteesRun, error) {
	progress := f.proofProgress(cmd)
	defer progress.clear()
	list, spent, err := p.program.ProveGuarantees(command.Context(cmd), p.unchanged, symbolic.Options{
		Solver: s, Workers: f.workers,
		Progress: func(done, all int) {
			progress.update("%s, seed %d: guarantees, %d of %d parts", s.Name, s.Seed, done, all)
		},
	})
	return guaranteesRun{s.Name, s.Version, s.Seed, list, spent.Seconds()}, err
}

// proveGuarantees writes those outcomes, and returns them. Only the loss of a pinned proof keeps the verdict from holding.
func (f *proveFlags) proveGuarantees(cmd *cobra.Command, p *proofPlan, s logic.Solver) ([]symbolic.Guarantee, command.Verdict, error) {
	run, err := f.guaranteesOf(cmd, p, s)
	if err != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "quorate: the guarantees are undecided: %v\n", err)
		return nil, command.Limit, nil
	}
	if f.json {
		return run.Guarantees, run.verdict(), json.NewEncoder(cmd.OutOrStdout()).Encode(run)
	}
	return run.Guarantees, run.verdict(), run.write(cmd.OutOrStdout(), !p.isWhole)
}

func (run guaranteesRun) verdict() command.Verdict {
	if slices.ContainsFunc(run.Guarantees, func(g symbolic.Guarantee) bool { return g.IsLost }) {
		return command.Limit // only a run could show a violation
	}
	return command.Holds
}

// write writes a summary, and each step that may break a formula. If listsAll is set, each formula gets a line.
func (run guaranteesRun) write(w io.Writer, listsAll bool) error {
	names := map[symbolic.Status][]string{}
	all := 0
	for _, g := range run.Guarantees {
		if !g.IsHelper {
			names[g.Status], all = append(names[g.Status], g.Name), all+1
		}
	}
	p := &report.Printer{W: w}
	p.Line("%s %s, seed %d: proved %d of the %d guarantees of spec/kraft, in %.1f CPU seconds.",
		run.Solver, run.Version, run.Seed, len(names[symbolic.Proved]), all, run.Seconds)
	if listsAll {
		for _, g := range run.Guarantees {
			p.Line("  %-24s %s: %s", g.Name, g.Status, g.Reason)
		}
	} else if outside := names[symbolic.OnlyInModels]; outside != nil {
		p.Line("Only checked in models: %s. \"quorate prove %s\" says why.", strings.Join(outside, ", "), guaranteesProof)
	}
	for _, g := range run.Guarantees {
		if g.Status == symbolic.NotProved || g.IsLost {
			p.Line("\n%s%s is %s: %s.%s", g.Name, report.Prefixed(" at ", g.Position), g.Status, g.Reason, strings.ReplaceAll(report.Prefixed("\n", g.Detail), "\n", "\n  "))
		}
		if g.IsLost {
			p.Line("  It had a proof. To do without one, remove it from internal/proof/meaning/pinned.go.")
		}
	}
	p.Line("")
	return p.Err
}
