package ask

import (
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/sample"
)

// grid adapts a [sample.Grid] to a specification.
type grid struct{ sample.Grid }

func (g *grid) Init(out *explore.Sink[sample.GridState])                      { g.Begin(out) }
func (g *grid) Next(s *sample.GridState, out *explore.Sink[sample.GridState]) { g.Steps(s, out) }

func newGrid(g sample.Grid) *grid { return &grid{g} }
