package command

// This file has the command why.

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/gate"
)

func (p *Program) why() *cobra.Command {
	f, models := p.flags()
	var at string
	step := -1
	cmd := &cobra.Command{
		Use:   "why -model NAME ACTION [-at 'query' | -step K]",
		Short: "Explain why an action is disabled",
		Long: `Explain why an action is disabled. For each guard, bound or budget, show the number of
states in which it disables the action, the number in which it is the only cause, and the
nearest such state. All failing guards of a step are reported, not only the first.

With -at, show the nearest state that matches a query (see ` + p.Name + ` find), and the
conditions that disable the action there for each process and message. With -step K, use
state K of the counterexample that ` + p.Name + ` check finds with the same mutation or
dropped guard.

` + p.about("why", "The specification must have named guards.") + `

Exits with 0 if the action is enabled in an examined state, and 1 if it is not.`,
		Example: p.example("why", "-model MODEL ACTION"),
		Args:    cobra.ExactArgs(1),
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("step") && (step < 0 || at != "") {
				return fmt.Errorf("-step needs a non-negative state number, and cannot be used with -at")
			}
			if step >= 0 && f.workers == 0 {
				f.workers = 1 // use the same counterexample as the check command
			}
			e, spec, err := f.one(models)
			if err != nil {
				return err
			}
			var w *ask.WhyResult
			if step >= 0 {
				w, err = spec.WhyStep(args[0], step, f.options(cmd))
			} else {
				w, err = spec.Why(args[0], at, f.options(cmd))
			}
			if err != nil {
				return err
			}
			if err := showWhy(f, e, spec, w); err != nil {
				return err
			}
			return f.output.End(Verdict(w.Status.ExitCode()))
		},
	}
	cmd.ValidArgsFunction = p.of(actionsOf)
	cmd.Flags().IntVar(&step, "step", -1, "examine only this state of the counterexample, counted from 0")
	cmd.Flags().StringVar(&at, "at", "", "examine only the nearest state that matches this query")
	f.registerLimits(cmd)
	f.output.Register(cmd)
	f.output.registerDetails(cmd)
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	return cmd
}

// showWhy prints the result of the why command, and keeps its behaviours for Finish.
func showWhy(f *runFlags, e *gate.Case, spec checker.Runnable, w *ask.WhyResult) error {
	drawn := w.Behaviours(titleOf(e.Name, e.Under(f.variant())), spec.Info().Legend, spec.Info().Processes)
	return f.output.show(w, drawn, func(out io.Writer) error { return f.output.writeText(out, w.WriteText, w.WriteBrief, w.Trace != nil) })
}
