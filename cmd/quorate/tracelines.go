package main

// This file has trace lines, which prints a trace or a recording as lines of JSON.

import (
	"bufio"
	"cmp"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

func newTraceLines() *cobra.Command {
	return &cobra.Command{
		Use:   "lines FILE|RUN...",
		Short: "Print a binary or JSON trace as JSON lines",
		Long: `Print the events of a file as lines of JSON.

A file whose name ends in .events is in a binary format, which holds the same data as JSON
lines but takes less space and CPU time. A file of JSON lines is printed in its normalized
form. Given the directories, archives or files of a run, the command prints one node after
the other, each from its oldest entry.

Exit codes: 0 all printed, 2 malformed input, 3 a file of the run was left out.`,
		Example: `  quorate trace lines out/run/node-1.events.zst | jq 'select(.action == "BecomeLeader")'`,
		Args:    atLeastOne("trace lines: name a trace file, or one run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			out := bufio.NewWriterSize(cmd.OutOrStdout(), 1<<16)
			err := printLines(cmd, out, args)
			return cmp.Or(out.Flush(), err)
		},
	}
}

func printLines(cmd *cobra.Command, out io.Writer, args []string) error {
	info, err := os.Stat(args[0])
	if len(args) == 1 && err == nil && !info.IsDir() && (!info.Mode().IsRegular() || !bundle.IsArchive(args[0])) {
		return printFile(out, args[0])
	}
	found, err := findRun(cmd, args)
	if err != nil {
		return err
	}
	defer found.Close()
	inputs := found.Runs[0].Inputs
	s, ok := traces.StreamOf(inputs)
	if !ok {
		for _, in := range inputs {
			err = cmp.Or(err, printFile(out, in.Name))
		}
		return err
	}
	var line []byte
	omitted, err := s.Each(func(it *traces.Item) bool {
		line = event.AppendEntry(line[:0], &it.Entry)
		_, err := out.Write(line) // Flush returns the error again
		return err == nil
	})
	return cmp.Or(err, noteUnread(cmd, omitted))
}

// printFile prints the entries as the file has them, so that the numbers of the lines are those in reports.
func printFile(out io.Writer, path string) error {
	r, err := event.Open(path)
	if err != nil {
		return err
	}
	defer r.Close()
	var line []byte
	var e event.Entry
	for err := r.ReadEntry(&e); err != io.EOF; err = r.ReadEntry(&e) {
		if err != nil {
			return err
		}
		line = event.AppendEntry(line[:0], &e)
		if _, err := out.Write(line); err != nil {
			return err
		}
	}
	return nil
}
