package command

// This file has the command graph.

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/ask"
)

func (p *Program) graph() *cobra.Command {
	f, models := p.flags()
	var format string
	var limit int
	cmd := &cobra.Command{
		Use:   "graph -model NAME -format dot|json",
		Short: "Export the state graph of a small model",
		Long: `Write the reachable states of a small model as a graph. Nodes are states, and edges are
steps. Each node is labelled with the changes of the last step on a shortest path to it.
Models with more than -max-states states are refused, with exit code 3.`,
		Example: p.example("graph", "-model MODEL"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "dot" && format != "json" {
				return fmt.Errorf("unknown format %q; known: dot, json", format)
			}
			if limit < 1 {
				return fmt.Errorf("-max-states %d: must be at least 1", limit)
			}
			_, spec, err := f.one(models)
			if err != nil {
				return err
			}
			g, err := spec.Graph(limit)
			if errors.Is(err, ask.ErrTooManyStates) {
				fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", p.Name, err)
				return Limit
			}
			if err != nil {
				return err
			}
			if format == "json" {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(g)
			}
			text, err := g.DOT()
			if err != nil {
				return err
			}
			_, err = cmd.OutOrStdout().Write(append(text, '\n'))
			return err
		},
	}
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	cmd.Flags().StringVar(&format, "format", "dot", "output format: dot or json")
	cmd.Flags().IntVar(&limit, "max-states", 10_000, "reject models with more than this many states")
	Complete(cmd, "format", Fixed("dot", "json"))
	return cmd
}
