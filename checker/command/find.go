package command

import (
	"fmt"

	"github.com/spf13/cobra"
)

func (p *Program) find() *cobra.Command {
	f, models := p.flags()
	cmd := &cobra.Command{
		Use:   "find -model NAME 'question'",
		Short: "Find a shortest behaviour that matches a query",
		Long: `Find a shortest way to a state that satisfies a predicate, which is written in
the language of expr-lang.org, or a shortest behaviour in which predicates hold one
after another. Exits with 1 if there is none.

` + p.about("find", `Names are those that the specification gives (Env). Of the step that led to a state a
predicate may ask for action and process, for the same names before it as was.NAME, and
whether a field changed: changed("FIELD").`) + `

Words about time, loosest first, and what they say of a behaviour:

  P then Q while R             P; at a later state Q; in all states between them R
  P until Q                    Q now or later, and P in all states before
  P before Q                   P now or later, and up to then not Q
  P since Q                    Q now or later, and from the next state to the end P
  or, and
  eventually P, always P       now or later; in this and all later states
  never P, next P, finally P   in none; in the next state; in the last one
  not

Parentheses group. The first state is asked, but that a predicate alone may hold
anywhere. Behaviours are finite: what could follow the last state is not asked.`,
		Example: p.example("find", "-model MODEL 'QUESTION'"),
		Args: func(_ *cobra.Command, args []string) error {
			switch len(args) {
			case 1:
				return nil
			case 0:
				return fmt.Errorf("which question? find -model NAME 'question'; %s help find has examples", p.Name)
			}
			return fmt.Errorf("one question at a time, in quotes: %q came besides %q", args[1:], args[0])
		},
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			e, spec, err := f.one(models)
			if err != nil {
				return err
			}
			r, err := spec.Find(args[0], f.options(cmd))
			if err != nil {
				return err
			}
			if err := f.write(e, r); err != nil {
				return err
			}
			return f.output.End(Verdict(r.Status.ExitCode()))
		},
	}
	f.register(cmd)
	models.register(cmd, "the model")
	return cmd
}
