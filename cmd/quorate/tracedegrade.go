package main

// This file has trace degrade, which copies a run without some fields or nodes.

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
		Use:   "degrade -o DIR [-without NAME,...] [-lose NODE,...] RUN...",
		Short: "Copy a run with some of its recorded data removed",
		Long: `Copy a run without some of its recorded data, to test how much the validator can still
decide.

These fields can be removed from all events: ` + strings.Join(traces.Degradable(), ", ") + `.
The whole trace of a node can also be removed. The new run.json lists the missing data;
` + "`quorate trace check -hidden N`" + ` searches for the unrecorded steps.

What nodes have recorded stays a recording, which is checked without a search. It needs action,
log, and either durable or flushed. To remove those, it is converted to traces, which fails
if it has a broker, a kill, a new disk or several files of a node.`,
		Example: "  quorate trace degrade -o out/less -without action,log,durable,hw -lose 3 out/run/seed-1",
		Args:    atLeastOne("trace degrade: name one run: its directories, archives or files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				return errors.New("trace degrade needs an output directory: -o DIR")
			}
			found, err := findRun(cmd, args)
			if err != nil {
				return err
			}
			defer found.Close()
			rec := found.Runs[0]
			if s, ok := traces.StreamOf(rec.Inputs); ok {
				err := degradeRecording(cmd, s, rec.Nodes, out, without, nodes)
				if !errors.Is(err, traces.ErrNeedsSearch) {
					return err
				}
				var unfit error
				rec.Run, unfit = s.AsTraces(rec.Inputs)
				if unfit != nil {
					fields := strings.Join(without, ",")
					return fmt.Errorf("trace degrade: --without %s does not apply: %w; %w", fields, err, unfit)
				}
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

// degradeRecording writes a copy of a recording of some nodes, without some fields and without the nodes in lose.
func degradeRecording(cmd *cobra.Command, s traces.Stream, nodes []int32, out string, without []string, lose []int32) error {
	for _, id := range lose {
		if !slices.Contains(nodes, id) {
			return fmt.Errorf("trace degrade: node %d is not in the run (recorded nodes %v)", id, nodes)
		}
	}
	if !slices.ContainsFunc(nodes, func(id int32) bool { return !slices.Contains(lose, id) }) {
		return errors.New("trace degrade: --lose leaves no node")
	}
	events, omitted, err := s.Degrade(out, without, lose)
	if err != nil {
		return fmt.Errorf("trace degrade: %w", err)
	}
	for _, id := range nodes {
		left := events[id]
		if slices.Contains(lose, id) {
			left = 0
		}
		fmt.Fprintf(cmd.OutOrStdout(), "node %d: %d of %d events\n", id, left, events[id])
	}
	return noteUnread(cmd, omitted)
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
