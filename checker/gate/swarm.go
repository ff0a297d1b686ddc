package gate

// This file checks random models that combine all features of a module.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

const (
	// shrinkEffort multiplies the number of behaviours in which a smaller model may show the failure again.
	shrinkEffort = 12
	// maxShortestStates limits the exhaustive search for the shortest counterexample.
	maxShortestStates = 1_500_000
	// maxDraws limits the attempts to draw consistent constants.
	maxDraws = 1000
)

// SwarmOptions configures [RunSwarm].
type SwarmOptions struct {
	// Seed selects the models and their behaviours. The result does not depend on the number of workers.
	Seed uint64
	// Effort multiplies the number of models. 0 means 1.
	Effort int
	// Outcomes ignores the properties that restate a guard or are structural.
	Outcomes bool
	// Properties, if not nil, names the only properties to check.
	Properties []string
	// Raw reports a failure in the model that was drawn, without shrinking it.
	Raw     bool
	Variant module.Variant
}

// SwarmResult is the result of a module's swarm.
type SwarmResult struct {
	// Models counts the models up to the first that fails. Steps and States count their steps and checked states.
	Models        int
	Steps, States uint64
	// Long holds the module's long walks, if they were taken. They are not part of the counts above.
	Long *simulate.Result
	// Failure is nil if no property was violated.
	Failure *Harm
	// Canceled is set if the context ended the run.
	Canceled bool
}

// swarmRun holds the inputs of RunSwarm.
type swarmRun struct {
	*module.Swarm
	SwarmOptions
	base *Case
	opt  checker.Options
}

// sampled is a model of a swarm and the result of its walks.
type sampled struct {
	choice module.Choice
	model  *Case
	walks  simulate.Options
	*simulate.Result
}

// RunSwarm samples behaviours of random models of m, which must have a swarm. It shrinks a failure to the smallest
// constants that show it, and then searches those exhaustively for a shortest counterexample. Without a failure, it
// goes on to the swarm's small models and the module's long walks.
func RunSwarm(m *module.Module, so SwarmOptions, opt checker.Options) (*SwarmResult, error) {
	base, ok := m.ModelNamed(m.Swarm.Base)
	if !ok {
		return nil, fmt.Errorf("the swarm of %s is based on the unknown model %q", m.Name, m.Swarm.Base)
	}
	s, result := &swarmRun{m.Swarm, so, Of(base), opt}, new(SwarmResult)
	const batch = 16
	for total := s.Models * max(so.Effort, 1); result.Models < total; {
		first := result.Models
		list, err := AtOnce(opt.Workers, min(batch, total-first), func(i int) (*sampled, error) { return s.draw(uint64(first + i)) })
		if err != nil {
			return nil, err
		}
		for _, x := range list {
			result.Models, result.Steps, result.States = result.Models+1, result.Steps+x.Steps, result.States+x.Judged
			if len(x.Violations) > 0 {
				result.Failure, err = s.minimize(x)
				return result, err
			}
			result.Canceled = x.Status == checker.Limit
			if result.Canceled {
				return result, nil
			}
		}
	}
	if so.Properties != nil {
		return result, nil
	}
	err := s.exploreSmall(result)
	if err != nil || result.Failure != nil || result.Canceled || m.Walks == nil {
		return result, err
	}
	if result.Long, result.Failure, err = longWalks(m, so, opt); err != nil {
		return nil, err
	}
	result.Canceled = result.Long.Status == checker.Limit
	return result, nil
}

// exploreSmall adds the exhaustive searches of the swarm to its result.
func (s *swarmRun) exploreSmall(result *SwarmResult) error {
	list, err := AtOnce(s.opt.Workers, len(s.Small), func(i int) (*Harm, error) {
		base, err := Find([]*module.Module{s.base.Module()}, s.Small[i].Base)
		if err != nil {
			return nil, err
		}
		model, err := base.With(module.Settings(s.Small[i].Set))
		if err != nil {
			return nil, err
		}
		run, err := model.New(s.Variant)
		if err != nil {
			return nil, err
		}
		search := checker.Options{Context: s.opt.Context, Workers: 1, SkipValidation: true, MaxDistinct: maxShortestStates}
		if s.Outcomes {
			search.Properties = Outcomes(model.Module(), run.Info())
		}
		res, err := run.Run(search)
		if _, ok := errors.AsType[*checker.ModelError](err); ok && s.Outcomes {
			return &Harm{Result: new(checker.Result)}, nil // as in sample
		}
		return &Harm{Case: model, Result: res}, err
	})
	if err != nil {
		return err
	}
	for _, h := range list {
		result.Models, result.Steps, result.States = result.Models+1, result.Steps+h.Result.Generated, result.States+h.Result.Distinct
		if len(h.Result.Violations) > 0 {
			result.Failure = h
			break
		}
		result.Canceled = result.Canceled || h.Result.LimitedBy == "canceled"
	}
	return nil
}

