package command

// This file has the command live.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/liveness"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

func (p *Program) live() *cobra.Command {
	f := &runFlags{program: p}
	var models, properties, set []string
	cmd := &cobra.Command{
		Use:   "live [-model NAME]... [-mutate ID]",
		Short: "Check liveness properties",
		Long: `Check the liveness properties of models` + p.about("live", ".") + `

A counterexample is a lasso: a path to some state, then a fair cycle that repeats for
ever. Each model states its assumptions. If a bound blocks a step there is no verdict
(exit code 3) unless -within-bounds is given, or package model shows that the step is
not fair. A property that no behaviour tests is
vacuous (exit code 1). Unless its module lists special models for liveness, or -property
or -mutate is given, a model also fails for whatever else makes check -model fail.

Without -model, check all live models against their pinned counts, and every liveness
bug. With -mutate, check the models that catch that bug.

Live models:
` + wrapped(strings.Join(p.liveNames(), ", ")) + `

Bugs that they catch:
` + wrapped(strings.Join(p.liveBugNames(), ", ")),
		Example: p.example("live", ""),
		Args:    cobra.NoArgs,
		PreRunE: f.check,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if len(p.lives()) == 0 {
				return errors.New("there is no liveness property to check: give the specification the methods Liveness() *contract.Liveness and Atoms, or list live models in module.Listing")
			}
			if len(models) == 0 && f.mutate == "" && len(p.lives()) == 1 && len(p.liveBugNames()) == 0 {
				models = p.liveNames()
			}
			settings, err := parseSettings(set)
			if err != nil {
				return err
			}
			if len(models) == 0 && f.mutate == "" {
				if settings != nil {
					return errors.New("-set requires -model or -mutate")
				}
				return p.liveAll(cmd, f, properties)
			}
			return p.liveSome(cmd, f, models, properties, settings)
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&f.workers, "workers", 0, "number of models to explore in parallel (default: one for each core)")
	flags.BoolVar(&f.json, "json", false, "write JSON, one line for each model (same as -format json)")
	f.output.Register(cmd)
	f.output.registerDetails(cmd)
	Profiled(cmd)
	f.registerValidation(cmd)
	f.registerWithinBounds(cmd)
	flags.StringVar(&f.mutate, "mutate", "", "explore with this mutation of the protocol")
	flags.StringSliceVar(&models, "model", nil, "a live model to check; may be repeated")
	flags.StringArrayVar(&set, "set", nil, "set a constant of the model, as NAME=VALUE; may be repeated")
	flags.StringSliceVar(&properties, "property", nil, "a property to check; may be repeated (default: all)")
	var known, bugs []string
	for _, l := range p.lives() {
		known = append(known, l.Name+"\t"+l.Why)
	}
	for _, id := range p.liveBugNames() {
		_, mu, _ := p.mutation(id)
		bugs = append(bugs, id+"\t"+mu.Title)
	}
	Complete(cmd, "model", Fixed(known...))
	Complete(cmd, "mutate", Fixed(bugs...))
	return cmd
}

// liveModel is a live model together with its module.
type liveModel struct {
	*module.Live
	module *module.Module
}

func (p *Program) lives() (list []liveModel) {
	for _, m := range p.Modules {
		lives := m.LiveModels()
		for i := range lives {
			list = append(list, liveModel{&lives[i], m})
		}
	}
	return list
}

func (p *Program) liveNames() (names []string) {
	for _, l := range p.lives() {
		names = append(names, l.Name)
	}
	return names
}

func (p *Program) liveNamed(name string) (liveModel, error) {
	list := p.lives()
	if i := slices.IndexFunc(list, func(l liveModel) bool { return l.Name == name }); i >= 0 {
		return list[i], nil
	}
	return liveModel{}, report.Unknown("live model", name, p.liveNames())
}

