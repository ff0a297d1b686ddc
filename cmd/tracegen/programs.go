package main

// This file simulates whole programs, for sim -programs.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/simulation/programs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
)

// programFlags lists the flags that apply to -programs. The others configure the simulator of the core.
var programFlags = []string{
	"all-met", "check", "damage", "exact", "failing-calls", "for", "hostile", "json", "keep-going", "kips", "no-events", "out", "parallel", "programs", "quiet", "script",
	"schedule", "seeds", "shrink", "sim", "skip", "ticks", "twice", "voters",
}

// defaultFaultTime is the default of -ticks with -programs.
const defaultFaultTime = time.Minute

const (
	// campaignRuns is the number of runs from which -all-met requires every size-dependent path of hostile runs, and the
	// rare goals of damage trials.
	campaignRuns = 300
	// rareGoalRuns is that number for the other rare goals. About one run in 400 reaches the rarest.
	rareGoalRuns = 3000
)

// programRuns implements -programs.
type programRuns struct {
	*simulation
	names          []string
	runner         programs.Runner
	stdout, stderr io.Writer
	// exactRunner builds the exact program at its first call.
	exactRunner func() (programs.Runner, error)

	mu             sync.Mutex // guards the following fields, and the output
	runs, compared int
	simulated, cpu time.Duration
	counts         map[string]int
	failures       []failure
	err            error
}

func (s *simulation) newProgramRuns(out string) (p *programRuns, err error) {
	p = &programRuns{simulation: s, names: strings.Split(s.programs, ","), counts: map[string]int{}, failures: []failure{}}
	if s.programs == "all" {
		p.names = programs.Names
	}
	isScripted := slices.Contains([]string{programs.Discovery, programs.Starts, programs.Settings, programs.Volumes, programs.Returns}, s.programs)
	for _, name := range p.names {
		if !slices.Contains(programs.Names, name) && !isScripted {
			return nil, fmt.Errorf("-programs %q: want all, or some of %s, or only discovery, starts, settings, volumes or returns",
				name, strings.Join(programs.Names, ","))
		}
	}
	s.flags.Visit(func(f *pflag.Flag) {
		if !slices.Contains(programFlags, f.Name) {
			err = fmt.Errorf("-%s: not with -programs", f.Name)
		}
	})
	s.exact = s.exact || programs.IsExact
	if !s.flags.Changed("hostile") {
		s.hostile = s.exact
	}
	p.exactRunner = sync.OnceValues(func() (programs.Runner, error) { return programs.BuildExact(filepath.Join(out, "exact")) })
	switch {
	case err != nil:
	case s.damage && isScripted:
		err = fmt.Errorf("-damage: not with -programs %s", s.programs)
	case s.failingCalls && (isScripted || s.damage):
		err = errors.New("-failing-calls: only with kraftd, memory and disk, and not with -damage")
	case s.exact:
		p.runner, err = p.exactRunner()
	case s.checking.twice > 0:
		err = errors.New("-twice with -programs needs -exact")
	default:
		p.runner.Executable, err = os.Executable()
	}
	return p, err
}

// runPrograms simulates whole programs. A seed selects one of them, in turn.
func (s *simulation) runPrograms(out string, base sim.Config, seeds [][2]uint64, stdout, stderr io.Writer) (int, error) {
	p, err := s.newProgramRuns(out)
	if err != nil {
		return exitUsage, err
	}
	p.stdout, p.stderr = stdout, stderr
	if s.checking.json {
		p.stdout = io.Discard
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	s.checking.forEachSeed(ctx, seeds, p.enough, func(seed uint64) {
		err := p.runJob(out, programs.Job{
			Program: p.names[seed%uint64(len(p.names))], Seed: seed, Voters: base.Voters, Skip: base.Skip, KIPs: s.withSeed(base, seed).KIPs,
			Damage: s.damage, FailingCalls: s.failingCalls, Hostile: s.hostile, Schedule: s.schedule,
			Duration: cmp.Or(time.Duration(s.ticks)*time.Millisecond, defaultFaultTime),
		})
		p.mu.Lock()
		defer p.mu.Unlock()
		p.err = cmp.Or(p.err, err)
	})
	p.printTotals()
	if s.checking.json {
		p.err = cmp.Or(p.err, p.writeJSON(stdout))
	}
	switch {
	case p.err != nil:
		return exitUsage, p.err
	case len(p.failures) > 0:
		return exitViolated, nil
	case ctx.Err() != nil:
		return exitInterrupted, nil
	}
	isCampaign := p.runs >= campaignRuns
	expected := programs.Expected(p.names, p.runs >= rareGoalRuns)
	if s.damage {
		expected = programs.ExpectedOfDamage(isCampaign)
	}
	if s.failingCalls { // the nodes restart too often for the other goals
		expected = programs.ExpectedOfFailingCalls(p.names)
	}
	if isCampaign && s.hostile && !s.damage {
		expected = append(expected, programs.ExpectedPaths(p.names)...)
	}
	switch s.programs {
	case programs.Discovery:
		expected = programs.ExpectedOfDiscovery()
	case programs.Volumes:
		expected = programs.ExpectedOfVolumes()
	case programs.Returns:
		expected = programs.ExpectedOfReturns()
	case programs.Settings:
		expected = programs.ExpectedOfSettings()
	case programs.Starts:
		expected = programs.ExpectedOfStarts()
		fmt.Fprintln(p.stdout, "goals reached:", programs.SetupScore(p.counts))
	}
	never := slices.DeleteFunc(expected, func(key string) bool { return p.counts[key] > 0 })
	if s.checking.allMet && len(never) > 0 {
		fmt.Fprintf(stderr, "tracegen: never happened in %d runs: %s\n", p.runs, strings.Join(never, "; "))
		return exitViolated, nil
	}
	return exitOK, nil
}

func (p *programRuns) enough() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.err != nil || len(p.failures) >= maxFailures && !p.keepGoing
}

