package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

func newTraceDegrade() *cobra.Command {
	var out string
	var without []string
	var nodes []int32
	cmd := &cobra.Command{
		Use:   "degrade -o DIR [-without NAME,...] [-lose NODE,...] RUN",
		Short: "Copy a run with some of its recorded data removed",
		Long: `Copy a run without some of its recorded data, to test how much the validator can still
decide.

These fields can be removed from all events: ` + strings.Join(traces.Degradable(), ", ") + `.
The whole trace of a node can also be removed. The new run.json lists the missing data;
` + "`quorate trace check -hidden N`" + ` searches for the unrecorded steps.`,
		Example: "  quorate trace degrade -o out/less -without action,log,durable,hw -lose 3 out/run/seed-1",
		Args:    one("trace degrade: name one run, a directory with node-*.ndjson files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				return errors.New("trace degrade needs an output directory: -o DIR")
			}
			rec, err := oneRecording("degrade", args[0])
			if err != nil {
				return err
			}
			events, err := readEvents(rec.Inputs)
			if err != nil {
				return err
			}
			run, left, err := traces.Degrade(rec.Run, events, without, nodes)
			if err != nil {
				return fmt.Errorf("trace degrade: %w", err)
			}
			if err := writeRecording(out, "degraded", run, left); err != nil {
				return err
			}
			for _, id := range slices.Sorted(maps.Keys(events)) {
				fmt.Fprintf(cmd.OutOrStdout(), "node %d: %d of %d events\n", id, len(left[id]), len(events[id]))
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.StringVarP(&out, "output", "o", "", "the output directory, which must not already hold a run (required)")
	f.StringSliceVar(&without, "without", nil, "fields to remove from every event")
	f.Int32SliceVar(&nodes, "lose", nil, "nodes whose traces to remove")
	command.Complete(cmd, "without", command.Fixed(traces.Degradable()...))
	return cmd
}

// readEvents reads whole traces.
func readEvents(inputs []traces.Input) (map[int32][]event.Event, error) {
	events := map[int32][]event.Event{}
	for _, in := range inputs {
		list, err := in.ReadAll()
		if err != nil {
			return nil, err
		}
		for _, e := range list {
			events[e.Node.ID] = append(events[e.Node.ID], e)
		}
	}
	return events, nil
}
