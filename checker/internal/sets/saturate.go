package sets

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/mdd"
)

// A node of level k is closed if no quiet step that touches only k and lower levels leads out of it. Its children are then
// closed too. This file closes nodes from the bottom up, which is Ciardo's saturation.

// closing is the node that saturate is building at some level.
type closing struct {
	// base is the closed node that it began with. edges has, by value, each edge that may differ from the base's.
	base  mdd.Node
	edges []openEdge
	// round identifies the call. An entry of edges from another round is not in use.
	round uint64
	// opened lists the values of this round. waiting has those with arrivals, in descending order.
	opened, waiting []uint32
}

// openEdge has a closed child whose steps were taken, and the tuples that have yet to join it.
type openEdge struct {
	round          uint64
	child, arrived mdd.Node
}

// saturate returns the smallest closed node of level k that includes a closed node and some more tuples. Only the edges that
// gain tuples are fired again.
func (st *stepper) saturate(closed, more mdd.Node, k int) mdd.Node {
	if more == closed || more == mdd.Empty {
		return closed
	}
	if st.forest.IsClosed(more) {
		return st.forest.Union(closed, more)
	}
	if n, ok := st.closureCache.Get(more, uint32(closed)); ok {
		return n
	}
	c := &st.space.levels[k].closing
	c.base, c.round, c.opened, c.waiting = closed, c.round+1, c.opened[:0], c.waiting[:0]
	for _, e := range slices.Backward(st.forest.Edges(more)) {
		c.add(st.forest, e)
	}
	// The smallest value comes first. It was found first, and so tends to lead to the others.
	for len(c.waiting) > 0 {
		value := c.waiting[len(c.waiting)-1]
		c.waiting = c.waiting[:len(c.waiting)-1]
		e := &c.edges[value]
		child := st.saturate(e.child, e.arrived, k+1)
		e.arrived = mdd.Empty
		if child == e.child {
			continue
		}
		e.child = child
		for _, next := range st.forest.Edges(st.quietSteps(k, mdd.NewEdge(value, child))) {
			c.add(st.forest, next)
		}
	}
	n := c.node(st.forest, more)
	st.forest.MarkClosed(n)
	return st.closureCache.Put(more, uint32(closed), n)
}

// add queues the tuples of an edge.
func (c *closing) add(f *mdd.Forest, more mdd.Edge) {
	value := more.Value()
	e := grownTo(&c.edges, value)
	if e.round != c.round {
		*e = openEdge{round: c.round, child: f.Child(c.base, value)}
		c.opened = append(c.opened, value)
	}
	if more.Child() == e.child {
		return
	}
	if e.arrived == mdd.Empty {
		c.waiting = append(c.waiting, value)
		for i := len(c.waiting) - 1; i > 0 && c.waiting[i-1] < value; i-- {
			c.waiting[i], c.waiting[i-1] = c.waiting[i-1], value
		}
	}
	e.arrived = f.Union(e.arrived, more.Child())
}

// node returns the base with the opened edges. It often equals the base, or the node like.
func (c *closing) node(f *mdd.Forest, like mdd.Node) mdd.Node {
	slices.Sort(c.opened)
	base, mark := f.Edges(c.base), f.Begin()
	for _, value := range c.opened {
		for ; len(base) > 0 && base[0].Value() <= value; base = base[1:] {
			if base[0].Value() < value {
				f.Add(base[0].Value(), base[0].Child())
			}
		}
		f.Add(value, c.edges[value].child)
	}
	for _, e := range base {
		f.Add(e.Value(), e.Child())
	}
	return f.EndLike(mark, c.base, like)
}

// quietSteps returns a list of the edges that follow an edge of level k by one quiet step whose highest level is k.
func (st *stepper) quietSteps(k int, from mdd.Edge) mdd.Node {
	if list, ok := st.stepCache.Get(from.Child(), from.Value()); ok {
		return list
	}
	st.nextEdges = st.nextEdges[:0]
	for _, r := range st.fire(k, from, quiet) {
		if r.edge != from && !slices.Contains(st.nextEdges, r.edge) {
			st.nextEdges = append(st.nextEdges, r.edge)
		}
	}
	return st.stepCache.Put(from.Child(), from.Value(), st.forest.List(st.nextEdges))
}

// exits takes the steps of budget b that are not quiet, from a node of level k. It returns a list with an edge from each
// label to the set that results.
func (st *stepper) exits(n mdd.Node, k int, b contract.Budget) mdd.Node {
	if n == mdd.Unit {
		return mdd.Empty
	}
	if list, ok := st.exitCache.Get(n, uint32(b)); ok {
		return list
	}
	byLabel := &st.space.levels[k].groups
	byLabel.Reset()
	for _, e := range st.forest.Edges(n) {
		for _, below := range st.forest.Edges(st.exits(e.Child(), k+1, b)) {
			byLabel.Add(below.Value(), mdd.NewEdge(e.Value(), below.Child()))
		}
		for _, r := range st.fire(k, e, leaving(b)) {
			byLabel.Add(r.label, r.edge)
		}
	}
	return st.exitCache.Put(n, uint32(b), byLabel.List(st.forest))
}
