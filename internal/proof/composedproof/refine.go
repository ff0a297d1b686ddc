// Package composedproof checks that spec/composed refines the whole model of the proof, with bootstrap and cluster
// ids. docs/proofs is the guide.
//
// abstraction.go and logs.go map a process to the model's states, and steps.go compares one step with its actions.
// refine.go takes the steps from models and from long walks.
package composedproof

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/proof/composedwalks"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	clusteridsystem "github.com/quorate/quorate/spec/clusterid/system"
	"github.com/quorate/quorate/spec/composed"
	composedsystem "github.com/quorate/quorate/spec/composed/system"
)

// Module returns the module composed with its long walks and the refinement check.
func Module() *module.Module {
	m := composedwalks.Module()
	m.Refine = kraftproof.Summarized(func(ctx context.Context, limits kraftproof.Limits) ([]*kraftproof.Refinement, []string, error) {
		t, err := kraftproof.WholeTheory()
		if err != nil {
			return nil, nil, err
		}
		if err := CheckAxioms(t, AxiomRecords); err != nil {
			return nil, nil, err
		}
		results, err := kraftproof.RefineEach(ctx, kraftproof.Default(Targets(t, nil)), limits)
		return results, Untaken(t, results), err
	})
	return m
}

// Targets returns the models of spec/composed, and then its long walks. override, if not nil, changes their rules.
func Targets(t *logic.Theory, override func(*composed.Rules)) (list []kraftproof.Target) {
	rules := func() *composed.Rules {
		r := composed.CleanRules()
		if override != nil {
			override(r)
		}
		return r
	}
	for _, m := range composedsystem.Models {
		target := kraftproof.Target{Name: m.Name, Deep: m.Deep, OutOfScope: kraftproof.OutOfScope(&m.Model)}
		if m.R2 && m.OtherCluster {
			target.OutOfScope = append(target.OutOfScope, "r2 with other-cluster")
		}
		target.Refine = func(ctx context.Context, limits kraftproof.Limits) (*kraftproof.Refinement, error) {
			return explore(ctx, t, withAllSubjects(m), rules(), limits)
		}
		list = append(list, target)
	}
	return append(list, kraftproof.Target{
		Name: composedwalks.Name,
		Refine: func(ctx context.Context, limits kraftproof.Limits) (*kraftproof.Refinement, error) {
			return walk(ctx, t, rules(), limits)
		},
	})
}

// withAllSubjects returns a model with controllers and cluster ids, since every node of the proof's model has both.
func withAllSubjects(m composedsystem.Model) *composedsystem.Model {
	if !m.Bootstraps { // such a cluster gets its id by an upgrade
		m.Bootstraps, m.LazyStandbys, m.Files = true, true, []bootstrapsystem.Files{{Legacy: bootstrap.OfLegacy}}
	}
	m.ClusterID = true
	return &m
}

// Mutations returns those of spec/composed, and those of spec/bootstrap and spec/clusterid as changes to its rules.
func Mutations() []composedsystem.Mutation {
	list := slices.Clone(composedsystem.Mutations)
	for _, mu := range bootstrapsystem.Mutations {
		list = append(list, composedsystem.Mutation{Mutation: mu.Mutation, Override: func(r *composed.Rules) { mu.Override(r.Bootstrap) }})
	}
	for _, mu := range clusteridsystem.Mutations {
		list = append(list, composedsystem.Mutation{Mutation: mu.Mutation, Override: func(r *composed.Rules) { mu.Override(r.ClusterID) }})
	}
	return list
}

// Untaken lists the actions that bootstrap and cluster ids add or change, and that no step matched.
func Untaken(t *logic.Theory, results []*kraftproof.Refinement) []string {
	return slices.DeleteFunc(kraftproof.Untaken(t, results), func(name string) bool { return !t.Extends(t.Action(name)) })
}

// explore checks each step that a process can take in the first states of a model.
func explore(ctx context.Context, t *logic.Theory, m *composedsystem.Model, rules *composed.Rules, limits kraftproof.Limits) (
	*kraftproof.Refinement, error,
) {
	r := &kraftproof.Refinement{Model: m.Name, Taken: map[string]int{}}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	w := &watcher{composedsystem.NewSystem(m, rules), newStepChecker(t, m, rules, r), stop}
	explored, err := module.Interned(w).Run(checker.Options{
		Context: ctx, Workers: limits.Workers, MaxDistinct: limits.StatesOf(&m.Model), KeepGoing: true, SkipValidation: true,
	})
	switch {
	case r.Failure != "": // a faulty variant may go on to exceed the model's limits
	case err != nil:
		return nil, fmt.Errorf("model %s: %w", m.Name, err)
	default:
		r.States, r.Complete = explored.Distinct, explored.LimitedBy == "" && explored.Status != checker.Limit
	}
	return r, nil
}

// watcher checks the steps that the engine requests, which it does once for each distinct process and message.
type watcher struct {
	*composedsystem.System
	checker *stepChecker
	stop    context.CancelFunc
}

// Local implements contract.System.
func (w *watcher) Local(p *composed.Process, b contract.Budget, out *steps) {
	first := len(out.List)
	w.System.Local(p, b, out)
	w.check(p, nil, out.List[first:])
}

// Deliver implements contract.System.
func (w *watcher) Deliver(p *composed.Process, m *composed.Msg, out *steps) {
	first := len(out.List)
	w.System.Deliver(p, m, out)
	w.checker.checkForeign(p, *m)
	w.check(p, m, out.List[first:])
}

func (w *watcher) check(p *composed.Process, m *composed.Msg, list []step) {
	for i := range list {
		w.checker.check(p, m, &list[i])
	}
	if w.checker.result.Failure != "" {
		w.stop()
	}
}

// walk checks the distinct steps of long walks.
func walk(ctx context.Context, t *logic.Theory, rules *composed.Rules, limits kraftproof.Limits) (*kraftproof.Refinement, error) {
	r := &kraftproof.Refinement{Model: composedwalks.Name, Taken: map[string]int{}}
	for n := uint64(0); n < limits.LongWalks && r.Failure == "" && ctx.Err() == nil; n++ {
		err := composedwalks.Watch(limits.Seed, n, rules, func(m *composedsystem.Model) composedwalks.Watcher {
			return newStepChecker(t, m, rules, r).watchWalk()
		})
		if err != nil && r.Failure == "" {
			return nil, fmt.Errorf("walk %d of %s: %w", n, r.Model, err)
		}
	}
	return r, nil
}

// watchWalk returns a watcher that skips repeated steps. Most steps of a walk are fetches that change nothing.
func (c *stepChecker) watchWalk() composedwalks.Watcher {
	type exchange struct{ received, sent composed.Msg }
	sinceChange := map[*composed.Process][]exchange{}
	return func(p *composed.Process, m *composed.Msg, s *step) {
		c.result.States++
		e := exchange{sent: s.Sends[0]}
		if m != nil {
			e.received = *m
		}
		switch {
		case s.Next != *p:
			sinceChange[p] = sinceChange[p][:0]
		case s.SendN == 0 || slices.Contains(sinceChange[p], e):
			return
		default:
			sinceChange[p] = append(sinceChange[p], e)
		}
		c.check(p, m, s)
		if m != nil {
			c.checkForeign(p, *m)
		}
	}
}