// liveBugNames returns the mutations that live models catch.
func (p *Program) liveBugNames() (ids []string) {
	for _, m := range p.Modules {
		for i := range m.Mutations {
			if id := m.Mutations[i].ID; livenessProperty(m, id) != nil {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// mutation finds a mutation of any module.
func (p *Program) mutation(id string) (*module.Module, *module.Mutation, bool) {
	for _, m := range p.Modules {
		if mu, ok := m.MutationNamed(id); ok {
			return m, mu, true
		}
	}
	return nil, nil, false
}

// liveFor returns the live models in which to try a mutation: the named ones, or by default those that should catch
// it.
func (p *Program) liveFor(of *module.Module, id string, names []string) (list []liveModel, err error) {
	for _, l := range p.lives() {
		if len(names) == 0 && slices.ContainsFunc(l.Mutations, func(mu module.LiveMutation) bool { return mu.ID == id }) {
			list = append(list, l)
		}
	}
	for _, name := range names {
		l, err := p.liveNamed(name)
		if err != nil {
			return nil, err
		}
		if of != nil && l.module != of {
			return nil, fmt.Errorf("mutation %s belongs to module %s, but live model %s belongs to module %s", id, of.Name, name, l.module.Name)
		}
		list = append(list, l)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s is a safety bug: use -model to name the live model in which to try it", id)
	}
	return list, nil
}

// liveReport is the JSON form of a liveness result.
type liveReport struct {
	runName
	*liveness.Result
}

// liveSome checks the named models and prints their full results.
func (p *Program) liveSome(cmd *cobra.Command, f *runFlags, names, properties []string, set []module.Setting) error {
	out := cmd.OutOrStdout()
	of, mu, ok := p.mutation(f.mutate)
	if f.mutate != "" && !ok {
		return report.Unknown("mutation", f.mutate, p.liveBugNames())
	}
	models, err := p.liveFor(of, f.mutate, names)
	if err != nil {
		return err
	}
	if ok && !f.output.quiet() {
		fmt.Fprintf(out, "%s: %s\n%s\n", mu.ID, mu.Title, wrapped(mu.Story))
	}
	worst := Holds
	for _, l := range models {
		live := *l.Live
		live.Set = slices.Concat(live.Set, set)
		r, err := l.module.RunLive(&live, f.mutate, checker.Options{Context: Context(cmd), Properties: properties, WithinBounds: f.withinBounds, SkipValidation: f.skipValidation})
		if gate.IsUnsettled(err) {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", p.Name, explainLimit(cmd.ErrOrStderr(), err))
			worst = worst.Worse(Limit)
			continue
		} else if err != nil {
			return err
		}
		if _, err := gate.Confirm(r); err != nil {
			return err
		}
		f.output.keep(report.Counterexamples(l.Name, r.Legend, r.Processes, r.Violations))
		switch {
		case f.json:
			if err := json.NewEncoder(out).Encode(liveReport{runName{Model: l.Name, Module: l.module.Name, Mutation: f.mutate}, r}); err != nil {
				return err
			}
		case !f.output.Draws():
			if f.mutate != "" {
				fmt.Fprintf(out, "\nwith mutation %s, ", f.mutate)
			}
			if err := f.output.writeText(out, r.WriteText, r.WriteBrief, len(r.Violations) > 0); err != nil {
				return err
			}
		}
		worst = worst.Worse(Verdict(r.Status.ExitCode()))
		if f.mutate == "" && properties == nil && set == nil && r.Status == checker.Holds && l.Pin != (module.LivePin{}) && module.LivePinOf(r) != l.Pin {
			worst = Violated
			if f.output.quiet() {
				continue
			}
			fmt.Fprintf(out, "  %s: expected %s states, %s in which the assumptions may hold, and %s fair components\n  (%s).\n",
				gate.NotPinned, gate.Count(l.Pin.Distinct), gate.Count(l.Pin.Suffix), gate.Count(l.Pin.Fair), l.module.LivePinned)
			fmt.Fprintf(out, "  If the change is intended, run check -module %s. If all models hold, pin the new counts.\n", l.module.Name)
		}
	}
	if f.mutate == "" && properties == nil && worst != Violated {
		rest, err := p.decideRest(cmd, f, models, set)
		if err != nil {
			return err
		}
		worst = worst.Worse(rest)
	}
	return f.output.End(worst)
}

// decideRest returns the verdict on everything but the liveness of some models, and prints why one fails. A module that lists its
// live models has made them for liveness alone, so it leaves those out.
func (p *Program) decideRest(cmd *cobra.Command, f *runFlags, models []liveModel, set []module.Setting) (worst Verdict, err error) {
	for _, l := range models {
		model, ok := l.module.ModelNamed(l.Model)
		if !ok || len(l.module.Lives) > 0 {
			continue
		}
		c := gate.Of(model)
		if len(set) > 0 {
			if c, err = c.With(set); err != nil {
				return 0, err
			}
		}
		d, err := c.DecideRest(checker.Options{Context: Context(cmd), SkipValidation: f.skipValidation})
		if err != nil {
			return 0, err
		}
		if why := d.Err(); why != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\nThe command check -model %s shows more.\n", p.Name, why, l.Name)
		}
		worst = worst.Worse(Verdict(d.Status().ExitCode()))
	}
	return worst, nil
}

// explainLimit prints the path to the bound that prevented a verdict.
func explainLimit(w io.Writer, err error) error {
	if limit, ok := errors.AsType[*liveness.LimitError](err); ok {
		return cmp.Or(report.WriteTrace(w, limit.Trace), err)
	}
	return err
}

// liveAll checks all live models against their pins, and all liveness bugs.
func (p *Program) liveAll(cmd *cobra.Command, f *runFlags, properties []string) error {
	if properties != nil || f.output.Format != formatText {
		return fmt.Errorf("-property, -format and -json require -model or -mutate")
	}
	g := &gate.Gate{Out: cmd.OutOrStdout(), Deep: true, Options: checker.Options{Context: Context(cmd), Workers: f.workers, WithinBounds: f.withinBounds, SkipValidation: f.skipValidation}}
	if err := g.InTheEnd(p.Modules, true); err != nil {
		return err
	}
	worst := g.Outcome()
	if worst != Violated {
		rest, err := p.decideRest(cmd, f, p.lives(), nil)
		if err != nil {
			return err
		}
		worst = worst.Worse(rest)
	}
	return worst.Err()
}
