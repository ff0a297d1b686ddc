package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// If too many states are near a counterexample to search them, the shrinker drops steps instead.
func TestShrinkByDropping(t *testing.T) {
	buggy := sample.SimulatedRelay()
	buggy.CountTwice, buggy.InFlight = true, 1
	spec := Interned(buggy)
	d, err := Run(spec, Options{Order: report.DepthFirst, Properties: []string{"Lagging"}})
	require.NoError(t, err)
	require.NotEmpty(t, d.Violations)
	trace := d.Violations[0].Trace
	property := -1
	for i, p := range spec.Info().Properties {
		if p.Name == d.Violations[0].Property {
			property = i
		}
	}
	w, err := NewWalker(Erase(spec), &Options{})
	require.NoError(t, err)
	edges := edgesOf(t, w, trace)
	z := &shrinker{w: w, property: property, near: 1, steps: maxReplayedSteps}
	after, err := z.shortcut(edges)
	require.NoError(t, err)
	after, err = z.drop(after)
	require.NoError(t, err)
	assert.Nil(t, z.searchNearby(after), "one state is not enough")
	assert.Less(t, len(after), len(edges))
	short, err := Retrace(Erase(spec), spec.Info(), after)
	require.NoError(t, err)
	CheckTrace(t, spec, short)
	end := last(short).State.(Tuple)
	violated, _ := spec.Check(&end)
	assert.NotZero(t, violated&(1<<property))
}

// edgesOf returns the successor numbers of the steps of a trace.
func edgesOf(t *testing.T, w *Walker, trace []report.TraceStep) []uint32 {
	var edges []uint32
	w.Begin()
	for i, s := range trace {
		if i > 0 {
			from := trace[i-1].State.(Tuple)
			w.Enumerate(store.StateOf(&from))
		}
		for j := range w.Children {
			if k := &w.Children[j]; *store.As[Tuple](k.State) == s.State.(Tuple) && (i == 0 || k.Instance == s.Instance) {
				edges = append(edges, k.Edge)
				break
			}
		}
		require.Len(t, edges, i+1)
	}
	return edges
}
