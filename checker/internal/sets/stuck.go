package sets

import (
	"slices"

	"github.com/quorate/quorate/checker/internal/mdd"
)

// deadEnds returns the states of a key that have no step. Those in stuck have none beyond a bound either.
func (s *Search) deadEnds(k *key, set mdd.Node) (stuck, atABound mdd.Node) {
	dead, bounded := s.idle(set, 0), mdd.Empty
	budgets, usedUp := s.budgetsLeft(k)
	for _, b := range budgets {
		for level := 0; level < len(s.levels) && dead != mdd.Empty; level++ {
			s.fireWhole(dead, level, probing+phase(b), func(r result) {
				if dead == mdd.Empty {
					return
				}
				from, trail := s.sources(r.edge.Child()), s.firing.trail
				if trail[len(trail)-1].effect == stopped {
					bounded = s.forest.Union(bounded, from)
				} else {
					dead = s.forest.Minus(dead, from)
				}
			})
		}
	}
	if usedUp != 0 {
		return mdd.Empty, dead
	}
	stuck = s.forest.Minus(dead, bounded)
	return stuck, s.forest.Minus(dead, stuck)
}

// idle removes from a node of level k the tuples in which one value alone enables a step. That is cheap, and leaves few.
func (s *Search) idle(n mdd.Node, k int) mdd.Node {
	if n == mdd.Unit {
		return n
	}
	if known, ok := s.inspectionCache.Get(n, tagIdle); ok {
		return known
	}
	mark := s.forest.Begin()
	for _, e := range s.forest.Edges(n) {
		if !s.canStep(k, e.Value()) {
			s.forest.Add(e.Value(), s.idle(e.Child(), k+1))
		}
	}
	return s.inspectionCache.Put(n, tagIdle, s.forest.End(mark))
}

// canStep reports whether a value of level k has a free step that needs no other op.
func (s *Search) canStep(k int, value uint32) bool {
	isWholeStep := func(m move) bool { return m.effect != stopped && s.effects.values[m.effect].then[0] == nil }
	return slices.ContainsFunc(s.movesOf(s.levels[k].probe, value), isWholeStep)
}
