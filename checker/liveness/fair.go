package liveness

import "slices"

// fairComponents finds the maximal subsets of the given states in which a fair behaviour can stay forever while
// visiting every state. Each is strongly connected, or is a single state in which stuttering forever is fair.
//
// If a weakly fair condition is always enabled and never taken in a component, neither the component nor any part
// of it has a fair behaviour. If a strongly fair condition is enabled in some states and never taken, a fair
// behaviour must eventually avoid those states: they are removed, and the rest is split into components again. This
// is the Emerson-Lei algorithm for Streett conditions, with a work list instead of recursion.
type fairComponents struct {
	scc *sccFinder
	// list holds the states of each fair component. Each component has its own part in scc.
	list [][]uint32
	// all counts the strongly connected components of the given states before any is split, and loops counts those
	// that contain a step.
	all, loops uint64
	// stutter counts the fair components without a step, in which a behaviour has terminated.
	stutter uint64
	next    uint32
	// order lists the states by component, in reverse topological order. ends holds the end index of each
	// component.
	order, ends []uint32
}

// findFair finds the fair components of the given states, ignoring the steps for which cut holds.
func findFair(g *liveGraph, states []uint32, cut func(s, e uint32) bool) *fairComponents {
	f := &fairComponents{scc: newSCCFinder(g), next: 1}
	f.scc.cut = cut
	for _, s := range states {
		f.scc.part[s] = 1
	}
	work := [][]uint32{states}
	for whole := true; len(work) > 0; whole = false {
		part := work[len(work)-1]
		work = work[:len(work)-1]
		f.scc.components(part, func(c []uint32) {
			always, ever, taken, loop := f.scan(c)
			if whole {
				f.all++
				f.order = append(f.order, c...)
				f.ends = append(f.ends, uint32(len(f.order)))
				if loop {
					f.loops++
				}
			}
			switch starved := ever.without(taken).and(g.strong); {
			case always.without(taken).and(g.weak).any():
				f.name(c, 0)
			case starved.any():
				f.next++
				var rest []uint32
				for _, s := range c {
					f.scc.part[s] = 0
					if !g.enabled.at(s).and(starved).any() {
						f.scc.part[s] = f.next
						rest = append(rest, s)
					}
				}
				if len(rest) > 0 {
					work = append(work, rest)
				}
			default:
				f.next++
				f.name(c, f.next)
				f.list = append(f.list, slices.Clone(c))
				if !loop {
					f.stutter++
				}
			}
		})
	}
	return f
}

func (f *fairComponents) name(c []uint32, part uint32) {
	for _, s := range c {
		f.scc.part[s] = part
	}
}

// scan returns the conditions that are enabled in every state of c, those enabled in some state, and those taken by
// a step within c. It also reports whether c contains any step.
func (f *fairComponents) scan(c []uint32) (always, ever, taken conditionSet, loop bool) {
	g := f.scc.g
	always = allConditions
	// A step out of c leads to a component that was found earlier, and so already has a different part number.
	for _, s := range c {
		enabled := g.enabled.at(s)
		always, ever = always.and(enabled), ever.or(enabled)
		for e := g.first[s]; e < g.first[s+1]; e++ {
			if f.scc.inside(s, e) {
				loop = true
				if enabled.any() {
					taken = taken.or(g.conditions(s, e))
				}
			}
		}
	}
	return always, ever, taken, loop
}

// doomed counts the states from which no fair component is reachable. A behaviour through them violates the
// assumptions or is unfair.
func (f *fairComponents) doomed(suffix func(s, e uint32) bool) uint64 {
	g := f.scc.g
	hope := make([]bool, g.n)
	for _, c := range f.list {
		for _, s := range c {
			hope[s] = true
		}
	}
	count, from := uint64(0), uint32(0)
	for _, end := range f.ends {
		component := f.order[from:end]
		from = end
		some := slices.ContainsFunc(component, func(s uint32) bool {
			if hope[s] {
				return true
			}
			for e := g.first[s]; e < g.first[s+1]; e++ {
				if suffix(s, e) && hope[g.to[e]] {
					return true
				}
			}
			return false
		})
		if !some {
			count += uint64(len(component))
			continue
		}
		for _, s := range component {
			hope[s] = true
		}
	}
	return count
}
