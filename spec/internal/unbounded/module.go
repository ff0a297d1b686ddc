// Package unbounded adds two checks without bounds to the module of KRaft: that its steps refine the model of the
// proof, and long random walks.
//
// A walk draws its quorum, features and rates of faults (settings.go). Its schedule (schedule.go) then chooses events,
// which a cluster applies and checks (cluster.go). A failing list of events is shortened and described
// (counterexample.go).
package unbounded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/proof/kraftproof"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/models"
)

// defaultWalks is the number of walks that quorate check takes.
const defaultWalks = 2500

// properties lists those of the models, and then the property of progress.
var properties = append(slices.Clone(kraft.AllProperties), live.SettlesProperty)

// Module returns [spec.Module] with the refinement check and the long walks.
func Module() *module.Module {
	m := spec.Module()
	m.Refine = refine
	actions := append(kraft.ActionNames()[:kraft.NumReplicaActions], live.FaultsStop)
	actions[kraft.ActionRestoreOldDisk] = "" // unsafe by design
	m.Walks = &module.Walks{
		Name: "unbounded", Number: defaultWalks, Properties: properties,
		Actions: actions,
		Take:    func(o module.WalkOptions) (*module.Walk, error) { return Take(o, nil) },
	}
	return m
}

// refined is the result of a complete refinement check. The specification is compiled in, so a process needs only one.
var refined atomic.Pointer[module.Refinement]

// refine does what quorate prove -refine does.
func refine(opt checker.Options) (*module.Refinement, error) {
	if known := refined.Load(); known != nil {
		return known, nil
	}
	if err := kraftproof.CheckScope(kraft.Constants); err != nil {
		return nil, err
	}
	t, err := kraftproof.Theory()
	if err != nil {
		return nil, err
	}
	if err := kraftproof.CheckAxioms(t, kraftproof.AxiomReplicas); err != nil {
		return nil, err
	}
	ctx, limits := cmp.Or(opt.Context, context.Background()), kraftproof.Quick
	limits.Workers = opt.Workers
	list := slices.DeleteFunc(kraftproof.Models(), func(m *kraft.Model) bool { return m.Deep })
	results, err := kraftproof.RefineEach(ctx, t, list, kraft.Variant{}, limits)
	if err != nil {
		return nil, err
	}
	sum := &module.Refinement{Untaken: kraftproof.Untaken(t, results)}
	for _, r := range results {
		if r.OutOfScope != nil {
			sum.OutOfScope = append(sum.OutOfScope, r.Model)
		}
		if sum.Steps += uint64(r.Steps); r.Failure != "" {
			sum.Step, sum.Failure, sum.Untaken = r.Step, "In model "+r.Model+", "+r.Failure, nil
		}
	}
	if ctx.Err() == nil {
		refined.Store(sum)
	}
	return sum, nil
}

// variantOf looks up the mutation, the guard and the replicas that v names.
func variantOf(v module.Variant) (found kraft.Variant, err error) {
	if v.DropGuard != "" {
		if found, err = spec.Without(v.DropGuard); err != nil {
			return found, err
		}
	}
	if v.Release != "" {
		if found.Kafka, err = kraft.SelectDifferences(v.Release, v.Fixed); err != nil {
			return found, err
		}
	}
	if mu, ok := models.MutationNamed(v.Mutation); ok {
		found.Mutation = mu
	} else if mu, ok := live.LivenessMutationNamed(v.Mutation); ok {
		found.Mutation = &mu.Mutation
	} else if v.Mutation != "" {
		return found, fmt.Errorf("KRaft has no mutation %q: quorate bugs -list -module election lists them", v.Mutation)
	}
	if v.On != "" {
		largest := kraft.Model{Voters: maxVoters, Observers: maxObservers}
		if found.On, err = largest.ReplicaSet(v.On); err == nil && found.On == 0 {
			err = errors.New("no replica runs the mutated software")
		}
	}
	return found, err
}
