package main

// This file has trace shrink, which writes the smallest part of a run that is still rejected. Recordings and plain
// traces are shrunk in different ways.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/judge"
)

func newTraceShrink() *cobra.Command {
	var opt traces.Options
	var out string
	var most, tries int
	var progress command.Progress
	cmd := &cobra.Command{
		Use:   "shrink -o DIR RUN...",
		Short: "Minimize a rejected run",
		Long: `Reduce a rejected run to the smallest run that is still rejected.

Of what nodes have recorded, the command keeps a short stretch of as few nodes as possible,
which is rejected at the same entry for the same reason. The result is a recording in JSON.

Of other traces, it first drops the events on which the rejected event does not depend. It
then removes whole nodes and single events, as long as the same event is rejected for the same
reason. The validator may insert up to -most hidden steps in place of the removed events,
and must reject the run whichever steps it inserts. If more than 1,000 events remain after the
first step, it shrinks them as a recording instead, or keeps them all if they cannot be one.

The result is written to DIR, and the command that validates it is printed. An interrupt
stops the search and writes the smallest run found so far.

Exit codes: 0 written, 1 the run is not rejected, 2 malformed input or a file that cannot
be read or written, 3 written after an interrupt.`,
		Example: "  quorate trace shrink -o out/less out/run",
		Args:    atLeastOne("trace shrink: name one run: its directories, archives or files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case out == "":
				return errors.New("trace shrink needs an output directory: -o DIR")
			case most < 1 || most > traces.MaxHidden:
				return fmt.Errorf("trace shrink: --most %d: want a number from 1 to %d", most, traces.MaxHidden)
			case tries < 1:
				return fmt.Errorf("trace shrink: --tries %d: must be at least 1", tries)
			}
			found, err := findRun(cmd, args)
			if err != nil {
				return err
			}
			defer found.Close()
			rec, watch := found.Runs[0], shrinking(cmd, &progress, tries)
			noteLeftOut(cmd, rec)
			var s *traces.Shrunk
			if isRecorded(rec) {
				stream, _ := traces.StreamOf(rec.Inputs)
				s, err = shrinkRecording(cmd.OutOrStdout(), stream, opt, out, tries, watch)
			} else {
				s, err = shrinkTraces(cmd.OutOrStdout(), rec, opt, out, most, tries, watch)
			}
			if errors.Is(err, traces.ErrNotRejected) {
				fmt.Fprintf(cmd.OutOrStdout(), "%s: %v\n", rec.Name, err)
				return command.Violated
			}
			if err != nil {
				return fmt.Errorf("trace shrink: %w", err)
			}
			check := "quorate trace check"
			if s.Hidden > 0 {
				check += fmt.Sprint(" -hidden ", s.Hidden)
			}
			if s.Hidden > 0 && s.HiddenAt != nil {
				check += " -hidden-at " + strings.Trim(strings.ReplaceAll(fmt.Sprint(s.HiddenAt), " ", ","), "[]")
			}
			fmt.Fprintln(cmd.OutOrStdout(), check, out)
			if s.Stopped {
				fmt.Fprintln(cmd.ErrOrStderr(), "quorate: interrupted: this is the smallest run that was found so far")
				return command.Limit
			}
			return nil
		},
	}
	progress.Register(cmd)
	f := cmd.Flags()
	f.StringVarP(&out, "output", "o", "", "the output directory, which must not already hold a run (required)")
	hiddenFlags(cmd, &opt)
	f.Lookup("hidden").Usage = "hidden steps allowed between a node's events in the original run (default 0)"
	f.Lookup("hidden-at").Usage = "the nodes that may take hidden steps (default all)"
	f.IntVar(&most, "most", 4, "maximum number of consecutive events to remove from a node")
	f.IntVar(&tries, "tries", 1000, "maximum number of candidate runs to validate")
	return cmd
}

// shrinkRecording writes the reduced recording, and prints its rejection.
func shrinkRecording(w io.Writer, stream traces.Stream, opt traces.Options, out string, tries int,
	watch func(tries, left int) bool) (*traces.Shrunk, error) {
	s, err := judge.Shrink(stream, out, opt, tries, watch)
	if err != nil {
		return nil, err
	}
	report, err := judge.Stream(context.Background(), traces.Stream{Paths: []string{out}}, opt)
	if err != nil {
		return nil, err
	}
	s.Hidden, s.HiddenAt = opt.Hidden, opt.HiddenAt
	fmt.Fprintf(w, "%d events; %d are left, after %d runs\n\n%v\n\n", s.Before, s.Left, s.Tries, report.Broken())
	return s, nil
}

// shrinkTraces writes the reduced traces, and prints their rejection.
func shrinkTraces(w io.Writer, rec traces.Recording, opt traces.Options, out string, most, tries int,
	watch func(tries, left int) bool) (*traces.Shrunk, error) {
	opt.Run = rec.Run
	s, err := traces.Shrink(rec.Inputs, opt, most, tries, watch)
	if err != nil {
		return nil, err
	}
	if s.Past > traces.MaxSearched {
		temp, err := os.MkdirTemp("", "quorate-shrink")
		if err != nil {
			return nil, err
		}
		defer os.RemoveAll(temp)
		if isRejected, err := s.AsRecording(temp, rec.Run); err != nil {
			return nil, err
		} else if isRejected {
			fmt.Fprintf(w, "%d events; the rejected event depends on %d, which are shrunk as a recording\n", s.Before, s.Past-1)
			return shrinkRecording(w, traces.Stream{Paths: []string{temp}}, traces.Options{}, out, tries, watch)
		}
	}
	if err := writeRecording(out, "shrunk", opt.Run, s.Events); err != nil {
		return nil, err
	}
	fmt.Fprintf(w, "%d events; the rejected event depends on %d; %d are left, after %d runs\n\n%s\n\n",
		s.Before, s.Past-1, s.Left, s.Tries, s.Rejection.Text())
	return s, nil
}

// shrinking returns options that report progress and stop on an interrupt.
func shrinking(cmd *cobra.Command, p *command.Progress, most int) func(tries, left int) bool {
	o := p.Options(cmd)
	every, began := max(o.ProgressEvery, time.Second), time.Now()
	last := began
	return func(tries, left int) bool {
		if now := time.Now(); o.Progress != nil && now.Sub(began) >= o.ProgressAfter && now.Sub(last) >= every {
			last = now
			fmt.Fprintf(o.Progress, "quorate: %d of at most %d runs were tried, %d events are left\n", tries, most, left)
		}
		return command.Context(cmd).Err() == nil
	}
}
