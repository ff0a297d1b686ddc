package sets

import (
	"errors"

	"github.com/quorate/quorate/checker/internal/mdd"
)

// firing follows steps, op by op, from one edge of the level top. An op at that level changes the edge's value, and one at a
// lower level its child. An op at a higher level ends the attempt, which is repeated when that level is fired.
type firing struct {
	// top is anyTop if the edge leads to a whole diagram.
	top   int
	first *op
	// todo is a stack of the ops that the step still needs, and trail lists those that it has passed.
	todo  []*op
	trail []passed
	// results receives the end of each complete step, unless visit is set. That may read the trail.
	results []result
	visit   func(result)
}

// passed is an op that has succeeded on the child before, with an effect.
type passed struct {
	op     *op
	effect uint32
	before mdd.Node
}

// result holds the states after some steps, and the label of what these do to the key.
type result struct {
	label uint32
	edge  mdd.Edge
}

// maxTrail ends an exchange of immediate messages that would never end. The ordinary search allows less.
const maxTrail = 80

// fire returns the results of the steps of a phase that begin with an edge of level k, and have that level as their highest.
// The edge's child must have been fired in the same phase, since that is how this level learns of its steps. The list is
// valid until the next call.
func (s *Search) fire(k int, from mdd.Edge, p phase) []result {
	f, l := &s.firing, s.levels[k]
	f.top, f.results, f.visit = k, f.results[:0], nil
	for i := 0; i < len(l.firsts[p]); i++ { // the list may grow
		first := l.firsts[p][i]
		if isBlocked := first.part.conn != 0 && first.part.top == k && s.isBusy(l.bags[from.Value()], first.part.conn); !isBlocked {
			s.begin(first, from)
		}
	}
	return f.results
}

// fireWhole calls visit for the result of each step of a phase that begins at level k of a whole diagram. It serves the rare
// work that needs trails.
func (s *Search) fireWhole(set mdd.Node, k int, p phase, visit func(result)) {
	s.firing.top, s.firing.visit = anyTop, visit
	s.begin(s.startOp(k, p, part{top: anyTop}), mdd.NewEdge(0, set))
}

// listFirst records that steps which begin with an op may have level k as their highest.
func (s *Search) listFirst(o *op, k int) {
	if o.listedAt&(1<<k) == 0 {
		o.listedAt |= 1 << k
		firsts := &s.levels[k].firsts[o.phase()]
		*firsts = append(*firsts, o)
	}
}

func (s *Search) begin(first *op, from mdd.Edge) {
	f := &s.firing
	f.first, f.todo, f.trail = first, f.todo[:0], f.trail[:0]
	s.apply(first, from)
}

// apply continues a step with each move of an op.
func (s *Search) apply(o *op, at mdd.Edge) {
	switch top := s.firing.top; {
	case o.level < top:
		s.listFirst(s.firing.first, o.level)
	case o.level == top:
		for _, m := range s.movesOf(o, at.Value()) {
			s.proceed(passed{o, m.effect, at.Child()}, mdd.NewEdge(m.next, at.Child()))
		}
	case o.changesNothing(s.levels[o.level]):
		s.applyNext(at)
	default:
		for _, image := range s.forest.Edges(s.images(at.Child(), top+1, o)) {
			s.proceed(passed{o, image.Value(), at.Child()}, mdd.NewEdge(at.Value(), image.Child()))
		}
	}
}

// changesNothing reports whether an op only requires one free connection, at a level that has never held a message.
func (o *op) changesNothing(l *level) bool {
	return o.kind == opSend && o.isImmediate[0] && o.messages[1] == 0 && len(l.bags) == 1
}

