package command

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
		Use:   "why -model NAME ACTION [-at 'question' | -step K]",
		Short: "Explain why an action is disabled",
		Long: `Say what keeps replicas from an action: in how many states each guard, bound or
budget refuses it, in how many it alone does so, and the nearest of these states. A
guard that refuses is taken as granted to see whether another one would refuse too.

With -at the nearest state that answers a question (as of ` + p.Name + ` find) is shown, and
what refuses the action there, for each replica and message. With -step K it is state K
of the counterexample that ` + p.Name + ` check finds, so a mutation or a dropped guard goes
with it.

` + p.about("why", "Only a specification whose steps say why they are refused can answer.") + `

Exits with 0 if the action is enabled in a state that was asked about, 1 if it is not.`,
		Example: p.example("why", "-model MODEL ACTION"),
		Args:    cobra.ExactArgs(1),
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("step") && (step < 0 || at != "") {
				return fmt.Errorf("-step wants the number of a state, from 0, and no -at")
			}
			if step >= 0 && f.workers == 0 {
				f.workers = 1 // the counterexample that check shows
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
	cmd.Flags().IntVar(&step, "step", -1, "look only at this state of the counterexample, counted from 0")
	cmd.Flags().StringVar(&at, "at", "", "look only at the nearest state that answers this question")
	f.registerLimits(cmd)
	f.output.Register(cmd)
	f.output.registerDetails(cmd)
	f.registerVariant(cmd)
	models.register(cmd, "the model")
	return cmd
}

// showWhy shows an answer; its behaviours are kept for finish.
func showWhy(f *runFlags, e *gate.Case, spec checker.Runnable, w *ask.WhyResult) error {
	drawn := w.Behaviours(titleOf(e.Name, e.Under(f.variant())), spec.Info().Legend, spec.Info().Processes)
	return f.output.show(w, drawn, func(out io.Writer) error { return f.output.tell(out, w.WriteText, w.WriteBrief, w.Trace != nil) })
}
