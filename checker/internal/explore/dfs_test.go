package explore

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// counts returns the parts of a result that do not depend on the search order.
func counts(r *report.Result) map[string]any {
	return map[string]any{
		"status": r.Status, "distinct": r.Distinct, "generated": r.Generated, "initial": r.Initial,
		"actions": r.Actions, "bounds": r.Bounds, "stuck": r.Stuck, "stopped": r.Stopped,
		"properties": r.Properties, "omission": r.Omission,
	}
}

func TestDepthFirstMatchesBreadthFirst(t *testing.T) {
	for _, g := range []*grid{NewGrid(sample.Grid{Side: 1}), NewGrid(sample.Grid{Side: 60}), NewGrid(sample.Grid{Side: 40, Bound: 10})} {
		want, err := Run(g, Options{})
		require.NoError(t, err)
		got, err := Run(g, Options{Order: report.DepthFirst})
		require.NoError(t, err)
		assert.Equal(t, counts(want), counts(got))
		assert.Equal(t, want.Depth, got.Depth, "on a grid every behaviour to the corner has the same length")
		assert.Equal(t, report.DepthFirst, got.Order)
	}
}

// ladder has states that a depth-first search first reaches by a long path, because the single step is tried before
// the jump. The states that are reachable from there depend on the remaining depth.
type ladder struct{ grid }

func (l *ladder) Next(s *sample.GridState, out *Sink[sample.GridState]) {
	for a, d := range []uint32{1, 7} {
		if to := s.X + d; to <= l.Side {
			*out.Slot() = sample.GridState{X: to}
			out.Commit(0, contract.Instance{Action: contract.ActionID(a)}, 0, 0)
		}
	}
}

func TestBoundOnDepthIsSound(t *testing.T) {
	for _, spec := range []Spec[sample.GridState]{&ladder{grid{sample.Grid{Side: 40}}}, NewGrid(sample.Grid{Side: 5})} {
		for depth := 1; depth < 45; depth++ {
			want, err := Run(spec, Options{MaxDepth: depth})
			require.NoError(t, err)
			got, err := Run(spec, Options{MaxDepth: depth, Order: report.DepthFirst})
			require.NoError(t, err)
			require.Equal(t, counts(want), counts(got), "depth %d", depth)
			require.Equal(t, want.LimitedBy, got.LimitedBy, "depth %d", depth)
		}
	}
}

func TestDepthFirstCounterexampleIsTheStack(t *testing.T) {
	g := NewGrid(sample.Grid{Side: 50, Wall: 5})
	r, err := Run(g, Options{Order: report.DepthFirst})
	require.NoError(t, err)
	assert.Equal(t, report.Violated, r.Status)
	require.NotEmpty(t, r.Violations)
	v := r.Violations[0]
	assert.Equal(t, "NotOnWall", v.Property)
	assert.Equal(t, sample.GridState{X: 5, Y: 5}, last(v.Trace).State)
	CheckTrace(t, g, v.Trace)

	r, err = Run(g, Options{Order: report.DepthFirst, KeepGoing: true})
	require.NoError(t, err)
	assert.EqualValues(t, 51*51, r.Distinct)
	require.Len(t, r.Violations, 2)
	CheckTrace(t, g, r.Violations[1].Trace)
	assert.Equal(t, "Straight", r.Violations[1].Property)
}

func TestDepthFirstLimits(t *testing.T) {
	r, err := Run(NewGrid(sample.Grid{Side: 300}), Options{Order: report.DepthFirst, MaxDistinct: 1000})
	require.NoError(t, err)
	assert.Equal(t, report.Limit, r.Status)
	assert.Equal(t, "states", r.LimitedBy)
	assert.True(t, r.Partial)
	assert.Less(t, r.Distinct, uint64(1010))

	for _, opt := range []Options{{Exact: true}, {Projected: true}, {Workers: 2}} {
		opt.Order = report.DepthFirst
		_, err = Run(NewGrid(sample.Grid{Side: 3}), opt)
		assert.ErrorContains(t, err, "depth-first search")
	}
	_, err = Run(NewGrid(sample.Grid{Side: 3}), Options{Order: "sideways"})
	assert.ErrorContains(t, err, `unknown order of search "sideways"`)
	_, err = Run(NewGrid(sample.Grid{Side: 30, PanicAt: 7}), Options{Order: report.DepthFirst})
	var model *ModelError
	assert.ErrorAs(t, err, &model)
}

func TestSeen(t *testing.T) {
	s := store.NewSeen(4, true)
	defer s.Free()
	for i := uint64(1); i <= 5000; i++ {
		place, fresh := s.Add(i * store.HashK1)
		require.True(t, fresh)
		s.SetValue(place, uint32(i))
	}
	for i := uint64(1); i <= 5000; i++ {
		place, fresh := s.Add(i * store.HashK1)
		require.False(t, fresh)
		require.Equal(t, uint32(i), s.Value(place))
	}
	assert.Equal(t, 5000, s.N)
}
