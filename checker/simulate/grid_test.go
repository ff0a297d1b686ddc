package simulate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// grid adapts a [sample.Grid] to a specification.
type grid struct{ sample.Grid }

func (g *grid) Init(out *explore.Sink[sample.GridState])                      { g.Begin(out) }
func (g *grid) Next(s *sample.GridState, out *explore.Sink[sample.GridState]) { g.Steps(s, out) }

func newGrid(g sample.Grid) *grid { return &grid{g} }

// checkTrace checks that every step of a behaviour is a step of the specification.
func checkTrace[S comparable](t *testing.T, spec explore.Spec[S], trace []report.TraceStep) {
	t.Helper()
	for n := 1; n < len(trace); n++ {
		from, to := trace[n-1].State.(S), trace[n].State.(S)
		found := false
		spec.Next(&from, explore.NewSink[S](func(c explore.Successor) {
			found = found || *store.As[S](c.State) == to && c.Instance == trace[n].Instance && c.Process == trace[n].Process
		}))
		require.True(t, found, "step %d is not one of the specification", n)
	}
}
