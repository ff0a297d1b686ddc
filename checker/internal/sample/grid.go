package sample

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
)

// Grid is a walk on a square, right or up from the origin. Its counts follow from its side length. A test adds two
// methods to make it a specification.
type Grid struct {
	Side       uint32
	Bound      uint32 // steps beyond it are not explored; 0: none
	Diagonal   uint32 // x + y = diagonal violates NotOnWall; 0: none
	Wall       uint32 // x = y = wall violates NotOnWall; 0: none
	Properties []contract.Property
	PanicAt    uint32
}

type GridState struct{ X, Y uint32 }

func (g *Grid) Info() *contract.Info {
	return &contract.Info{
		Name: "grid", Actions: []string{"Right", "Up"}, Bounds: []string{"edge"},
		Properties: append([]contract.Property{
			{Name: "NotOnWall", Kind: contract.Invariant, Doc: "x and y never meet at the wall"},
			{Name: "Straight", Kind: contract.Always, Restates: "Up"},
			{Name: "Corner", Kind: contract.Sometimes},
		}, g.Properties...),
	}
}

// gridSink is the part of a checker's sink that a grid uses.
type gridSink interface {
	Slot() *GridState
	Commit(process int, i contract.Instance, violated, reached contract.Props)
	Bounded(b contract.Bound)
}

// Begin emits the origin.
func (g *Grid) Begin(out gridSink) {
	*out.Slot() = GridState{}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Steps emits the steps from s.
func (g *Grid) Steps(s *GridState, out gridSink) {
	if g.PanicAt > 0 && s.X == g.PanicAt {
		panic("off the paper")
	}
	for a, d := range []GridState{{1, 0}, {0, 1}} {
		to := GridState{s.X + d.X, s.Y + d.Y}
		if max(to.X, to.Y) > g.Side {
			continue
		}
		if g.Bound > 0 && max(to.X, to.Y) > g.Bound {
			out.Bounded(0)
			continue
		}
		*out.Slot() = to
		var violated, reached contract.Props
		if g.Wall > 0 && to == (GridState{2, 1}) {
			violated = 2
		}
		if to == (GridState{g.Side, g.Side}) {
			reached = 4
		}
		out.Commit(0, contract.Instance{Action: contract.ActionID(a), Args: s.X}, violated, reached)
	}
}

func (g *Grid) Check(s *GridState) (violated, reached contract.Props) {
	if g.Wall > 0 && s.X == g.Wall && s.Y == g.Wall {
		return 1, 0
	}
	if g.Diagonal > 0 && s.X+s.Y == g.Diagonal {
		return 1, 0
	}
	return 0, 0
}

func (g *Grid) Describe(s *GridState) []contract.Field {
	return []contract.Field{{Path: "x", Value: fmt.Sprint(s.X)}, {Path: "y", Value: fmt.Sprint(s.Y)}}
}

func (g *Grid) Env(s *GridState) map[string]any {
	return map[string]any{"at": map[string]any{"x": int(s.X), "y": int(s.Y)}}
}
