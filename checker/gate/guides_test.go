package gate_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/examples/lease"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
)

// A guide saves the search. A stale one changes no verdict.
func TestGuides(t *testing.T) {
	m := lease.Module()
	mu, ok := m.MutationNamed("no-fencing")
	require.True(t, ok)
	m.Mutations = []module.Mutation{*mu}
	try := func(guides gate.Guides) *gate.Attempt {
		attempts, err := guides.TryAll(m, checker.Options{})
		require.NoError(t, err)
		return attempts[0]
	}
	model, _ := m.ModelNamed(mu.Model)
	run, err := model.New(module.Variant{Mutation: mu.ID})
	require.NoError(t, err)

	searched := try("")
	var none gate.Guides
	require.Empty(t, none.Line(m, mu.ID, run.Info(), searched.Result), "a small search needs no guide")
	large := *searched.Result
	large.Distinct = 1 << 20
	guides := none.Line(m, mu.ID, run.Info(), &large)

	guided := try(guides)
	assert.True(t, guided.AsPinned())
	assert.Less(t, guided.Result.Distinct, searched.Result.Distinct)
	assert.Equal(t, guides, guides.Line(m, mu.ID, run.Info(), guided.Result), "a guide that fits is kept")

	for name, stale := range map[string]gate.Guides{
		"an unknown action": guides[:len(guides)-1] + " Vanished/0\n",
		"too few steps":     gate.Guides(m.Name + " " + mu.ID + "\t" + strings.Fields(guides.Of(m, mu.ID))[0] + "\n"),
	} {
		a := try(stale)
		assert.True(t, a.AsPinned(), name)
		assert.Equal(t, searched.Result.Distinct, a.Result.Distinct, name)
	}

	m.Mutations[0].Steps++
	assert.Equal(t, searched.Result.Distinct, try(guides).Result.Distinct, "only the search says that a pin is wrong")

	unmutated, err := gate.Explore(m, mu.Model, nil, module.Variant{},
		checker.Options{Properties: []string{mu.Property}, Guide: guides.Of(m, mu.ID)})
	require.NoError(t, err)
	assert.Equal(t, checker.Holds, unmutated.Status)
}
