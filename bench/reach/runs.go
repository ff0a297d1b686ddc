package main

// This file divides the steps of make check-impl into runs that can fail by themselves.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/bench/reach/mutated"
	"github.com/quorate/quorate/internal/shared/overlay"
)

// run is something that can fail by itself: one seed of a simulation, the tests of a step of check-impl, or one other test.
type run struct {
	title   string
	command string // for the shell, with the directory of the mutated programs in $BUILD
	// cpu and affected are measured without an active mutation. A mutation that is not in affected cannot change the run.
	cpu      time.Duration
	affected map[int]bool
	// mayBeFlaky is set if the run may use real clocks. It must then fail twice.
	mayBeFlaky bool
}

var (
	seedRange = regexp.MustCompile(`-seeds (\d+)-(\d+)`)
	// A single seed meets few goals, and a failure need not be repeated.
	forOneSeed = strings.NewReplacer(
		simulator, `exec "$BUILD/tracegen" `, " -all-met", "", "-programs ", "-exact=false -programs ", "out/check", `"$BUILD/runs"`,
	)
	forTestProgram = strings.NewReplacer(" -vet=off", "", " -", " -test.")
)

// writeMutated writes the source with a sample of mutations to a directory, and returns the file for the flag -overlay.
func writeMutated(dir string, sample []mutation) (edits string, err error) {
	files := overlay.Files{}
	for _, m := range sample {
		if err := files.Load(".", m.file); err != nil {
			return "", err
		}
	}
	for file, source := range files {
		files[file] = instrument(file, source, sample)
	}
	return files.Write(".", dir)
}

// buildRuns builds the programs of some steps with an overlay, and divides the steps into runs.
func buildRuns(dir string, steps []step, edits string) (runs []*run, err error) {
	if err := goCommand("build", "-overlay", edits, "-o", filepath.Join(dir, "tracegen"), "./cmd/tracegen"); err != nil {
		return nil, err
	}
	for _, s := range steps {
		if s.runs(simulator) {
			runs = append(runs, seedsOf(s)...)
			continue
		}
		variables, args, _ := strings.Cut(s.command, goTest)
		last := strings.LastIndexByte(args, ' ')
		flags, pkg := forTestProgram.Replace(" "+args[:last]), args[last+1:]
		program := filepath.Base(pkg) + ".test"
		if err := goCommand("test", "-c", "-vet=off", "-overlay", edits, "-o", filepath.Join(dir, program), pkg); err != nil {
			return nil, err
		}
		runs = append(runs, &run{title: s.title, command: fmt.Sprintf(`cd %s && exec env %s"$BUILD/%s" -test.failfast%s`, pkg, variables, program, flags)})
	}
	return runs, nil
}

func seedsOf(s step) (runs []*run) {
	command := forOneSeed.Replace(s.command)
	seeds := seedRange.FindStringSubmatch(command)
	if seeds == nil {
		return []*run{{title: s.title, command: command}}
	}
	first, _ := strconv.Atoi(seeds[1]) // the pattern has only digits
	last, _ := strconv.Atoi(seeds[2])
	for seed := first; seed <= last; seed++ {
		runs = append(runs, &run{title: fmt.Sprint(s.title, ", seed ", seed), command: strings.Replace(command, seeds[0], fmt.Sprint("-seeds ", seed), 1)})
	}
	return runs
}

// outcome is the result of a run.
type outcome struct {
	// failure is a line of the output, or "" if the run has passed.
	failure string
	cpu     time.Duration
	output  []byte
}

var failureLine = regexp.MustCompile(`(?m)^\s*(tracegen: |panic: |fatal error: |--- FAIL).{0,160}`)

// perform runs r with a variable, and a limit on its CPU time. A deadlock uses none, so ten times as much real time ends it too.
func (r *run) perform(dir, variable string, limit time.Duration) (outcome, error) {
	const maxKiB = 8 << 20 // of address space, since a mutation may allocate without end
	if err := os.RemoveAll(filepath.Join(dir, "runs")); err != nil {
		return outcome{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*limit)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", fmt.Sprintf("ulimit -t %.0f && ulimit -v %d && %s", limit.Seconds(), maxKiB, r.command))
	shell.Env = append(os.Environ(), "BUILD="+dir, variable)
	output, err := shell.CombinedOutput()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		return outcome{}, err
	}
	o := outcome{cpu: shell.ProcessState.UserTime() + shell.ProcessState.SystemTime(), output: output}
	if err != nil {
		o.failure = fmt.Sprintf("%v: %s", err, strings.TrimSpace(string(failureLine.Find(output))))
	}
	return o, nil
}

var errFailsUnmutated = errors.New("fails without a mutation")

// measure performs r without an active mutation.
func (r *run) measure(dir string) error {
	log := filepath.Join(dir, "affected")
	if err := os.WriteFile(log, nil, 0o666); err != nil {
		return err
	}
	o, err := r.perform(dir, mutated.LogVariable+"="+log, time.Hour)
	if err != nil {
		return err
	}
	if o.failure != "" {
		return fmt.Errorf("%s %w: %s", r.title, errFailsUnmutated, o.failure)
	}
	numbers, err := os.ReadFile(log)
	r.cpu, r.affected = o.cpu, map[int]bool{}
	for field := range strings.FieldsSeq(string(numbers)) {
		number, _ := strconv.Atoi(field) // package mutated has written it
		r.affected[number] = true
	}
	return err
}

// try performs r with some mutations. A process that takes five times as long as without them, and 5 s more, counts as hung.
func (r *run) try(dir string, numbers []int) (outcome, error) {
	limit := 5*r.cpu + 5*time.Second
	first, err := r.perform(dir, activating(numbers), limit)
	if err != nil || first.failure == "" || !r.mayBeFlaky || len(numbers) > 1 {
		return first, err
	}
	second, err := r.perform(dir, activating(numbers), limit)
	second.cpu += first.cpu
	return second, err
}
