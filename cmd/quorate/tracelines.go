package main

import (
	"bufio"
	"errors"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/traces/event"
)

func newTraceLines() *cobra.Command {
	return &cobra.Command{
		Use:   "lines FILE",
		Short: "Print a binary or JSON trace as JSON lines",
		Long: `Print the events of a file as lines of JSON.

A file whose name ends in .events is in a binary format, which holds the same data as JSON
lines but takes less space and CPU time. A file of JSON lines is printed in its normalized
form.

Exit codes: 0 all printed, 2 malformed input.`,
		Example: `  quorate trace lines out/run/node-1.events.zst | jq 'select(.action == "BecomeLeader")'`,
		Args:    one("trace lines: name exactly one trace file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, err := event.Open(args[0])
			if err != nil {
				return err
			}
			defer r.Close()
			out := bufio.NewWriterSize(cmd.OutOrStdout(), 1<<16)
			var line []byte
			var e event.Entry
			for err := r.ReadEntry(&e); err != io.EOF; err = r.ReadEntry(&e) {
				if err != nil {
					return errors.Join(err, out.Flush())
				}
				line = event.AppendEntry(line[:0], &e)
				if _, err := out.Write(line); err != nil {
					return err
				}
			}
			return out.Flush()
		},
	}
}