// draw samples model number i.
func (s *swarmRun) draw(i uint64) (x *sampled, err error) {
	random := rand.New(rand.NewPCG(s.Seed, i))
	for range maxDraws {
		var choice module.Choice
		for _, alternatives := range s.Features {
			choice = append(choice, slices.Index(alternatives, alternatives[random.IntN(len(alternatives))]))
		}
		var model *Case
		if model, err = s.model(choice); err == nil {
			return s.sample(choice, model, simulate.Options{Seed: random.Uint64() >> 40, Behaviours: uint64(s.Behaviours), Properties: s.Properties})
		}
	}
	return nil, fmt.Errorf("the swarm of %s has no consistent constants: %w", s.base.Module().Name, err)
}

// model returns the model of a choice, with only those settings that change the base.
func (s *swarmRun) model(choice module.Choice) (*Case, error) {
	all := s.Settings(choice)
	full, err := s.base.With(all)
	if err != nil {
		return nil, err
	}
	was := s.base.Values()
	needed, err := s.base.With(slices.DeleteFunc(all, func(set module.Setting) bool {
		return slices.ContainsFunc(was, func(v module.Value) bool { return v.Name == set.Name && v.Value == set.Value })
	}))
	if err != nil || !slices.Equal(needed.Values(), full.Values()) { // the meaning of a value may depend on other constants
		return full, nil
	}
	return needed, nil
}

func (s *swarmRun) sample(choice module.Choice, model *Case, walks simulate.Options) (*sampled, error) {
	run, err := model.New(s.Variant)
	if err != nil {
		return nil, err
	}
	walks.Context, walks.Workers, walks.Depth, walks.SkipValidation, walks.Raw = s.opt.Context, 1, s.Depth, true, true
	walks.Weights = maps.Clone(s.Weights)
	maps.DeleteFunc(walks.Weights, func(action string, _ float64) bool { return !slices.Contains(run.Info().Actions, action) })
	if walks.Properties == nil && s.Outcomes {
		walks.Properties = Outcomes(model.Module(), run.Info())
	}
	x := &sampled{choice: choice, model: model, walks: walks, Result: new(simulate.Result)}
	if len(walks.Properties) == 1 && !slices.ContainsFunc(run.Info().Properties, func(p checker.Property) bool { return p.Name == walks.Properties[0] }) {
		return x, nil // the property belongs to a feature that is off
	}
	res, err := run.Simulate(walks)
	if _, ok := errors.AsType[*checker.ModelError](err); ok && (s.Outcomes || walks.Properties != nil) {
		return x, nil // with a broken guard, a state may exceed the model's capacity
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", model.Name, err)
	}
	x.Result = res
	return x, nil
}

// minimize returns the smallest form of a failure that it can find.
func (s *swarmRun) minimize(x *sampled) (_ *Harm, err error) {
	only := []string{x.Violations[0].Property}
	if !s.Raw {
		if x, err = s.shrink(x, only); err != nil {
			return nil, err
		}
	}
	run, err := x.model.New(s.Variant)
	if err != nil {
		return nil, err
	}
	if !s.Raw {
		res, err := run.Run(checker.Options{Context: s.opt.Context, Workers: s.opt.Workers, SkipValidation: true, MaxDistinct: maxShortestStates, Properties: only})
		if err == nil && len(res.Violations) > 0 {
			return &Harm{Case: x.model, Result: res}, nil
		}
	}
	walk := x.walks
	walk.First, walk.Behaviours, walk.Raw = x.Violations[0].Behaviour, 1, s.Raw
	again, err := run.Simulate(walk)
	if err != nil {
		return nil, err
	}
	if len(again.Violations) == 0 { // canceled
		again = x.Result
	}
	return walkedHarm(x.model, &walk, again), nil
}

