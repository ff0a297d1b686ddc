package sets

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// A path is traced back from one state. The first visit that has the state got it from its arrivals, by quiet steps, and each
// arrival comes from an earlier visit. So the walk back ends, in an initial state. The path need not be a shortest one.

// finding is the first violation of a property.
type finding struct {
	visit *visit
	// culprits are the processes that violate an invariant. If there are none, step is the violation.
	culprits []outlined
	step     arrival
}

var errNoOrigin = errors.New("checker: a state of the sets has no predecessor, which is a bug in the search by sets")

// record keeps a finding for each property that was not violated before.
func (s *Search) record(violated contract.PropSet, f finding) {
	for property := range violated.And(s.opt.Selected).Without(s.found.Violated).All() {
		s.found.Violated, s.findings[property] = s.found.Violated.With(property), f
	}
}

// PathToViolation returns the states of a behaviour whose last state or step violates a property of Found.Violated, or nil if the
// search is canceled. A violation is worth more than the limit on memory, so this lifts it.
func (s *Search) PathToViolation(property int) (path []State) {
	s.opt.Memory = 0
	s.interruptible(func() { path = s.pathToFinding(s.findings[property]) })
	return path
}

func (s *Search) pathToFinding(f finding) []State {
	if f.culprits == nil {
		target, _ := s.follow(f.visit.entry.key, f.step.label, f.step.budget)
		after := s.example(s.arrivedBy(f.step))
		return s.pathTo(f.visit.entry, s.predecessor(f.visit.set, leaving(f.step.budget), f.step.label, after), s.stateOf(target, after))
	}
	bad := f.visit.set
	for _, culprit := range f.culprits {
		bad = s.withOutline(bad, 0, culprit, map[mdd.Node]mdd.Node{})
	}
	return s.pathTo(f.visit.entry, s.example(bad))
}

// maxStuckSteps limits the quiet steps within one key on the path to a stuck state. Each costs an image of a whole set, and the
// verdict does not need that path.
const maxStuckSteps = 256

// PathToStuck returns the states of a behaviour that ends in a stuck state. It returns nil if there is none, or if the path
// exceeds a limit.
func (s *Search) PathToStuck() (path []State) {
	i := slices.IndexFunc(s.entries, func(e *keyEntry) bool { return e.counts.Stuck > 0 })
	if i < 0 {
		return nil
	}
	s.maxLayers = maxStuckSteps
	defer func() { s.maxLayers = 0 }()
	s.attempt(func() {
		e := s.entries[i]
		stuck, _ := s.deadEnds(&e.key, e.set)
		path = s.pathTo(e, s.example(stuck))
	})
	return path
}

// example returns the tuple with the smallest values, which tend to be the nearest to the initial states.
func (s *Search) example(set mdd.Node) []uint32 {
	return s.forest.Pick(set, func(int) int { return 0 })
}

// pathTo returns a path to a tuple of an entry, followed by some more states.
func (s *Search) pathTo(e *keyEntry, tuple []uint32, more ...State) []State {
	back := append(more, s.stateOf(e.key, tuple)) // the path in reverse
	for {
		s.collectIfDue()
		v := e.visits[slices.IndexFunc(e.visits, func(v *visit) bool { return s.forest.Contains(v.set, tuple) })]
		layers := s.layersUpTo(v, tuple)
		for _, layer := range slices.Backward(layers[:len(layers)-1]) {
			tuple = s.predecessor(layer, quiet, 0, tuple)
			back = append(back, s.stateOf(e.key, tuple))
		}
		a, undo := s.arrivalOf(v, back[len(back)-1])
		for i := range back {
			back[i] = s.renamedState(undo[1], s.renamedState(undo[0], back[i]))
		}
		if a.from == nil {
			slices.Reverse(back)
			return back
		}
		e, tuple = a.from.entry, s.predecessor(a.from.set, leaving(a.budget), a.label, s.tupleOf(&back[len(back)-1]))
		back = append(back, s.stateOf(e.key, tuple))
	}
}

// arrivedBy computes the tuples of an arrival again, before its renaming.
func (s *Search) arrivedBy(a arrival) mdd.Node {
	if a.from == nil {
		return s.forest.Tuple(s.tupleOf(&s.initial[a.label]))
	}
	for _, exit := range s.forest.Edges(s.exits(a.from.set, 0, a.budget)) {
		if exit.Value() == a.label {
			return exit.Child()
		}
	}
	panic(errNoOrigin)
}

// layersUpTo searches breadth first from the arrivals of a visit, by quiet steps, until the last layer has a tuple.
func (s *Search) layersUpTo(v *visit, tuple []uint32) []mdd.Node {
	var arrived []mdd.Node
	for _, a := range v.arrivals {
		set := grownTo(&arrived, uint32(a.renaming))
		*set = s.forest.Union(*set, s.arrivedBy(a))
	}
	// Each layer includes those before it, which gives smaller diagrams than the new tuples alone.
	layers := []mdd.Node{s.joined(v.entry, arrived)}
	for last := layers[0]; !s.forest.Contains(last, tuple); layers = append(layers, last) {
		if len(layers) == s.maxLayers {
			panic(interruption(longPath))
		}
		if last = s.forest.Union(last, s.quietImage(last, 0)); last == layers[len(layers)-1] {
			panic(errNoOrigin)
		}
	}
	return layers
}

// quietImage returns the tuples that follow a node of level k by one quiet step.
func (s *Search) quietImage(n mdd.Node, k int) mdd.Node {
	if n == mdd.Unit {
		return mdd.Empty
	}
	if image, ok := s.inspectionCache.Get(n, tagQuietImage); ok {
		return image
	}
	image := &s.levels[k].groups
	image.Reset()
	for _, e := range s.forest.Edges(n) {
		if below := s.quietImage(e.Child(), k+1); below != mdd.Empty {
			image.Add(0, mdd.NewEdge(e.Value(), below))
		}
		for _, next := range s.forest.Edges(s.quietSteps(k, e)) {
			image.Add(0, next)
		}
	}
	return s.inspectionCache.Put(n, tagQuietImage, image.Only(s.forest))
}

// arrivalOf returns the first arrival of a visit that has brought a state, and the two renamings that take the state back to
// how it arrived.
func (s *Search) arrivalOf(v *visit, state State) (arrival, [2]renaming) {
	for _, a := range v.arrivals {
		arrived := s.arrivedBy(a)
		for _, fixing := range append([]renaming{0}, v.entry.fixing...) {
			undo := [2]renaming{fixing, s.inverse(a.renaming)}
			if original := s.renamedState(undo[1], s.renamedState(undo[0], state)); s.forest.Contains(arrived, s.tupleOf(&original)) {
				return a, undo
			}
		}
	}
	panic(errNoOrigin)
}

// predecessor returns a tuple of a set from which a step of a phase, with some label, leads to the tuple after.
func (s *Search) predecessor(set mdd.Node, p phase, label uint32, after []uint32) (before []uint32) {
	for k := range s.levels {
		s.fireWhole(set, k, p, func(r result) {
			if before == nil && r.label == label && s.forest.Contains(r.edge.Child(), after) {
				before = s.example(s.sources(s.forest.Tuple(after)))
			}
		})
		if before != nil {
			return before
		}
	}
	panic(errNoOrigin)
}
