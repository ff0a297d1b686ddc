package main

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
		Long: `Say what runs exercise of the specification, and which bugs they would show.

Of each run: the actions that were taken, the branches of guards that were seen, and for each
known bug whether the run would still be accepted if the specification had it. A bug that
only allows more is not told apart by a run in which nothing went wrong; one that refuses, or
does something else, is, if the run comes by it and enough of it was recorded. quorate trace
degrade takes away from a run what a recorder might not have said: so it shows what a field
is worth.

Exit codes: 0 all accepted, 1 one rejected, 2 malformed input, 3 a search budget was used up
before an answer.`,
		Example: "  quorate trace strength traces/recorded/seed-3",
		Args:    some("trace strength: of which runs? Give directories that hold files node-*.ndjson, or such files themselves"),
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := recordings(args)
			if err != nil {
				return err
			}
			worst := command.Holds
			for i := range list {
				opt.Run = list[i].Run
				s, err := traces.Measure(list[i].Inputs, opt)
				if err != nil {
					return err
				}
				worst = worst.Worse(traceExits[s.Verdict])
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