// shrink replaces one feature at a time by a smaller alternative, as long as walks still violate the property.
func (s *swarmRun) shrink(x *sampled, only []string) (*sampled, error) {
	for pass, smaller := 0, true; smaller && pass < 3; pass++ {
		smaller = false
		for f, alternatives := range slices.Backward(s.Features) {
			for a := 0; a < x.choice[f]; a++ {
				choice := slices.Clone(x.choice)
				choice[f] = a
				model, err := s.model(choice)
				if err != nil || slices.Index(alternatives, alternatives[a]) < a {
					continue
				}
				y, err := s.sample(choice, model, simulate.Options{Seed: x.walks.Seed, Behaviours: shrinkEffort * uint64(s.Behaviours), Properties: only})
				if err != nil {
					return nil, err
				}
				if len(y.Violations) > 0 {
					x, smaller = y, true
				}
			}
		}
	}
	return x, nil
}

// walkFlags returns the flags of the simulate command that repeat a walk.
func walkFlags(o *simulate.Options) string {
	flags := fmt.Sprintf(" -seed %d -behaviour %d", o.Seed, o.First)
	if o.Depth > 0 {
		flags += fmt.Sprintf(" -depth %d", o.Depth)
	}
	for _, action := range slices.Sorted(maps.Keys(o.Weights)) {
		flags += fmt.Sprintf(" -weight %s=%v", action, o.Weights[action])
	}
	return flags
}

// Swarms runs the swarms of the modules that have one.
func (g *Gate) Swarms(modules []*module.Module) error {
	modules = slices.DeleteFunc(slices.Clone(modules), func(m *module.Module) bool { return m.Swarm == nil })
	if len(modules) == 0 {
		return nil
	}
	so := SwarmOptions{Seed: cmp.Or(g.SwarmSeed, 1), Effort: g.SwarmEffort}
	if g.Deep && so.Effort == 0 {
		so.Effort = deepSwarmEffort
	}
	fmt.Fprintf(g.Out, "\nSwarms with seed %d: random walks through larger models with random features. They prove nothing\n\n", so.Seed)
	g.Walked = map[string]*simulate.Result{}
	tw := report.NewColumns(g.Out)
	fmt.Fprintln(tw, "module\tmodels\tsteps\tstates checked\tproperties")
	for _, m := range modules {
		// The models have already shown a violation, and a shorter one.
		if slices.ContainsFunc(g.violations, func(v violation) bool { _, ok := m.ModelNamed(v.model); return ok }) {
			fmt.Fprintf(tw, "%s\t\t\t\tnot run, since a model fails\n", m.Name)
			continue
		}
		r, err := RunSwarm(m, so, g.Options)
		if err != nil {
			return err
		}
		verdict := "no violation"
		switch h := r.Failure; {
		case h != nil:
			v := &h.Result.Violations[0]
			verdict = fmt.Sprintf("VIOLATED: %s, in %s", v.Name(), report.StepsText(len(v.Trace)-1))
			g.Wrong++
			g.addToSummary(g.Wrong-1, "Swarm of "+m.Name, []string{v.Name()})
			g.recordHarm(h)
		case r.Canceled:
			verdict, g.Cut = "limit reached", true
		case r.Long != nil && Untaken(r.Long) != nil:
			verdict = "NEVER REACHED: " + strings.Join(Untaken(r.Long), ", ")
			g.Wrong, g.blocked = g.Wrong+1, true
			g.addToSummary(g.Wrong-1, "Never taken in a long walk of "+m.Name+", whose schedule must choose any new action", Untaken(r.Long))
		}
		row := fmt.Sprintf("%s\t%d\t%s\t%s\t", m.Name, r.Models, Count(r.Steps), Count(r.States))
		if w := r.Long; w != nil {
			g.Walked[m.Name] = w
			row += fmt.Sprintf("no violation\n%s, %s\t%d\t%s\t%s\t", m.Name, w.Spec, w.Behaviours, Count(w.Steps), Count(w.Judged))
		}
		fmt.Fprintln(tw, row+verdict)
	}
	return tw.Flush()
}

// deepSwarmEffort multiplies the number of models with Deep.
const deepSwarmEffort = 30
