package sets

// This file finds the states of a set that have no step.

import (
	"slices"

	"github.com/quorate/quorate/checker/internal/mdd"
)

// deadEnds returns the states of a key that have no step. Those in stuck have none beyond a bound either.
func (st *stepper) deadEnds(k *key, set mdd.Node) (stuck, atABound mdd.Node) {
	dead, bounded := st.idle(set, 0), mdd.Empty
	budgets, usedUp := k.budgetsLeft(st.info)
	for _, b := range budgets {
		for level := 0; level < len(st.space.levels) && dead != mdd.Empty; level++ {
			st.fireWhole(dead, level, probing+phase(b), func(r result) {
				if dead == mdd.Empty {
					return
				}
				from, trail := st.sources(r.edge.Child()), st.firing.trail
				if trail[len(trail)-1].effect == stopped {
					bounded = st.forest.Union(bounded, from)
				} else {
					dead = st.forest.Minus(dead, from)
				}
			})
		}
	}
	if usedUp != 0 {
		return mdd.Empty, dead
	}
	stuck = st.forest.Minus(dead, bounded)
	return stuck, st.forest.Minus(dead, stuck)
}

// idle removes from a node of level k the tuples in which one value alone enables a step. That is cheap, and leaves few.
func (st *stepper) idle(n mdd.Node, k int) mdd.Node {
	if n == mdd.Unit {
		return n
	}
	if known, ok := st.rareCache.Get(n, tagIdle); ok {
		return known
	}
	mark := st.forest.Begin()
	for _, e := range st.forest.Edges(n) {
		if !st.canStep(k, e.Value()) {
			st.forest.Add(e.Value(), st.idle(e.Child(), k+1))
		}
	}
	return st.rareCache.Put(n, tagIdle, st.forest.End(mark))
}

// canStep reports whether a value of level k has a free step that needs no other op.
func (st *stepper) canStep(k int, value uint32) bool {
	isWholeStep := func(m move) bool { return m.effect != stopped && st.translator.effects.values[m.effect].then[0] == nil }
	return slices.ContainsFunc(st.translator.movesOf(st.space.levels[k].probe, value), isWholeStep)
}
