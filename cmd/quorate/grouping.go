package main

// This file handles files that have one header or cluster id. They may be the parts of one run, or repeated tests
// with a fixed id. Checking repeated tests as one run would show violations that never happened, so in doubt trace
// check and history check give no verdict, and ask.

import (
	"fmt"
	"iter"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/judge"
)

// runGrouping holds the flags by which the user says how files are grouped into runs.
type runGrouping struct {
	together bool // files with one header or cluster id are one run
	each     bool // each argument is checked by itself
}

func (r *runGrouping) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&r.together, "together", false, "files with one header or cluster id are one run, even if they look like repeated tests")
	cmd.Flags().BoolVar(&r.each, "each", false, "check each argument by itself")
}

// groups yields the sets of arguments whose files may form one run.
func (r runGrouping) groups(args []string) iter.Seq[[]string] {
	if r.each {
		return slices.Chunk(args, 1)
	}
	return slices.Chunk(args, len(args))
}

// question returns a request to pass one of the flags, given a sign that the files are of several runs. It returns ""
// if there is no such sign, or the user has passed -together.
func (r runGrouping) question(doubt string) string {
	if doubt == "" || r.together {
		return ""
	}
	return doubt + ": pass -together if they are one run, or -each with an argument for each run"
}

// withDoubt wraps a check, so that it gives no verdict instead of a rejection if the files may be of several runs.
func (r runGrouping) withDoubt(check runCheck) runCheck {
	return func(rec *traces.Recording, opt traces.Options) (*judge.Report, error) {
		report, err := check(rec, opt)
		question := r.question(rec.Doubt)
		if err == nil {
			report.Doubt = question
		} else if question != "" {
			err = fmt.Errorf("%w\n%s", err, question)
		}
		return report, err
	}
}
