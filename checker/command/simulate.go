package command

// This file has the command simulate.

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

// simulateFlags holds the flags of the simulate command.
type simulateFlags struct {
	models    modelFlags
	variant   runFlags // only some of these flags are registered
	opt       simulate.Options
	seconds   float64
	behaviour int64
	swarm     bool
	states    int
	weights   []string
}

func (p *Program) simulate() *cobra.Command {
	f := simulateFlags{models: modelFlags{program: p}, variant: runFlags{program: p}}
	cmd := &cobra.Command{
		Use:   "simulate -model NAME [-seed S] [-behaviours N] [-seconds T] [-swarm]",
		Short: "Sample random behaviours of a model too large to check exhaustively",
		Long: `Generate random behaviours of a model, and check every successor of every visited state.
Behaviour K of seed S is always the same, for any number of workers. A counterexample is
shortened, and printed with the command that reproduces it.

With -swarm, each behaviour is a depth-first search with bounded states and memory. Its
action order, depth and disabled actions are random. Use swarms for bugs that need several
rare steps, and plain walks for bugs that need many steps.

A module may also have long walks without bounds, which it schedules itself. The command
models lists their name, which is a value for -model. They check the outcomes by default.

Exits with 0 if no violation was seen (which proves nothing), 1 if a violation was seen
or nothing was checked, and 3 if interrupted.`,
		Example: p.example("simulate", "-model MODEL"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			e, sample, err := f.choose(cmd)
			if err != nil {
				return err
			}
			if err := f.options(cmd); err != nil {
				return err
			}
			r, err := sample()
			if err != nil {
				return err
			}
			return f.write(e, r)
		},
	}
	f.models.register(cmd, "the model")
	f.variant.registerVariant(cmd)
	f.variant.progress.Register(cmd)
	Profiled(cmd)
	f.variant.registerValidation(cmd)
	flags := cmd.Flags()
	flags.Uint64Var(&f.opt.Seed, "seed", 1, "the seed of all random choices")
	flags.Uint64Var(&f.opt.Behaviours, "behaviours", 0, "stop after this many behaviours (default: no limit)")
	flags.Uint64Var(&f.opt.First, "first-behaviour", 0, "the number of the first behaviour, to split a seed's behaviours among runs")
	flags.Int64Var(&f.behaviour, "behaviour", -1, "run only the behaviour with this number, and show its steps")
	flags.IntVar(&f.opt.Depth, "depth", 100, "end each behaviour after this many steps")
	flags.Float64Var(&f.seconds, "seconds", 10, "stop after this many seconds; 0 means no limit")
	flags.BoolVar(&f.swarm, "swarm", false, "run bounded searches in random parts of the model, instead of random walks")
	flags.IntVar(&f.states, "swarm-states", 100_000, "maximum number of states that each swarm search expands; each takes about 16 bytes")
	flags.StringArrayVar(&f.weights, "weight", nil, "multiply the probability of an action, such as ACTION=0.1; 0 disables it; may be repeated")
	flags.BoolVar(&f.opt.Even, "even", false, "draw actions evenly; by default, each behaviour draws its own action weights")
	flags.StringSliceVar(&f.opt.Properties, "property", nil, "a property to check; may be repeated (default: all)")
	flags.BoolVar(&f.opt.KeepGoing, "keep-going", false, "continue after a violation")
	flags.BoolVar(&f.opt.Raw, "raw", false, "do not shorten counterexamples")
	flags.IntVar(&f.variant.workers, "workers", 0, "number of goroutines that run behaviours (default: one for each core)")
	flags.BoolVar(&f.variant.json, "json", false, "write JSON (same as -format json)")
	f.variant.output.Register(cmd)
	f.variant.output.registerDetails(cmd)
	Complete(cmd, "property", p.of(propertiesOf))
	return cmd
}

// options validates the flags and converts them to options.
func (f *simulateFlags) options(cmd *cobra.Command) error {
	changed := cmd.Flags().Changed
	switch {
	case f.opt.Depth < 1:
		return fmt.Errorf("-depth %d: must be at least 1", f.opt.Depth)
	case !(f.seconds >= 0 && f.seconds < 1e9):
		return fmt.Errorf("-seconds %v: must be positive, or 0 for no limit", f.seconds)
	case changed("behaviour") && f.behaviour < 0:
		return fmt.Errorf("-behaviour %d: behaviours are numbered from 0", f.behaviour)
	case changed("behaviour") && (changed("behaviours") || changed("first-behaviour")):
		return fmt.Errorf("-behaviour and -behaviours cannot be used together")
	case changed("swarm-states") && (!f.swarm || f.states < 1):
		return fmt.Errorf("-swarm-states %d: requires -swarm, and must be at least 1", f.states)
	}
	if err := f.variant.check(cmd, nil); err != nil {
		return err
	}
	if changed("behaviour") {
		f.opt.First, f.opt.Behaviours, f.opt.Show = uint64(f.behaviour), 1, !f.swarm
	}
	// An explicit number of behaviours disables the default time limit.
	if f.opt.Behaviours == 0 || changed("seconds") {
		f.opt.Duration = time.Duration(f.seconds * float64(time.Second))
	}
	if f.swarm {
		f.opt.Swarm = f.states
	}
	f.opt.Weights = map[string]float64{}
	for _, w := range f.weights {
		name, value, ok := strings.Cut(w, "=")
		x, err := strconv.ParseFloat(value, 64)
		if !ok || err != nil {
			return fmt.Errorf("-weight %s: want Action=number, such as Crash=0.1", w)
		}
		f.opt.Weights[name] = x
	}
	f.opt.Context, f.opt.Workers, f.opt.SkipValidation = Context(cmd), f.variant.workers, f.variant.skipValidation
	p := f.variant.progress.Options(cmd)
	f.opt.Progress, f.opt.ProgressAfter, f.opt.ProgressEvery, f.opt.ProgressInPlace = p.Progress, p.ProgressAfter, p.ProgressEvery, p.ProgressInPlace
	return nil
}

