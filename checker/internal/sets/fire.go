package sets

// This file applies the steps of a System to a whole set of states at once.

import (
	"errors"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// stepper takes steps from whole sets.
type stepper struct {
	info       *contract.Info
	space      *space
	translator *translator
	forest     *mdd.Forest
	found      *Found
	labels     numbering[label]

	closureCache, stepCache, imageCache, exitCache *mdd.Cache
	// rareCache serves the operations that a search spends little time in.
	rareCache *mdd.Cache

	// Scratch space.
	firing    firing
	nextEdges []mdd.Edge
}

// These tags tell the entries of rareCache apart.
const (
	tagIdle = iota + 1
	tagQuietImage
)

func newStepper(t *translator, forest *mdd.Forest) *stepper {
	st := &stepper{
		info: t.info, space: t.space, translator: t, forest: forest, found: t.found,
		closureCache: forest.NewCache(), stepCache: forest.NewCache(), imageCache: forest.NewCache(), exitCache: forest.NewCache(),
		rareCache: forest.NewCache(),
	}
	st.labels.number(label{})
	return st
}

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
func (st *stepper) fire(k int, from mdd.Edge, p phase) []result {
	f, l := &st.firing, st.space.levels[k]
	f.top, f.results, f.visit = k, f.results[:0], nil
	for i := 0; i < len(l.firsts[p]); i++ { // the list may grow
		first := l.firsts[p][i]
		if isBlocked := first.part.conn != 0 && first.part.top == k && st.space.isBusy(l.bags[from.Value()], first.part.conn); !isBlocked {
			st.begin(first, from)
		}
	}
	return f.results
}

// fireWhole calls visit for the result of each step of a phase that begins at level k of a whole diagram. It serves the rare
// work that needs trails.
func (st *stepper) fireWhole(set mdd.Node, k int, p phase, visit func(result)) {
	st.firing.top, st.firing.visit = anyTop, visit
	st.begin(st.translator.startOp(k, p, part{top: anyTop}), mdd.NewEdge(0, set))
}

func (st *stepper) begin(first *op, from mdd.Edge) {
	f := &st.firing
	f.first, f.todo, f.trail = first, f.todo[:0], f.trail[:0]
	st.apply(first, from)
}

// apply continues a step with each move of an op.
func (st *stepper) apply(o *op, at mdd.Edge) {
	switch top := st.firing.top; {
	case o.level < top:
		st.translator.listFirst(st.firing.first, o.level)
	case o.level == top:
		for _, m := range st.translator.movesOf(o, at.Value()) {
			st.proceed(passed{o, m.effect, at.Child()}, mdd.NewEdge(m.next, at.Child()))
		}
	case o.changesNothing(st.space.levels[o.level]):
		st.applyNext(at)
	default:
		for _, image := range st.forest.Edges(st.images(at.Child(), top+1, o)) {
			st.proceed(passed{o, image.Value(), at.Child()}, mdd.NewEdge(at.Value(), image.Child()))
		}
	}
}

// changesNothing reports whether an op only requires one free connection, at a level that has never held a message.
func (o *op) changesNothing(l *level) bool {
	return o.kind == opSend && o.isImmediate[0] && o.messages[1] == 0 && len(l.bags) == 1
}

// proceed continues a step after a move. It leaves the stacks as it has found them.
func (st *stepper) proceed(p passed, at mdd.Edge) {
	f := &st.firing
	if len(f.trail) == maxTrail {
		panic(errors.New("checker: one step leads to an exchange of immediate messages that does not end"))
	}
	f.trail = append(f.trail, p)
	if p.effect == stopped {
		f.visit(result{edge: at})
	} else {
		then, depth := &st.translator.effects.values[p.effect].then, len(f.todo)
		for i := len(then) - 1; i >= 0; i-- {
			if then[i] != nil {
				f.todo = append(f.todo, then[i])
			}
		}
		st.applyNext(at)
		f.todo = f.todo[:depth]
	}
	f.trail = f.trail[:len(f.trail)-1]
}

// applyNext continues a step with the next op that it needs, or completes it.
func (st *stepper) applyNext(at mdd.Edge) {
	f := &st.firing
	if len(f.todo) == 0 {
		st.complete(at)
		return
	}
	o := f.todo[len(f.todo)-1]
	f.todo = f.todo[:len(f.todo)-1]
	if o.mayBeLost {
		st.applyNext(at)
	}
	st.apply(o, at)
	f.todo = append(f.todo, o)
}

// complete ends a step. Only now do its actions and goals count, since any op could have disabled it.
func (st *stepper) complete(at mdd.Edge) {
	f := &st.firing
	r, readsTop := result{edge: at}, false
	for _, p := range f.trail {
		e := &st.translator.effects.values[p.effect]
		if e.news != 0 {
			n := &st.translator.news.values[e.news-1]
			st.found.Taken[n.action], st.found.Reached = true, st.found.Reached.Or(n.reached)
		}
		if e.change != 0 {
			r.label = st.labels.number(label{r.label, e.change})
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
func (st *stepper) images(n mdd.Node, k int, o *op) mdd.Node {
	if list, ok := st.imageCache.Get(n, o.id); ok {
		return list
	}
	byEffect := &st.space.levels[k].groups
	byEffect.Reset()
	for _, e := range st.forest.Edges(n) {
		if k == o.level {
			for _, m := range st.translator.movesOf(o, e.Value()) {
				byEffect.Add(m.effect, mdd.NewEdge(m.next, e.Child()))
			}
			continue
		}
		for _, image := range st.forest.Edges(st.images(e.Child(), k+1, o)) {
			byEffect.Add(image.Value(), mdd.NewEdge(e.Value(), image.Child()))
		}
	}
	return st.imageCache.Put(n, o.id, byEffect.List(st.forest))
}

// sources returns the states from which the step that fireWhole is visiting leads into some of its results.
func (st *stepper) sources(results mdd.Node) mdd.Node {
	for i := len(st.firing.trail) - 1; i >= 0; i-- {
		p := &st.firing.trail[i]
		results = st.preimage(p, p.before, results, 0, map[[2]mdd.Node]mdd.Node{})
	}
	return results
}

// preimage returns the part of a node of level k that a passed op takes into the set after.
func (st *stepper) preimage(p *passed, before, after mdd.Node, k int, known map[[2]mdd.Node]mdd.Node) mdd.Node {
	if n, ok := known[[2]mdd.Node{before, after}]; ok || after == mdd.Empty {
		return n
	}
	mark := st.forest.Begin()
	for _, e := range st.forest.Edges(before) {
		kept := mdd.Empty
		if k < p.op.level {
			kept = st.preimage(p, e.Child(), st.forest.Child(after, e.Value()), k+1, known)
		} else {
			for _, m := range st.translator.movesOf(p.op, e.Value()) {
				if m.effect == p.effect {
					kept = st.forest.Union(kept, st.forest.Intersection(st.forest.Child(after, m.next), e.Child()))
				}
			}
		}
		st.forest.Add(e.Value(), kept)
	}
	n := st.forest.End(mark)
	known[[2]mdd.Node{before, after}] = n
	return n
}
