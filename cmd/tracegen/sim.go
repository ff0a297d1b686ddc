package main

// This file has the command sim.

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/campaign"
	"github.com/quorate/quorate/internal/shared/cmdline"
)

// simulation is the mode that records simulated runs.
type simulation struct {
	// base holds the flags that map directly to configuration fields. The config method applies the other flags.
	base                   sim.Config
	seeds, preVote         string
	ticks                  int64
	noSnapshots, noPauses  bool
	without, only, skip    string
	script                 bool
	programs               string
	exact, keepGoing       bool
	damage, hostile        bool
	failingCalls           bool
	schedule               uint64
	plain, noEvents, quiet bool
	checking               checking
	flags                  *pflag.FlagSet // as parsed
}

func (s *simulation) register(cmd *cobra.Command) {
	cmdline.Group(cmd, "Runs", func(flags *pflag.FlagSet) {
		flags.StringVar(&s.seeds, "seeds", "1", "seeds to run, such as 7, 1-20 or 1-5,9")
		flags.Int64Var(&s.ticks, "ticks", 0, "virtual milliseconds during which faults and clients are active (default: by seed)")
		flags.Int64Var(&s.base.Steps, "steps", 0, "maximum replica steps while faults and clients are active (default: no limit)")
	})
	cmdline.Group(cmd, "Whole programs", func(flags *pflag.FlagSet) {
		flags.StringVar(&s.programs, "programs", "", "simulate these `programs` in turn: kraftd, memory, disk, or all; or only discovery, starts, settings, volumes or returns")
		flags.BoolVar(&s.exact, "exact", false, "build them with a deterministic copy of Go's runtime (needs Go and the source). "+
			"By default, that is done only to repeat a failure, and with -exact=false never")
		flags.BoolVar(&s.hostile, "hostile", false, "add ageing machines, delays, large data and checks of resources (default: with -exact)")
		flags.Uint64Var(&s.schedule, "schedule", 0, "keep a seed's faults, but delay other goroutines")
		flags.BoolVar(&s.damage, "damage", false, "instead of other faults, damage the disks of one to three nodes")
		flags.BoolVar(&s.failingCalls, "failing-calls", false, "also fail calls to the disk and the machine, once for each call stack")
		flags.BoolVar(&s.keepGoing, "keep-going", false, "do not stop after five failed runs")
	})
	cmdline.Group(cmd, "Cluster", func(flags *pflag.FlagSet) {
		flags.IntVar(&s.base.Voters, "voters", 0, "number of voters, 1 to 9 (default: by seed)")
		flags.IntVar(&s.base.Observers, "observers", 0, "number of observers, up to 9, or -1 for none (default: by seed)")
		flags.IntVar(&s.base.Clients, "clients", 0, "number of clients (default: by seed)")
		flags.StringVar(&s.preVote, "prevote", "", "use Pre-Vote: on or off (default: by seed)")
		flags.StringSliceVar(&s.base.KIPs, "kips", nil, kipsUsage)
		flags.BoolVar(&s.noSnapshots, "no-snapshots", false, "take no snapshots, so every log starts at 0")
		flags.BoolVar(&s.base.Members, "members", false, "keep the voter set in the log, and change it (KIP-853)")
		flags.BoolVar(&s.base.BeginsStatic, "begins-static", false, "with -members: voters are static until a leader upgrades kraft.version")
	})
	cmdline.Group(cmd, "Faults", func(flags *pflag.FlagSet) {
		flags.BoolVar(&s.base.NoFaults, "no-faults", false, "inject no crashes, message loss or delays")
		flags.BoolVar(&s.noPauses, "no-pauses", false, "inject no process pauses or brief partitions")
		flags.BoolVar(&s.base.LoseDisks, "lose-disks", false, "let crashes lose the disk, which can break safety")
		flags.BoolVar(&s.base.SlowLinks, "slow-links", false, "limit bandwidth, so replicas must catch up while clients write")
		flags.IntVar(&s.base.Heals, "heals", 1, "number of times that a run suspends all faults until the cluster makes progress")
		flags.StringVar(&s.without, "without", "", "kinds of faults to omit, such as loss,crash")
		flags.StringVar(&s.only, "only", "", "the only kinds of faults to inject, or none")
		flags.BoolVar(&s.script, "script", false, "print each fault with its number")
		flags.StringVar(&s.skip, "skip", "", "faults to omit, by the numbers that -script prints, such as 3,7-9,12-")
	})
	cmdline.Group(cmd, "Validation", s.checking.register)
	cmdline.Group(cmd, "Output", func(flags *pflag.FlagSet) {
		flags.BoolVar(&s.plain, "plain", false, "do not compress the files")
		flags.BoolVar(&s.noEvents, "no-events", false, "write no files")
		flags.BoolVar(&s.quiet, "quiet", false, "print only failed runs and the totals")
		flags.BoolVar(&s.checking.json, "json", false, "with -check: print the totals and failures as JSON, also on SIGTERM")
	})
	completeFrom(cmd, "prevote", "on", "off")
	for _, flag := range []string{"only", "without"} {
		completeFrom(cmd, flag, strings.Split(sim.Knobs(0).Others().String(), ",")...)
	}
}