func (p *programRuns) runJob(out string, job programs.Job) (err error) {
	if job.Dir, err = makeRunDir(out, job.Program, job.Seed); err != nil {
		return err
	}
	result, err := p.runner.Run(job)
	if err != nil {
		return err
	}
	twice := p.checking.twice > 0 && job.Seed%p.checking.twice == 0 && result.Failure == nil
	if twice {
		if result.Failure, err = p.compare(job); err != nil {
			return err
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs, p.simulated, p.cpu = p.runs+1, p.simulated+result.Simulated, p.cpu+result.CPU
	if twice {
		p.compared++
	}
	for name, n := range result.Counts {
		p.counts[name] += n
	}
	if p.script {
		printEvents(p.stdout, result)
	}
	if result.Failure != nil {
		err = p.report(job, result)
	}
	if p.noEvents || p.checking.on && result.Failure == nil {
		err = errors.Join(err, os.RemoveAll(job.Dir))
	}
	return err
}

// compare repeats a run, which must leave the same log.
func (p *programRuns) compare(job programs.Job) (*simcluster.Failure, error) {
	first, err := os.ReadFile(filepath.Join(job.Dir, programs.LogFile))
	if err != nil {
		return nil, err
	}
	_, second, err := p.runner.Repeat(job)
	first, _, _ = bytes.Cut(first, []byte(controllers.ReadsMetrics))
	second, _, _ = bytes.Cut(second, []byte(controllers.ReadsMetrics))
	if err != nil || bytes.Equal(first, second) {
		return nil, err
	}
	differs := &simcluster.Failure{Kind: "simulator", Message: "two runs with the same seed differ: see log-again.txt"}
	return differs, os.WriteFile(filepath.Join(job.Dir, "log-again.txt"), second, 0o644)
}

func (p *programRuns) printTotals() {
	for _, group := range []string{"circumstance", "action", "path", "goal", "checked", "excuse", "failed"} {
		var items []string
		for _, key := range slices.Sorted(maps.Keys(p.counts)) {
			if name, ok := strings.CutPrefix(key, group+": "); ok {
				items = append(items, fmt.Sprint(name, " ", p.counts[key]))
			}
		}
		fmt.Fprintf(p.stdout, "%-8s %s\n", group+":", cmp.Or(strings.Join(items, "; "), "none"))
	}
	fmt.Fprintf(p.stdout, "%d runs, %d failed, %d made twice; %.2f simulated hours, %.1f per CPU minute\n",
		p.runs, len(p.failures), p.compared, p.simulated.Hours(), p.simulated.Hours()/max(p.cpu.Minutes(), 1e-9))
}

// writeJSON writes the totals with the keys of [survey.writeJSON], which quorate campaign merges.
func (p *programRuns) writeJSON(w io.Writer) error {
	slices.SortFunc(p.failures, func(a, b failure) int { return cmp.Compare(a.Seed, b.Seed) })
	return json.NewEncoder(w).Encode(map[string]any{
		"runs": p.runs, "compared": p.compared, "events": p.counts[programs.ValidatedEvents], "sometimes": p.counts, "failures": p.failures,
	})
}
