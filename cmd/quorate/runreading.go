package main

import (
	"fmt"
	"iter"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/judge"
)

// runReading is what the user has said about files with one header or cluster id, which may be of one run or of repeated tests.
type runReading struct{ together, each bool }

func (r *runReading) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&r.together, "together", false, "files with one header or cluster id are one run, even if they look like repeated tests")
	cmd.Flags().BoolVar(&r.each, "each", false, "check each argument by itself")
}

// searches yields the arguments that are searched for runs together.
func (r runReading) searches(args []string) iter.Seq[[]string] {
	if r.each {
		return slices.Chunk(args, 1)
	}
	return slices.Chunk(args, len(args))
}

// question asks for the reading, given a sign of several runs. It returns "" if there is no such sign, or the user has answered.
func (r runReading) question(doubt string) string {
	if doubt == "" || r.together {
		return ""
	}
	return doubt + ": pass -together if they are one run, or -each with an argument for each run"
}

// settled returns a check that rejects no run whose files may be of several.
func (r runReading) settled(check judging) judging {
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
