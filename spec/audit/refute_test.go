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
	refuteStates = flag.Uint64("refute-states", 400, "search the default models below this size for a counterexample to a guard's reason")
	refuteWalks  = flag.Uint64("refute-walks", 2, "take this many long walks without each guard that has only a reason")
)

// maxGrowth limits a search to this multiple of its model's states. Without a guard, a model may have no end.
const maxGrowth = 2

// maxSettlingStates is the size up to which a model also checks Settles, if it has that property. Each state then costs
// milliseconds, and the long walks check it too.
const maxSettlingStates = 10_000

// A guard that has only a reason can be dropped, and no outcome is violated.
func TestNoReasonIsRefuted(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "refute-states")
	for _, m := range explainedModules() {
		t.Run(m.Name, func(t *testing.T) {
			r := &refutation{T: t, module: m}
			for _, row := range guards.Table[m.Name] {
				if !row.HasStory() {
					r.standing = append(r.standing, row.Guard)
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

func (r *refutation) refute(row guards.Row, finding string) {
	r.Errorf("without %s, %s, but its row says: %s", row.Guard, finding, row.Text)
	r.standing = slices.DeleteFunc(r.standing, func(guard string) bool { return guard == row.Guard })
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
			row, _ := guards.Named(r.module.Name, guard)
			r.refute(row, fmt.Sprintf("%s is violated in walk %d of %s", v.Property, v.Behaviour, result.Spec))
		}
	}
}

// search explores a model without each guard that can make a difference in it.
func (r *refutation) search(model *module.Model) {
	began := time.Now()
	relevant, clean := r.relevantIn(model)
	size, explored := cmp.Or(model.Orbits, model.Distinct), model
	if r.module == replication() && model.Distinct > maxSettlingStates {
		var err error
		explored, err = model.Set(module.Settings("settles=false"))
		require.NoError(r, err)
	}
	results, err := gate.AtOnce(runtime.GOMAXPROCS(0), len(relevant), func(i int) (*checker.Result, error) {
		run, err := explored.New(module.Variant{DropGuard: relevant[i]})
		if err != nil {
			return nil, err
		}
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
		row, _ := guards.Named(r.module.Name, relevant[i])
		switch {
		case len(result.Violations) > 0:
			r.refute(row, result.Violations[0].Property+" is violated in "+model.Name)
		case row.ChangesNoStep() && (r.module == replication() || result.Generated != clean.Generated):
			r.refute(row, "a step changes in "+model.Name)
		case result.Status == checker.Limit:
			r.cut++
		}
	}
	r.Logf("%s: %d guards, %.1f s", model.Name, len(relevant), time.Since(began).Seconds())
}

// relevantIn explores a model, and returns the standing guards that may change a step of it. For KRaft, they do.
func (r *refutation) relevantIn(model *module.Model) (relevant []string, result *checker.Result) {
	if r.module != replication() {
		result, refusing, err := model.RefusingGuards(checker.Options{SkipValidation: true})
		require.NoError(r, err, model.Name)
		return slices.DeleteFunc(refusing, func(guard string) bool { return !slices.Contains(r.standing, guard) }), result
	}
	m := r.constantsOf(model)
	used, clean, err := exercised([]*kraft.Model{m}, runtime.GOMAXPROCS(0))
	require.NoError(r, err)
	require.Equal(r, model.Distinct, clean[m].Distinct, model.Name)
	for _, guard := range r.standing {
		v, err := spec.Without(guard)
		require.NoError(r, err)
		d := Deletion{Action: v.DropAction, Guard: v.DropGuard}
		if used[d] != nil && !clean[m].unchangedBy(m, d) {
			relevant = append(relevant, guard)
		}
	}
	return relevant, clean[m].Result
}

// constantsOf returns a model of KRaft, which may be derived from a listed one.
func (r *refutation) constantsOf(model *module.Model) *kraft.Model {
	base, found := models.ModelNamed(cmp.Or(model.Base, model.Name))
	require.True(r, found, model.Name)
	m := *base
	if model.Base != "" {
		for _, constant := range model.Values() {
			require.NoError(r, m.Set(constant.Name, constant.Value), model.Name)
		}
	}
	return &m
}
