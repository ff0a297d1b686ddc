package main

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
	"all-met", "check", "damage", "exact", "for", "json", "keep-going", "no-events", "out", "parallel", "programs", "quiet", "script",
	"seeds", "shrink", "sim", "skip", "ticks", "twice", "voters",
}

// defaultFaultTime is the default of -ticks with -programs.
const defaultFaultTime = time.Minute

// programRuns implements -programs.
type programRuns struct {
	*simulation
	names          []string
	runner         programs.Runner
	stdout, stderr io.Writer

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
	for _, name := range p.names {
		if !slices.Contains(programs.Names, name) {
			return nil, fmt.Errorf("-programs %q: want all, or some of %s", name, strings.Join(programs.Names, ","))
		}
	}
	s.flags.Visit(func(f *pflag.Flag) {
		if !slices.Contains(programFlags, f.Name) {
			err = fmt.Errorf("-%s: not with -programs", f.Name)
		}
	})
	switch {
	case err != nil:
	case s.exact:
		p.runner, err = programs.BuildExact(filepath.Join(out, "exact"))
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
			Program: p.names[seed%uint64(len(p.names))], Seed: seed, Voters: base.Voters, Skip: base.Skip, Damage: s.damage,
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
	never := slices.DeleteFunc(programs.Expected(p.names), func(key string) bool { return p.counts[key] > 0 })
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

// report prints a failure with the command that repeats it, and reduces the first one.
func (p *programRuns) report(job programs.Job, result programs.Result) error {
	p.counts["failed: "+result.Failure.Kind]++
	p.failures = append(p.failures, failure{Seed: job.Seed, Error: result.Failure.Error(), Repeat: p.commandOf(job)})
	fmt.Fprintf(p.stderr, "tracegen: %s, seed %d: %v\nfiles: %s\nagain: %s\n", job.Program, job.Seed, result.Failure, job.Dir, p.commandOf(job))
	if len(p.failures) > 1 || p.checking.shrink == 0 || len(result.Events) == 0 {
		return nil
	}
	job, smaller, err := p.runner.Shrink(job, result, p.checking.shrink)
	fmt.Fprintf(p.stderr, "smaller: %d events instead of %d\nagain: %s\n", len(smaller.Events), len(result.Events), p.commandOf(job))
	printEvents(p.stderr, smaller)
	if !p.exact {
		fmt.Fprintln(p.stderr, "Without -exact, a seed repeats its faults but not the order of goroutines, so a failure may need several tries.")
	}
	return err
}

func printEvents(w io.Writer, result programs.Result) {
	for _, e := range result.Events {
		fmt.Fprintln(w, " ", e)
	}
}

func (p *programRuns) commandOf(job programs.Job) string {
	line := fmt.Sprintf("tracegen sim -programs %s -seeds %d", job.Program, job.Seed)
	for _, name := range []string{"damage", "exact", "ticks", "voters"} {
		if p.flags.Changed(name) {
			line += fmt.Sprintf(" -%s=%v", name, p.flags.Lookup(name).Value)
		}
	}
	if len(job.Skip) > 0 {
		line += fmt.Sprint(" -skip=", job.Skip)
	}
	return line + " -out DIR"
}

func (p *programRuns) printTotals() {
	for _, group := range []string{"action", "checked", "excuse", "failed"} {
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