// choose returns the selected model, or a module's long walks, and the function that samples it.
func (f *simulateFlags) choose(cmd *cobra.Command) (e *gate.Case, sample func() (*simulate.Result, error), err error) {
	for _, m := range f.models.program.Modules {
		if m.Walks == nil || !slices.Equal(f.models.names, []string{m.Walks.Name}) || len(f.models.files) > 0 {
			continue
		}
		for _, name := range []string{"set", "depth", "swarm", "weight", "even", "keep-going"} {
			if cmd.Flags().Changed(name) {
				return nil, nil, fmt.Errorf("-%s has no effect on %s, whose walks have their own schedule: remove it", name, m.Walks.Name)
			}
		}
		return gate.WalkCase(m), func() (*simulate.Result, error) { return gate.RunWalks(m, f.variant.variant(), f.opt) }, nil
	}
	e, err = f.models.one()
	return e, func() (*simulate.Result, error) {
		model, err := f.variant.build(e)
		if err != nil {
			return nil, err
		}
		return model.Simulate(f.opt)
	}, err
}

func (f *simulateFlags) write(e *gate.Case, r *simulate.Result) error {
	r.Unchecked = e.LivenessProperties(f.variant.variant())
	if r.Status == report.NoViolation {
		r.Vacuity = simulationVacuity(r)
		if r.Vacuity != "" {
			r.Status = report.Vacuous
		}
	}
	out := &f.variant.output
	answer := struct {
		runName
		*simulate.Result
	}{nameOf(e, f.variant.variant()), r}
	commandLine := func(k uint64) string { return f.commandLine(e, k) }
	full := func(w io.Writer) error { return r.WriteText(w, commandLine) }
	brief := func(w io.Writer) error { return r.WriteBrief(w, commandLine) }
	err := out.show(answer, r.Drawings(titleOf(e.Name, e.Under(f.variant.variant()))), func(w io.Writer) error {
		return out.writeText(w, full, brief, len(r.Violations)+len(r.Behaviour) > 0)
	})
	if err != nil {
		return err
	}
	return out.End(Verdict(r.Status.ExitCode()))
}

// simulationVacuity returns why a simulation has checked nothing, or "".
func simulationVacuity(r *simulate.Result) string {
	switch {
	case len(r.Properties) == 0 && len(r.Unchecked) > 0:
		return "no property was checked, since the model claims only liveness: use the command check"
	case len(r.Properties) == 0:
		return gate.NoProperty
	case r.Behaviours == 0:
		return "no behaviour was completed: allow more time with -seconds"
	case r.Steps == 0:
		return "no step was taken: check the guards, the bounds and -weight"
	}
	return ""
}

// flagsOfBehaviours lists the flags that commandLine writes itself, and those that only select behaviours or their output.
var flagsOfBehaviours = strings.Fields(`file model set release fixed mutate drop-guard on seed depth swarm swarm-states even weight property
	behaviour behaviours first-behaviour seconds workers keep-going json format output details hide progress profile`)

// commandLine returns the command that reproduces a behaviour.
func (f *simulateFlags) commandLine(e *gate.Case, behaviour uint64) string {
	b := &strings.Builder{}
	word := func(flag, value string) {
		if strings.ContainsAny(value, " '\"*$&|;<>()") {
			value = "'" + strings.ReplaceAll(value, "'", `'\''`) + "'"
		}
		fmt.Fprintf(b, " -%s %s", flag, value)
	}
	b.WriteString(f.models.program.Name + " simulate")
	for _, file := range f.models.files {
		word("file", file)
	}
	word("model", e.Name)
	for _, s := range f.models.set {
		word("set", s)
	}
	v := f.variant.variant()
	for _, p := range [][2]string{{"release", v.Release}, {"fixed", v.Fixed}, {"mutate", v.Mutation}, {"drop-guard", v.DropGuard}, {"on", v.On}} {
		if p[1] != "" {
			word(p[0], p[1])
		}
	}
	word("seed", fmt.Sprint(f.opt.Seed))
	if f.opt.Depth != 100 {
		word("depth", fmt.Sprint(f.opt.Depth))
	}
	if f.swarm {
		b.WriteString(" -swarm")
		if f.states != 100_000 {
			word("swarm-states", fmt.Sprint(f.states))
		}
	}
	if f.opt.Even {
		b.WriteString(" -even")
	}
	for _, w := range f.weights {
		word("weight", w)
	}
	for _, p := range f.opt.Properties {
		word("property", p)
	}
	f.variant.output.cmd.Flags().Visit(func(given *pflag.Flag) { // so that no flag is lost that changes the run
		if !slices.Contains(flagsOfBehaviours, given.Name) {
			fmt.Fprintf(b, " -%s=%s", given.Name, given.Value)
		}
	})
	word("behaviour", fmt.Sprint(behaviour))
	return b.String()
}