// proceed continues a step after a move. It leaves the stacks as it has found them.
func (s *Search) proceed(p passed, at mdd.Edge) {
	f := &s.firing
	if len(f.trail) == maxTrail {
		panic(errors.New("checker: one step leads to an exchange of immediate messages that does not end"))
	}
	f.trail = append(f.trail, p)
	if p.effect == stopped {
		f.visit(result{edge: at})
	} else {
		then, depth := &s.effects.values[p.effect].then, len(f.todo)
		for i := len(then) - 1; i >= 0; i-- {
			if then[i] != nil {
				f.todo = append(f.todo, then[i])
			}
		}
		s.applyNext(at)
		f.todo = f.todo[:depth]
	}
	f.trail = f.trail[:len(f.trail)-1]
}

// applyNext continues a step with the next op that it needs, or completes it.
func (s *Search) applyNext(at mdd.Edge) {
	f := &s.firing
	if len(f.todo) == 0 {
		s.complete(at)
		return
	}
	o := f.todo[len(f.todo)-1]
	f.todo = f.todo[:len(f.todo)-1]
	if o.mayBeLost {
		s.applyNext(at)
	}
	s.apply(o, at)
	f.todo = append(f.todo, o)
}

// complete ends a step. Only now do its actions and goals count, since any op could have disabled it.
func (s *Search) complete(at mdd.Edge) {
	f := &s.firing
	r, readsTop := result{edge: at}, false
	for _, p := range f.trail {
		e := &s.effects.values[p.effect]
		if e.news != 0 {
			n := &s.news.values[e.news-1]
			s.found.Taken[n.action], s.found.Reached = true, s.found.Reached.Or(n.reached)
		}
		if e.change != 0 {
			r.label = s.labels.number(label{r.label, e.change})
		}
		readsTop = readsTop || p.op.level == f.top
	}
	switch {
	case f.first.filter == loudMoves && r.label == 0: // the step has turned out to be quiet
	case f.visit != nil:
		f.visit(r)
	case readsTop: // otherwise a lower level has taken the step
		f.results = append(f.results, r)
	}
}

// images applies an op to a node of level k, which is the op's level or a higher one. It returns a list with an edge from
// each effect to the set that results.
func (s *Search) images(n mdd.Node, k int, o *op) mdd.Node {
	if list, ok := s.imageCache.Get(n, o.id); ok {
		return list
	}
	byEffect := &s.levels[k].groups
	byEffect.Reset()
	for _, e := range s.forest.Edges(n) {
		if k == o.level {
			for _, m := range s.movesOf(o, e.Value()) {
				byEffect.Add(m.effect, mdd.NewEdge(m.next, e.Child()))
			}
			continue
		}
		for _, image := range s.forest.Edges(s.images(e.Child(), k+1, o)) {
			byEffect.Add(image.Value(), mdd.NewEdge(e.Value(), image.Child()))
		}
	}
	return s.imageCache.Put(n, o.id, byEffect.List(s.forest))
}

// sources returns the states from which the step that fireWhole is visiting leads into some of its results.
func (s *Search) sources(results mdd.Node) mdd.Node {
	for i := len(s.firing.trail) - 1; i >= 0; i-- {
		p := &s.firing.trail[i]
		results = s.preimage(p, p.before, results, 0, map[[2]mdd.Node]mdd.Node{})
	}
	return results
}

// preimage returns the part of a node of level k that a passed op takes into the set after.
func (s *Search) preimage(p *passed, before, after mdd.Node, k int, known map[[2]mdd.Node]mdd.Node) mdd.Node {
	if n, ok := known[[2]mdd.Node{before, after}]; ok || after == mdd.Empty {
		return n
	}
	mark := s.forest.Begin()
	for _, e := range s.forest.Edges(before) {
		kept := mdd.Empty
		if k < p.op.level {
			kept = s.preimage(p, e.Child(), s.forest.Child(after, e.Value()), k+1, known)
		} else {
			for _, m := range s.movesOf(p.op, e.Value()) {
				if m.effect == p.effect {
					kept = s.forest.Union(kept, s.forest.Intersection(s.forest.Child(after, m.next), e.Child()))
				}
			}
		}
		s.forest.Add(e.Value(), kept)
	}
	n := s.forest.End(mark)
	known[[2]mdd.Node{before, after}] = n
	return n
}
