package command

// This file has the command diff.

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// observedByDefault lists the fields to compare if the sides have different initial states. It omits roles, which
// may differ without a visible effect.
var observedByDefault = []string{"epoch", "leader", "voted", "log", "highWatermark"}

func (p *Program) diff() *cobra.Command {
	f, models := p.flags()
	var opt ask.DiffOptions
	cmd := &cobra.Command{
		Use:   "diff [-model NAME] SIDE SIDE",
		Short: "Find the shortest behaviour that distinguishes two variants",
		Long: `Compare two variants of a specification, called sides. For each side, show the shortest
behaviour that is impossible on the other side. The two sides differ only in its last
step: the report names the guard that disables that step, or shows its different effect.

To write a side, join any of these with +:

  base                         the model of -model, unchanged
  election                     another model
  mutation=ID                  a mutation of the protocol: ` + p.Name + ` bugs
  drop=Action.Guard            without a guard
  on=A,B                       apply mutation and drop only to these processes
  NAME=VALUE                   a constant: ` + p.Name + ` models NAME

If both sides have the same initial state, whole states and steps are compared. A step
that a bound or budget prevents on only one side counts as a difference.

With -fields or -actions, or if the initial states differ, only the selected fields and
actions are compared. Both sides must then change them in the same sequences, and other
steps are ignored. This comparison is also exact, but may need much memory.
` + p.about("diff", "Name the fields with -fields.") + `

Exits with 0 if the behaviours are the same, 1 if they differ, 3 if a limit was
reached first.`,
		Example: p.example("diff", "-model MODEL base NAME=VALUE"),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("diff needs two sides to compare, but got %d; for example: base drop=%s", len(args), cmp.Or(p.Modules[0].Example, "Action.Guard"))
			}
			return nil
		},
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			var base *gate.Case
			if models.named() || len(models.set) > 0 {
				e, err := models.one()
				if err != nil {
					return err
				}
				base = e
			}
			var sides [2]checker.Runnable
			var names [2]string
			for i, arg := range args {
				e, v, err := p.parseSide(arg, base)
				if err != nil {
					return fmt.Errorf("%s: %w", arg, err)
				}
				if sides[i], err = p.build(e, v); err != nil {
					return fmt.Errorf("%s: %w", arg, err)
				}
				names[i] = strings.TrimSpace(e.Name + " " + v.String())
			}
			opt.Options, opt.A, opt.B = f.options(cmd), names[0], names[1]
			opt.Default = observedByDefault
			c, err := ask.Diff(sides[0], sides[1], opt)
			if err != nil {
				return err
			}
			if err := f.output.show(c, c.Behaviours(sides[0].Info().Processes, sides[1].Info().Processes), c.WriteText); err != nil {
				return err
			}
			return f.output.End(Verdict(c.ExitCode()))
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&opt.On, "fields", nil, "compare only these fields of states, as FIELD,FIELD or PROCESS.FIELD")
	flags.StringSliceVar(&opt.Actions, "actions", nil, "also compare these actions, and the process that takes them")
	flags.BoolVar(&opt.First, "first", false, "stop at the first difference, whichever side it is on")
	flags.BoolVar(&opt.Count, "count", false, "explore both sides to the end and count the states that they share")
	f.registerLimits(cmd)
	f.output.Register(cmd)
	f.output.hide.register(cmd)
	models.register(cmd, "the model")
	return cmd
}

// parseSide parses a model and its changes.
func (p *Program) parseSide(text string, base *gate.Case) (*gate.Case, module.Variant, error) {
	e := base
	var v module.Variant
	var constants []module.Setting
	for i, term := range strings.Split(text, "+") {
		term = strings.TrimSpace(term)
		at := strings.IndexAny(term, "=:")
		if at < 0 {
			if i > 0 {
				return nil, v, fmt.Errorf("%q: want NAME=VALUE, mutation=ID or drop=Action.Guard", term)
			}
			if term == "base" {
				continue
			}
			named, err := gate.Find(p.Modules, term)
			if err != nil {
				return nil, v, err
			}
			e = named
			continue
		}
		name, value := strings.TrimSpace(term[:at]), strings.TrimSpace(term[at+1:])
		var into *string
		switch name {
		case "mutation":
			into = &v.Mutation
		case "drop":
			into = &v.DropGuard
		case "on":
			into = &v.On
		default:
			constants = append(constants, module.Setting{Name: constantName(name), Value: value, Where: term})
			continue
		}
		if *into != "" || value == "" {
			return nil, v, fmt.Errorf("%q: want a single %s with a value, such as %s", term, name, map[string]string{
				"mutation": "mutation=" + append(bugNames(p.Modules), bugName{ID: "ID"})[0].ID, "drop": "drop=" + cmp.Or(p.Modules[0].Example, "Action.Guard"), "on": "on=A,B",
			}[name])
		}
		*into = value
	}
	if e == nil {
		return nil, v, errors.New("no model is named: start each side with a model name, or use -model")
	}
	if v.On != "" && v.Mutation == "" && v.DropGuard == "" {
		return nil, v, fmt.Errorf("on=%s selects the replicas for mutation= or drop=, and needs one of them", v.On)
	}
	if len(constants) > 0 {
		changed, err := e.With(constants)
		if err != nil {
			return nil, v, err
		}
		e = changed
	}
	return e, e.Under(v), nil
}
