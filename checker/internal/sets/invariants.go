package sets

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// An invariant reads one process and the ghost, or two processes. So a set is first projected on the processes' checked
// outlines, which leaves a very small diagram. The System is asked about each combination in that.

// outlined is a process in a projection.
type outlined struct {
	process int
	state   uint32 // a representative
}

// checkInvariants records the invariants that the states of a visit violate.
func (s *Search) checkInvariants(v *visit) {
	projection := s.projected(v.set, 0)
	s.checkWithGhost(v, projection, 0)
	s.checkPairsWithin(v, projection, 0)
}

// projected returns a node of level k without its messages, and with a representative as the value of each process.
func (s *Search) projected(n mdd.Node, k int) mdd.Node {
	if k == s.pool {
		return mdd.Unit
	}
	if known, ok := s.inspectionCache.Get(n, tagProjected); ok {
		return known
	}
	l, all := s.levels[k], mdd.Empty
	l.groups.Reset()
	for _, e := range s.forest.Edges(n) {
		child := s.projected(e.Child(), k+1)
		if l.process == noProcess {
			all = s.forest.Union(all, child)
		} else {
			l.groups.Add(0, mdd.NewEdge(s.representative(l.process, l.states[e.Value()], contract.SightChecked), child))
		}
	}
	return s.inspectionCache.Put(n, tagProjected, s.forest.Union(all, l.groups.Only(s.forest)))
}

// These tags tell the entries of inspectionCache apart. The low bits may hold the number of a ghost or of a process state.
const (
	tagProjected = iota << 28
	tagIdle
	tagQuietImage
	tagWithGhost
	tagWithProcess
	tagPairs
)

// once calls check for each edge of a projection, unless it has done so for this node and tag.
func (s *Search) once(n mdd.Node, tag uint32, check func(mdd.Edge)) {
	if _, done := s.inspectionCache.Get(n, tag); done {
		return
	}
	for _, e := range s.forest.Edges(n) {
		check(e)
	}
	s.inspectionCache.Put(n, tag, mdd.Empty)
}

// checkOnce calls check, unless it remembers having done so for a process state and a tag.
func (s *Search) checkOnce(state, tag uint32, check func()) {
	if _, done := s.checkCache.Get(mdd.Node(state), tag); !done {
		check()
		s.checkCache.Put(mdd.Node(state), tag, mdd.Empty)
	}
}

// checkWithGhost checks each process of a projection, from some depth on, with the ghost of a visit.
func (s *Search) checkWithGhost(v *visit, n mdd.Node, depth int) {
	ghost := v.entry.ghost
	s.once(n, tagWithGhost|ghost, func(e mdd.Edge) {
		s.checkOnce(e.Value(), tagWithGhost|ghost, func() {
			s.record(s.sys.CheckOne(e.Value(), ghost), finding{visit: v, culprits: []outlined{{s.order[depth], e.Value()}}})
		})
		s.checkWithGhost(v, e.Child(), depth+1)
	})
}

// checkPairsWithin checks each pair of processes in a projection, from some depth on.
func (s *Search) checkPairsWithin(v *visit, n mdd.Node, depth int) {
	s.once(n, tagPairs, func(e mdd.Edge) {
		s.checkWithProcess(v, outlined{s.order[depth], e.Value()}, e.Child(), depth+1)
		s.checkPairsWithin(v, e.Child(), depth+1)
	})
}

// checkWithProcess checks each process of a projection, from some depth on, with one above it.
func (s *Search) checkWithProcess(v *visit, above outlined, n mdd.Node, depth int) {
	s.once(n, tagWithProcess|above.state, func(e mdd.Edge) {
		a, b := above, outlined{s.order[depth], e.Value()}
		if a.process > b.process {
			a, b = b, a
		}
		s.checkOnce(a.state, tagWithProcess|b.state, func() {
			s.record(s.sys.CheckPair(a.state, b.state), finding{visit: v, culprits: []outlined{a, b}})
		})
		s.checkWithProcess(v, above, e.Child(), depth+1)
	})
}

// withOutline returns the tuples of a node of level k in which a process has some checked outline.
func (s *Search) withOutline(n mdd.Node, k int, want outlined, known map[mdd.Node]mdd.Node) mdd.Node {
	if kept, ok := known[n]; ok {
		return kept
	}
	l, mark := s.levels[k], s.forest.Begin()
	for _, e := range s.forest.Edges(n) {
		if l.process != want.process {
			s.forest.Add(e.Value(), s.withOutline(e.Child(), k+1, want, known))
		} else if s.representative(l.process, l.states[e.Value()], contract.SightChecked) == want.state {
			s.forest.Add(e.Value(), e.Child())
		}
	}
	known[n] = s.forest.End(mark)
	return known[n]
}
