package audit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// These tests compare the search by sets with the one that lists states. A release compares everything up to largestListed
// states, and the other levels a seeded sample of the smaller models.
const largestListed = 5_000_000

// sampled returns the items that the test level compares.
func sampled[T any](all []T, states func(T) uint64) []T {
	count, largest := 8, uint64(20_000)
	switch {
	case testlevel.AtLeast(testlevel.Release):
		count, largest = len(all), largestListed
	case testlevel.AtLeast(testlevel.Merge):
		count, largest = 32, 200_000
	}
	all = slices.DeleteFunc(all, func(item T) bool { return states(item) > largest })
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:min(count, len(all))]
}

// systems returns the listed models that either engine can search.
func systems() []*gate.Case {
	all, _ := gate.Cases(Modules)
	return slices.DeleteFunc(all, func(c *gate.Case) bool {
		return !slices.ContainsFunc(c.Values(), func(v module.Value) bool { return v.Name == "sets" })
	})
}

func searchedBySets(t *testing.T, c *gate.Case, v module.Variant, opt checker.Options) *checker.Result {
	changed, err := c.With(module.Settings("sets=true"))
	require.NoError(t, err)
	r, err := changed.Run(v, opt, false)
	require.NoError(t, err)
	return r
}

// commonFigures lists all that both engines know.
func commonFigures(r *checker.Result) []string {
	figures := []string{fmt.Sprint(r.Status, r.Distinct, r.Initial, r.Stuck, r.Stopped)}
	for _, p := range r.Properties {
		figures = append(figures, fmt.Sprint(p))
	}
	for _, a := range r.Actions {
		figures = append(figures, fmt.Sprint(a.Name, a.Taken()))
	}
	for _, b := range r.Bounds {
		figures = append(figures, fmt.Sprint(b.Name, b.Reached()))
	}
	return figures
}

func TestEnginesAgreeOnListedModels(t *testing.T) {
	list := sampled(systems(), func(c *gate.Case) uint64 { return c.Distinct })
	require.NotEmpty(t, list)
	for _, c := range list {
		t.Run(c.Name, func(t *testing.T) {
			opt := checker.Options{Workers: 1, KeepGoing: true}
			want, err := c.Run(module.Variant{}, opt, false)
			require.NoError(t, err)
			assert.Equal(t, commonFigures(want), commonFigures(searchedBySets(t, c, module.Variant{}, opt)))
		})
	}
}

func TestSetsCatchMutations(t *testing.T) {
	type planted struct {
		*gate.Case
		mutation module.Mutation
	}
	var all []planted
	for _, c := range systems() {
		for _, mu := range c.Module().Mutations {
			if mu.Model == c.Name && mu.Steps != 0 {
				all = append(all, planted{c, mu})
			}
		}
	}
	list := sampled(all, func(p planted) uint64 { return p.Distinct })
	require.NotEmpty(t, list)
	for _, p := range list {
		t.Run(p.mutation.ID, func(t *testing.T) {
			r := searchedBySets(t, p.Case, module.Variant{Mutation: p.mutation.ID}, checker.Options{Properties: []string{p.mutation.Property}})
			require.Len(t, r.Violations, 1)
			steps := len(r.Violations[0].Trace) - 1
			assert.GreaterOrEqual(t, steps, p.mutation.Steps, "nothing is shorter than the breadth-first counterexample")
			t.Logf("%d steps, and the shortest has %d", steps, p.mutation.Steps)
		})
	}
}
