package audit

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/simulate"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/spec"
	"github.com/quorate/quorate/spec/internal/guards"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/models"
)

var (
	refuteStates = flag.Uint64("refute-states", 4000, "search the default models below this size for a counterexample to a guard's reason")
	refuteWalks  = flag.Uint64("refute-walks", 2, "take this many long walks without each guard that has only a reason")
)

// maxGrowth limits a search to this multiple of its model's states. Without a guard, a model may have no end.
const maxGrowth = 2

// A guard that has only a reason can be dropped, and no outcome is violated.
func TestNoReasonIsRefuted(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "refute-states")
	for _, m := range explainedModules() {
		t.Run(m.Name, func(t *testing.T) {
			r := &refutation{T: t, module: m}
			for _, guard := range m.Guards {
				if row, _ := guards.Named(m.Name, guard); !row.HasStory() && !isOfMutant(m, guard) {
					r.standing = append(r.standing, guard)
				}
			}
			reasons := len(r.standing)
			r.walk()
			small := smallModels(m, *refuteStates)
			for _, model := range small {
				r.search(model)
			}
			t.Logf("%d of %d reasons stand after %d searches of %d models, with %s states; %d searches were cut short",
				len(r.standing), reasons, r.searches, len(small), gate.Count(r.states), r.cut)
		})
	}
}

// explainedModules returns the modules of the five subjects, all of whose guards have rows.
func explainedModules() []*module.Module { return Specifications[:4] }

// smallModels returns the default models below a size in which all properties hold, smallest first.
func smallModels(m *module.Module, states uint64) []*module.Model {
	list := slices.DeleteFunc(modelsIn(m), func(model *module.Model) bool {
		return model.Deep || model.Unsafe != "" || model.Distinct >= states
	})
	slices.SortStableFunc(list, func(a, b *module.Model) int { return cmp.Compare(a.Distinct, b.Distinct) })
	return list
}

// refutation is the search against the reasons of one module.
type refutation struct {
	*testing.T
	module *module.Module
	// standing lists the guards whose reasons are not refuted yet.
	standing []string

	searches, cut int
	states        uint64
}

func (r *refutation) refute(guard, property, where string) {
	row, _ := guards.Named(r.module.Name, guard)
	r.Errorf("without %s, %s is violated in %s, but its row says: %s", guard, property, where, row.Text)
	r.standing = slices.DeleteFunc(r.standing, func(g string) bool { return g == guard })
}

// claims returns the outcomes that a guard's reason says are kept without it.
func (r *refutation) claims(guard string, properties []checker.Property) []string {
	names := gate.Outcomes(r.module, &checker.Info{Properties: properties})
	if row, _ := guards.Named(r.module.Name, guard); row.Progress {
		names = slices.DeleteFunc(names, func(name string) bool { return name == live.SettlesProperty.Name })
	}
	return names
}

// walk takes long walks without each guard, if the module has such walks.
func (r *refutation) walk() {
	if r.module.Walks == nil || *refuteWalks == 0 {
		return
	}
	for _, guard := range slices.Clone(r.standing) {
		opt := simulate.Options{Seed: 1, Behaviours: *refuteWalks, Raw: true, Properties: r.claims(guard, r.module.Walks.Properties)}
		result, err := gate.RunWalks(r.module, module.Variant{DropGuard: guard}, opt)
		require.NoError(r, err, guard)
		if len(result.Violations) > 0 {
			v := result.Violations[0]
			r.refute(guard, v.Property, fmt.Sprintf("walk %d of %s", v.Behaviour, result.Spec))
		}
	}
}

// search explores a model without each guard that can make a difference in it.
func (r *refutation) search(model *module.Model) {
	began := time.Now()
	relevant := r.relevantIn(model)
	results, err := gate.AtOnce(runtime.GOMAXPROCS(0), len(relevant), func(i int) (*checker.Result, error) {
		run, err := model.New(module.Variant{DropGuard: relevant[i]})
		if err != nil {
			return nil, err
		}
		size := cmp.Or(model.Orbits, model.Distinct)
		result, err := run.Run(checker.Options{
			Workers: 1, SkipValidation: true, Symmetry: model.Orbits > 0, Properties: r.claims(relevant[i], run.Info().Properties),
			ExpectedStates: size, MaxDistinct: maxGrowth * size,
		})
		if _, exceedsModel := errors.AsType[*checker.ModelError](err); exceedsModel {
			return &checker.Result{Status: checker.Limit}, nil
		}
		return result, err
	})
	require.NoError(r, err, model.Name)
	for i, result := range results {
		r.searches++
		r.states += result.Distinct
		if len(result.Violations) > 0 {
			r.refute(relevant[i], result.Violations[0].Property, model.Name)
		} else if result.Status == checker.Limit {
			r.cut++
		}
	}
	r.Logf("%s: %d guards, %.1f s", model.Name, len(relevant), time.Since(began).Seconds())
}

// relevantIn returns the standing guards that refuse a step of a model. Without any other, it has the same steps.
func (r *refutation) relevantIn(model *module.Model) (relevant []string) {
	if r.module != replication() {
		_, refusing, err := model.RefusingGuards(checker.Options{SkipValidation: true})
		require.NoError(r, err, model.Name)
		return slices.DeleteFunc(refusing, func(guard string) bool { return !slices.Contains(r.standing, guard) })
	}
	m, found := models.ModelNamed(model.Name)
	require.True(r, found, model.Name)
	used, clean, err := exercised([]*kraft.Model{m}, runtime.GOMAXPROCS(0))
	require.NoError(r, err)
	for _, guard := range r.standing {
		v, err := spec.Without(guard)
		require.NoError(r, err)
		d := Deletion{Action: v.DropAction, Guard: v.DropGuard}
		if used[d] != nil && !clean[m].unchangedBy(m, d) {
			relevant = append(relevant, guard)
		}
	}
	return relevant
}
