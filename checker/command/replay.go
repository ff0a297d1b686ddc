package command

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/report"
)

func (p *Program) replay() *cobra.Command {
	f, models := p.flags()
	var variables []string
	var limit int
	cmd := &cobra.Command{
		Use:   "replay FILE.itf.json -model NAME",
		Short: "Validate a trace from Apalache, Quint or TLC against a model",
		Long: `Say whether a trace in the Informal Trace Format (ITF) of Apalache and Quint, or in the
JSON of TLC (-dumpTrace json), is a behaviour of a model, and if not, which state cannot
be, and what the model has instead.

Variables are those that -format itf writes: a record for each process, network as a
map from messages to copies, ghost and budget. What a trace does not say of a state may
be anything; of network it says all. Each state must follow from the one before it in
one step; a trace with a loop must go back to the same state, not to a similar one.

Exits with 0 if it is one, even if it violates a property, which is said; with 1 if it
is none.`,
		Example: p.example("replay", "FILE.itf.json -model MODEL"),
		Args:    cobra.ExactArgs(1),
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if limit < 1 {
				return fmt.Errorf("-max-states %d: want a number from 1", limit)
			}
			_, model, err := f.one(models)
			if err != nil {
				return err
			}
			text, err := readText(args[0], maxITF)
			if err != nil {
				return err
			}
			trace, err := report.ReadITF(bytes.NewReader(text), variables...)
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			ctx := Context(cmd)
			r, err := model.Replay(ctx, trace, limit)
			if errors.Is(err, ask.ErrTooManyStates) || ctx.Err() != nil && err != nil {
				fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", p.Name, err)
				return Limit
			}
			if err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			return f.writeReplayed(r)
		},
	}
	f.output.Register(cmd)
	Profiled(cmd)
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	cmd.Flags().StringSliceVar(&variables, "vars", nil, "the variables to compare (default: all that the trace has)")
	cmd.Flags().IntVar(&limit, "max-states", 100_000, "give up, with exit code 3, if more states of the model fit one of the trace")
	return cmd
}

func (f *runFlags) writeReplayed(r *ask.Replayed) error {
	var drawn []report.Behaviour
	if len(r.Trace) > 0 {
		drawn = append(drawn, r.Behaviour())
	}
	if err := f.output.show(r, drawn, r.WriteText); err != nil {
		return err
	}
	if r.Accepted {
		return f.output.End(Holds)
	}
	return f.output.End(Violated)
}
