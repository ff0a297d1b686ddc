package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/shared/cputime"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

// hardEvents is the number of events in a hard case.
const hardEvents = 100

func newTraceHard() *cobra.Command {
	var seeds string
	var everywhere, each bool
	cmd := &cobra.Command{
		Use:    "hard",
		Hidden: true, // for validator development: see bench/README.md
		Short:  "Benchmark the validator on short, sparsely recorded runs",
		Long: fmt.Sprintf(`Time the validator on short, sparsely recorded runs.

For each seed, a run of three voters is simulated with network faults and crashes. One node's
trace is removed. The other nodes' events lose their action names, log changes, durable state,
leader, vote, log start offset, flushed offset and last epoch. %d events are kept.

Each case is validated twice: unchanged, and with one of its last events corrupted. The limit on
hidden steps is the most steps that the removed node took between two of its messages.

Exit codes: 0 every case was decided and no unchanged case was rejected, 1 otherwise.`, hardEvents),
		Example: "  quorate trace hard -seeds 1-200",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			first, last, err := seedRange(seeds)
			if err != nil {
				return fmt.Errorf("trace hard: %w", err)
			}
			return timeHard(cmd.OutOrStdout(), first, last, everywhere, each)
		},
	}
	f := cmd.Flags()
	f.StringVar(&seeds, "seeds", "1-200", "a seed, or a range of seeds such as 1-200")
	f.BoolVar(&everywhere, "everywhere", false, "allow hidden steps at all nodes, not only at the node whose trace was removed")
	f.BoolVar(&each, "each", false, "print a line for each case")
	return cmd
}

// seedRange parses N or N-M.
func seedRange(text string) (first, last uint64, err error) {
	var n int
	if n, err = fmt.Sscanf(text, "%d-%d", &first, &last); n == 1 && fmt.Sprint(first) == text {
		last, err = first, nil
	}
	if err != nil || first > last || text != fmt.Sprint(first) && text != fmt.Sprintf("%d-%d", first, last) {
		return 0, 0, fmt.Errorf("invalid seeds %q: want a number N or a range N-M", text)
	}
	return first, last, nil
}

// hardRun simulates the run from which a seed's hard cases are derived.
func hardRun(seed uint64) (*traces.Run, []event.Event, error) {
	cfg := sim.Config{Seed: seed, Voters: 3, Observers: -1, Steps: 200}
	setup, err := cfg.Setup()
	if err != nil {
		return nil, nil, err
	}
	var events []event.Event
	_, err = sim.Run(cfg, sim.Sinks{Event: func(e *event.Event) error {
		events = append(events, *e)
		return nil
	}})
	return &traces.Run{Voters: []int32{1, 2, 3}, PreVote: traces.PreVote{All: setup.PreVote}}, events, err
}

func timeHard(w io.Writer, first, last uint64, everywhere, each bool) error {
	table := report.NewColumns(w)
	if each {
		fmt.Fprint(table, "seed\tlost\thidden steps at once\tCPU\tverdict\tchanged\n")
	}
	type sum struct {
		name     string
		took     []time.Duration
		verdicts [3]int
	}
	sums := []*sum{{name: "unchanged"}, {name: "changed"}}
	passed := 0
	for seed := first; seed <= last; seed++ {
		run, events, err := hardRun(seed)
		if err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		for i, s := range sums {
			c, err := traces.Hard(run, events, hardEvents, i == 1)
			if errors.Is(err, traces.ErrNotHard) {
				passed++
				continue
			}
			if err != nil {
				return fmt.Errorf("seed %d: %w", seed, err)
			}
			opt := traces.Options{Run: c.Run, Hidden: c.Hidden, HiddenAt: []int32{c.Lost}}
			if everywhere {
				opt.HiddenAt = nil
			}
			before := cputime.Used()
			res, err := traces.Validate(c.Inputs, opt)
			if err != nil {
				return fmt.Errorf("seed %d: %w", seed, err)
			}
			took := cputime.Used() - before
			s.took = append(s.took, took)
			s.verdicts[res.Verdict]++
			if each {
				fmt.Fprintf(table, "%d\t%d\t%d\t%v\t%v\t%s\n", seed, c.Lost, c.Hidden, took.Round(10*time.Microsecond), res.Verdict, c.Changed)
			}
		}
	}
	if each {
		fmt.Fprintln(table) // an empty line ends the column alignment
	}
	fmt.Fprint(table, "case\truns\taccepted\trejected\tout of budget\tmedian CPU\t99 %\tlongest\n")
	for _, s := range sums {
		if len(s.took) == 0 {
			continue
		}
		slices.Sort(s.took)
		at := func(percent int) time.Duration {
			return s.took[min(len(s.took)*percent/100, len(s.took)-1)].Round(10 * time.Microsecond)
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%v\t%v\t%v\n", s.name, len(s.took), s.verdicts[traces.Accepted], s.verdicts[traces.Rejected],
			s.verdicts[traces.OutOfBudget], at(50), at(99), at(100))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if passed > 0 {
		fmt.Fprintf(w, "%d cases skipped: too few events, or none that could be changed\n", passed)
	}
	if sums[0].verdicts[traces.Rejected] > 0 || sums[0].verdicts[traces.OutOfBudget]+sums[1].verdicts[traces.OutOfBudget] > 0 {
		return command.Violated
	}
	return nil
}