func (s *simulation) config() (sim.Config, error) {
	c := s.base
	c.Duration, c.Snapshots, c.Pauses = sim.Time(s.ticks)*1000, !s.noSnapshots, !s.noPauses
	var err error
	if c.Without, err = sim.ParseKnobs(s.without); err != nil {
		return c, fmt.Errorf("-without: %w", err)
	}
	switch {
	case s.only == "none":
		c.Without = sim.Knobs(0).Others()
	case s.only != "":
		only, err := sim.ParseKnobs(s.only)
		if err != nil {
			return c, fmt.Errorf("-only: %w", err)
		}
		c.Without |= only.Others()
	}
	if c.Skip, err = sim.ParseRanges(s.skip); err != nil {
		return c, fmt.Errorf("-skip: %w", err)
	}
	switch s.preVote {
	case "":
	case "on":
		c.PreVote = sim.On
	case "off":
		c.PreVote = sim.Off
	default:
		return c, fmt.Errorf("-prevote %q: want on or off", s.preVote)
	}
	if ch := &s.checking; !ch.on && (ch.workers != 1 || ch.twice != 0 || ch.period != 0 || ch.allMet || ch.pairs || ch.json) {
		return c, errors.New("-parallel, -twice, -for, -pairs, -all-met and -json need -check")
	} else if ch.workers < 1 || ch.period < 0 || ch.shrink < 0 {
		return c, errors.New("-parallel: want 1 or more, and -for and -shrink cannot be negative")
	}
	if s.ticks < 0 || c.Steps < 0 || c.Clients < 0 || c.Heals < 0 {
		return c, fmt.Errorf("-ticks, -steps, -clients and -heals cannot be negative")
	}
	_, err = c.Setup()
	return c, err
}

const kipsUsage = "drafts that the replicas enable, such as 1204; in some seeds only half of them do (default: all of this build, in odd seeds)"

// draftsOf returns the drafts of one run. Without -kips, every other run has those of the build, so that make check judges them.
func draftsOf(seed uint64, flags *pflag.FlagSet, given []string) []string {
	if !flags.Changed("kips") && seed%2 == 1 {
		return core.Drafts()
	}
	return given
}

// withSeed returns the configuration of one run.
func (s *simulation) withSeed(cfg sim.Config, seed uint64) sim.Config {
	cfg.Seed, cfg.KIPs = seed, draftsOf(seed, s.flags, cfg.KIPs)
	return cfg
}

func (s *simulation) run(out string, stdout, stderr io.Writer) (int, error) {
	base, err := s.config()
	if err != nil {
		return exitUsage, err
	}
	seeds, err := campaign.ParseSeeds(s.seeds)
	if err != nil {
		return exitUsage, err
	}
	if s.programs != "" {
		return s.runPrograms(out, base, seeds, stdout, stderr)
	}
	if s.failingCalls {
		return exitUsage, errors.New("-failing-calls needs -programs")
	}
	if s.exact || s.keepGoing || s.damage || s.hostile || s.schedule > 0 {
		return exitUsage, errors.New("-damage, -exact, -hostile, -keep-going and -schedule need -programs")
	}
	if s.checking.on {
		return s.check(out, base, seeds, stdout, stderr)
	}
	code := exitOK
	var total sim.Stats
	for seed := range campaign.SeedsOf(seeds, func() bool { return false }) {
		cfg := s.withSeed(base, seed)
		stats, broken, err := s.record(out, cfg, stdout)
		if err != nil {
			return exitUsage, err
		}
		if broken != nil {
			code = exitViolated
			fmt.Fprintf(stderr, "tracegen: %v\n", broken)
		}
		total.Add(&stats)
	}
	printTotal(stdout, &total, base)
	return code, nil
}

