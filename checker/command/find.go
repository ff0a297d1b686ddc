package command

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/report"
)

func (p *Program) find() *cobra.Command {
	f, models := p.flags()
	var moduleName string
	cmd := &cobra.Command{
		Use:   "find [-model NAME] 'question'",
		Short: "Find a shortest behaviour that matches a query",
		Long: `Find a shortest path to a state that satisfies a predicate, or a shortest behaviour in
which several predicates hold in order. Predicates use the language of expr-lang.org.
Exits with 1 if there is no match.

Without -model, it tries the small models that have what the question mentions, and then
long walks, of which it shortens one that matches. If there is no match, it says what it
has exhausted, and what it has only sampled.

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
				return fmt.Errorf("find needs a query: find 'query'; see %s help find for examples", p.Name)
			}
			return fmt.Errorf("unexpected arguments %q after %q: put the whole query in quotes", args[1:], args[0])
		},
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if modules, onlyWalks, err := p.modulesToAsk(cmd, models, moduleName); err != nil {
				return err
			} else if modules != nil {
				return f.ask(cmd, modules, args[0], onlyWalks)
			}
			e, spec, err := f.one(models)
			if err != nil {
				return err
			}
			r, err := spec.Find(args[0], f.options(cmd))
			if err != nil {
				return err
			}
			return f.writeAnswer(e, r)
		},
	}
	f.register(cmd)
	models.register(cmd, "the model (default: the small models that suit the question, and long walks)")
	cmd.Flags().StringVar(&moduleName, "module", "", "without -model, ask this module (default: the first that has the question's names)")
	return cmd
}

// writeAnswer writes the answer of one model. It begins with the model's bounds, since it says nothing beyond them.
func (f *runFlags) writeAnswer(c *gate.Case, r *checker.Result) error {
	out := f.output.cmd.OutOrStdout()
	if bounds := boundsOf(c); bounds != "" && !f.output.quiet() {
		fmt.Fprintln(out, wrapped("the bounds of "+c.Name+": "+bounds))
	}
	if err := f.write(c, r); err != nil {
		return err
	}
	if r.Status == report.Absent && !f.output.quiet() && !f.output.Details {
		fmt.Fprintln(out, "  that holds only within those bounds; -details lists the actions that the model never takes")
	}
	return f.output.End(Verdict(r.Status.ExitCode()))
}

func boundsOf(c *gate.Case) string {
	var values []string
	for _, v := range c.Values() {
		values = append(values, v.Name+" "+v.Value)
	}
	return cmp.Or(c.Constants, strings.Join(values, ", "))
}
