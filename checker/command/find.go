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
		Long: `Find a shortest path to a state that satisfies a predicate, or a shortest behaviour in
which several predicates hold in order. Predicates use the language of expr-lang.org.
Exits with 1 if there is no match.

` + p.about("find", `The specification defines the names (Env). A predicate can also use the last step: its
action and process, a value before it (was.NAME), and changed("FIELD").`) + `

Operators, from lowest to highest precedence. "Now" is the state in which an operator is
evaluated:

  P then Q while R             P holds, Q holds later, and R holds in between
  P until Q                    Q holds now or later, and P holds until then
  P before Q                   P holds now or later, and Q does not hold up to then
  P since Q                    Q holds now or later, and P holds in all states after it
  or, and
  eventually P, always P       P holds in some state from now on; in all of them
  never P, next P, finally P   P holds in none of them; in the next one; in the last one
  not

Use parentheses to group. A query with a temporal operator is evaluated at the first
state; a query without one matches any state. A behaviour ends at its last state, so
"always" and "never" say nothing about what could follow.`,
		Example: p.example("find", "-model MODEL 'QUESTION'"),
		Args: func(_ *cobra.Command, args []string) error {
			switch len(args) {
			case 1:
				return nil
			case 0:
				return fmt.Errorf("find needs a query: find -model NAME 'query'; see %s help find for examples", p.Name)
			}
			return fmt.Errorf("unexpected arguments %q after %q: put the whole query in quotes", args[1:], args[0])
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
