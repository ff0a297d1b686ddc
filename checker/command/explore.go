package command

// This file has the flags of check that choose another search.

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
)

// exploreFlags selects the search order of check, and additional witnesses or counterexamples.
type exploreFlags struct {
	order           string
	counterexamples int
	witness         []string
	coverage        bool
}

const exploreNames = "-order, -counterexamples, -witness and -coverage"

func (x *exploreFlags) register(cmd *cobra.Command, p *Program) {
	flags := cmd.Flags()
	flags.StringVar(&x.order, "order", "bfs", "search order: bfs (breadth first), or dfs (depth first: one worker, and counterexamples are rarely the shortest)")
	flags.IntVar(&x.counterexamples, "counterexamples", 1, "find up to this many counterexamples that differ in more than the order of their steps (uses one worker)")
	flags.StringSliceVar(&x.witness, "witness", nil, "show a shortest behaviour that reaches this Sometimes property, or all; may be repeated")
	flags.BoolVar(&x.coverage, "coverage", false, "also report counts and time for each action and guard, and possible vacuity")
	Complete(cmd, "order", Fixed("bfs", "dfs"))
	Complete(cmd, "witness", p.of(propertiesOf))
}

// anySet reports whether any of the flags is set.
func (x *exploreFlags) anySet() bool {
	return x.order != "bfs" || x.counterexamples != 1 || len(x.witness) > 0 || x.coverage
}

// oneWorker reports whether the selected search is single-threaded.
func (x *exploreFlags) oneWorker() bool {
	return x.order == "dfs" || x.counterexamples > 1 || len(x.witness) > 0
}

func (x *exploreFlags) set(opt *checker.Options) error {
	switch x.order {
	case "bfs":
	case "dfs":
		opt.Order = report.DepthFirst
	default:
		return report.Unknown("order", x.order, []string{"bfs", "dfs"})
	}
	switch {
	case x.counterexamples < 1:
		return fmt.Errorf("-counterexamples %d: must be at least 1", x.counterexamples)
	case x.counterexamples > 1 && len(x.witness) > 0:
		return fmt.Errorf("-witness and -counterexamples cannot be used together")
	case len(x.witness) > 0 && opt.Properties != nil:
		return fmt.Errorf("-witness and -property cannot be used together: -witness already names the properties")
	}
	opt.Counterexamples, opt.Coverage = x.counterexamples, x.coverage
	return nil
}

// showWitnesses finds and shows the witnesses that were asked for.
func (x *exploreFlags) showWitnesses(e *gate.Case, f *runFlags, model checker.Runnable, opt checker.Options) (Verdict, error) {
	names := x.witness
	if len(names) == 1 && names[0] == "all" {
		names = nil
	}
	r, err := model.Witnesses(names, opt)
	if err != nil {
		return 0, err
	}
	if err := f.write(e, r); err != nil {
		return 0, err
	}
	code := Verdict(r.Status.ExitCode())
	f.output.record(e, e.Under(f.variant()), r, code, "")
	return code, nil
}
