package main

// This file reports a failed simulation of a program, and reduces it.

import (
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/simulation/programs"
)

// retrySchedules is the number of schedules with which the exact build tries to repeat the failure of an ordinary run.
const retrySchedules = 8

// report prints a failure with the command that repeats it, and reduces the first one.
func (p *programRuns) report(job programs.Job, result programs.Result) error {
	p.counts["failed: "+result.Failure.Kind]++
	fmt.Fprintf(p.stderr, "tracegen: %s, seed %d: %v\nfiles: %s\n", job.Program, job.Seed, result.Failure, job.Dir)
	failed := failure{Seed: job.Seed, Error: result.Failure.Error()}
	repeats, doubt := true, ""
	if !p.exact {
		job, result, doubt = p.retry(job, result)
		repeats = doubt == ""
	}
	failed.Repeat = p.commandOf(job, repeats)
	p.failures = append(p.failures, failed)
	if !repeats {
		fmt.Fprintf(p.stderr, "again: %s  # repeats the faults, but perhaps not the failure: %s\n", failed.Repeat, doubt)
		return nil
	}
	fmt.Fprintf(p.stderr, "again: %s  # repeats the failure\n", failed.Repeat)
	if len(p.failures) > 1 || p.checking.shrink == 0 || len(result.Events) == 0 {
		return nil
	}
	return p.reduce(job, result)
}

// retry looks for a run of the exact build that fails like an ordinary one. Without one, it returns its arguments and the
// reason.
func (p *programRuns) retry(job programs.Job, result programs.Result) (_ programs.Job, _ programs.Result, doubt string) {
	if p.flags.Changed("exact") || job.Program == programs.Starts { // its trials depend little on the schedule
		return job, result, "it was not tried in the exact build"
	}
	fmt.Fprintln(p.stderr, "trying it in the exact build, which takes minutes to compile the first time (-exact=false skips that)")
	runner, err := p.exactRunner()
	for again := job; err == nil && again.Schedule < job.Schedule+retrySchedules; again.Schedule++ {
		var outcome programs.Result
		if outcome, _, err = runner.Repeat(again); outcome.Failure != nil && outcome.Failure.Kind == result.Failure.Kind {
			return again, outcome, ""
		}
	}
	if err != nil {
		return job, result, fmt.Sprintf("%.300q", err)
	}
	return job, result, fmt.Sprintf("%d schedules of the exact build do not fail like that", retrySchedules)
}

// reduce prints a run with fewer events that fails in the same way, in the exact build.
func (p *programRuns) reduce(job programs.Job, result programs.Result) error {
	runner, err := p.exactRunner()
	if err != nil {
		return err
	}
	job, smaller, err := runner.Shrink(job, result, p.checking.shrink)
	if len(smaller.Events) < len(result.Events) {
		fmt.Fprintf(p.stderr, "smaller: %d events instead of %d\n", len(smaller.Events), len(result.Events))
		fmt.Fprintf(p.stderr, "again: %s  # repeats the failure\n", p.commandOf(job, true))
	} else {
		fmt.Fprintln(p.stderr, "no run with fewer events was found to fail:")
	}
	printEvents(p.stderr, smaller)
	return err
}

func printEvents(w io.Writer, result programs.Result) {
	for _, e := range result.Events {
		fmt.Fprintln(w, " ", e)
	}
}
