package liveness

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// longCircle is a circle in which only the first state has the atom.
func longCircle() *labelled {
	g := circle(2)
	g.states, g.edges, g.atoms = 2*firstLook+1, nil, make([]contract.Atoms, 2*firstLook+1)
	g.atoms[0] = 1
	for s := range g.states {
		g.edges = append(g.edges, labelledEdge{from: s, to: (s + 1) % g.states})
	}
	return g
}

func TestLassoEndsTheSearch(t *testing.T) {
	run := func(g *labelled, accepts bool) *Result {
		r, err := Run[uint64](g, explore.Options{Lasso: func(int, int) bool { return accepts }})
		require.NoError(t, err)
		return r
	}
	g := longCircle()
	assert.Equal(t, report.Holds, run(g, true).Status, "a state that is not expanded yet is no end")

	g.edges = append(g.edges, labelledEdge{from: 2, to: 1})
	early, whole := run(g, true), run(g, false)
	assert.Equal(t, report.Violated, early.Status)
	assert.Equal(t, whole.Properties, early.Properties)
	assert.EqualValues(t, g.states, whole.Distinct)
	assert.Less(t, early.Distinct, whole.Distinct)
}
