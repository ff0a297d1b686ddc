package audit

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// TestDefaultModelsCatch shows that quorate check needs no deep model for any known bug. For each mutation that is listed
// with a deep model, it logs the default model that violates an outcome too.
func TestDefaultModelsCatch(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	for _, m := range Specifications {
		for _, mu := range m.Mutations {
			if listed, ok := m.ModelNamed(mu.Model); ok && listed.Deep && mu.Harmless == "" {
				t.Run(mu.ID, func(t *testing.T) { logCatch(t, listed.Name, safetyCatch(t, m, mu.ID)) })
			}
		}
		for _, l := range m.Lives {
			for _, mu := range l.Mutations {
				if l.Deep {
					t.Run(mu.ID, func(t *testing.T) { logCatch(t, l.Name, liveCatch(t, m, mu.ID)) })
				}
			}
		}
	}
}

func logCatch(t *testing.T, deep, catch string) {
	if assert.NotEmpty(t, catch, "only the deep model %s catches it", deep) {
		t.Logf("instead of %s: %s", deep, catch)
	}
}

// safetyCatch names the smallest default model, other than a generated one, in which a mutation violates an outcome.
func safetyCatch(t *testing.T, m *module.Module, mutation string) string {
	bySize := func(a, b module.Model) int { return cmp.Compare(a.Distinct, b.Distinct) }
	for _, model := range slices.SortedStableFunc(slices.Values(m.Models), bySize) {
		if model.Deep || model.Generated || model.Unsafe != "" {
			continue
		}
		run, err := model.New(module.Variant{Mutation: mutation})
		require.NoError(t, err)
		res, err := run.Run(checker.Options{Workers: 1, SkipValidation: true, MaxDistinct: 5 * model.Distinct, Properties: gate.Outcomes(m, run.Info())})
		if err == nil && len(res.Violations) > 0 { // a mutation may exceed the capacity of a model
			return res.Violations[0].Name() + " in " + model.Name
		}
	}
	return ""
}

// liveCatch is like safetyCatch, but tries the live models first.
func liveCatch(t *testing.T, m *module.Module, mutation string) string {
	bySize := func(a, b module.Live) int { return cmp.Compare(a.Pin.Distinct, b.Pin.Distinct) }
	for _, l := range slices.SortedStableFunc(slices.Values(m.Lives), bySize) {
		if l.Deep {
			continue
		}
		res, err := m.RunLive(&l, mutation, checker.Options{Workers: 1, SkipValidation: true})
		if err == nil && len(res.Violations) > 0 { // a mutation may need more epochs than the model has
			return res.Violations[0].Property + " in " + l.Name
		}
	}
	return safetyCatch(t, m, mutation)
}
