package main

// This file has trace strength, which reports what a run covers, and which known bugs it would reveal.

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/traces"
)

func newTraceStrength() *cobra.Command {
	var opt traces.Options
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "strength DIR|FILE...",
		Short: "Report a run's coverage and which known bugs it would reveal",
		Long: `Report which parts of the specification a run covers, and which known bugs it would reveal.

For each run, print the actions taken and the guard outcomes seen. For each known bug, print
whether the specification with that bug would still accept the run. A correct run cannot
reveal a bug that only allows more behaviours. It reveals a bug that disables or changes a
step, if it takes that step and records enough of it. Use quorate trace degrade to measure
the effect of omitting a field.

Exit codes: 0 all accepted, 1 one rejected, 2 malformed input, 3 no verdict, as for
quorate trace check.`,
		Example: "  quorate trace strength traces/recorded/seed-3",
		Args:    atLeastOne("trace strength: no runs given: name directories with node-*.ndjson files, or the files themselves"),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := findRuns(cmd, args)
			if err != nil {
				return err
			}
			defer found.Close()
			list := found.Runs
			worst := command.Holds
			for i := range list {
				opt.Run = list[i].Run
				noteLeftOut(cmd, list[i])
				s, err := measureStrength(&list[i], opt)
				if err != nil {
					return err
				}
				worst = worst.Worse(traceExitCodes[s.Verdict])
				if asJSON {
					err = json.NewEncoder(cmd.OutOrStdout()).Encode(struct {
						Name string `json:"name"`
						*traces.Strength
					}{list[i].Name, s})
				} else {
					_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s: %s", list[i].Name, s.Text())
				}
				if err != nil {
					return err
				}
			}
			return worst.Err()
		},
	}
	hiddenFlags(cmd, &opt)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print a line of JSON for each run")
	return cmd
}

// measureStrength is traces.Measure with the verdict on the whole run, and not only on its replicas.
func measureStrength(rec *traces.Recording, opt traces.Options) (*traces.Strength, error) {
	r, err := judgeRecording(rec, opt)
	if err != nil {
		return nil, err
	}
	r.Doubt = rec.Doubt
	r.Lacking = "" // it measures what the files have, as after trace degrade --lose
	if s := &r.Traces.Stats; r.Verdict() != traces.Accepted {
		return &traces.Strength{Verdict: r.Verdict(), Events: s.Events, NotTaken: s.NotTaken}, nil
	}
	return traces.Measure(rec.Inputs, opt)
}