// record performs one run. broken reports a violated property.
func (s *simulation) record(out string, cfg sim.Config, stdout io.Writer) (stats sim.Stats, broken, err error) {
	setup, err := cfg.Setup()
	if err != nil {
		return stats, nil, err
	}
	rec := newRecorder(cfg, setup)
	if !s.noEvents {
		if err := rec.create(out, cfg.Seed, s.plain); err != nil {
			return stats, nil, err
		}
	}
	sinks := rec.sinks()
	if s.script {
		sinks.Fault = func(h *sim.Happening) { fmt.Fprintln(stdout, h) }
	}
	stats, broken = sim.Run(cfg, sinks)
	if err := rec.close(int64(stats.VirtualTime)); err != nil {
		return stats, nil, err
	}
	verdict := "-"
	if broken == nil {
		report, err := rec.judge(&stats, linear.Limits{})
		if err != nil {
			return stats, nil, err
		}
		if err := report.Broken(); err != nil {
			broken = fmt.Errorf("seed %d: %w", cfg.Seed, err)
		}
		verdict = fmt.Sprint(report.Clients.Verdict)
	}
	if !s.quiet || broken != nil {
		fmt.Fprintf(stdout, "seed %-6d %d voters %d observers prevote=%-5t events %-7d elections %-3d crashes %-3d truncations %-3d acked %-5d unknown %-4d reads %-5d %s\n",
			cfg.Seed, setup.Voters, setup.Observers, setup.PreVote, stats.Events, stats.Elections, stats.Crashes,
			stats.Truncations, stats.AppendsAcked, stats.AppendsUnknown, stats.Reads, verdict)
	}
	return stats, broken, nil
}

// printTotal prints the sums over all runs, and returns the possible rare events that never happened.
func printTotal(w io.Writer, t *sim.Stats, cfg sim.Config) (never []string) {
	fmt.Fprintf(w, "total: steps %d events %d virtual %.0f s; elections %d truncations %d; crashes %d (in a step %d, in a start %d); "+
		"messages %d dropped %d duplicated %d; appends acked %d unknown %d failed %d; reads %d failed %d\n",
		t.Steps, t.Events, float64(t.VirtualTime)/1e6, t.Elections, t.Truncations, t.Crashes, t.CrashesInStep, t.CrashesInStart,
		t.Sent, t.Dropped, t.Duplicated, t.AppendsAcked, t.AppendsUnknown, t.AppendsFailed, t.Reads, t.ReadsFailed)
	fmt.Fprintf(w, "progress after the faults, in rounds of timeouts: a leader within %.2f, commits within %.2f, agreement within %.2f\n",
		float64(t.Slowest[0])/1000, float64(t.Slowest[1])/1000, float64(t.Slowest[2])/1000)
	var seen []string
	for i, n := range t.Sometimes {
		if n == 0 && !cfg.May(sim.Sometimes(i)) {
			continue
		} else if n == 0 {
			never = append(never, sim.Sometimes(i).String())
		} else {
			seen = append(seen, fmt.Sprintf("%s %d", sim.Sometimes(i), n))
		}
	}
	fmt.Fprintf(w, "met:   %s\n", strings.Join(seen, ", "))
	if len(never) > 0 {
		fmt.Fprintf(w, "never: %s\n", strings.Join(never, ", "))
	}
	return never
}

func makeRunDir(out, kind string, seed uint64) (string, error) {
	dir := filepath.Join(out, fmt.Sprintf("%s-%d", kind, seed))
	if err := os.Mkdir(dir, 0o755); err != nil {
		return "", fmt.Errorf("%w (runs are not overwritten)", err)
	}
	return dir, nil
}
