package mdd

import "slices"

// Groups builds several nodes at once, one for each label, from edges that arrive in any order. Labels are small
// numbers. The zero value is ready for [Groups.Reset].
type Groups struct {
	groups []group
	// position has the index in groups of each label. An entry is valid only if that group has the label.
	position []uint32
	list     []Edge
}

type group struct {
	label uint32
	// isMixed is set if the values are not strictly ascending.
	isMixed bool
	edges   []Edge
}

// Reset removes all edges.
func (g *Groups) Reset() { g.groups = g.groups[:0] }

// Add adds tuples to the set of a label. The edge must not lead to Empty.
func (g *Groups) Add(label uint32, e Edge) {
	if int(label) >= len(g.position) {
		g.position = append(g.position, make([]uint32, int(label)+1)...)
	}
	i := int(g.position[label])
	if i < len(g.groups) && g.groups[i].label == label {
		to := &g.groups[i]
		to.isMixed = to.isMixed || e.Value() <= to.edges[len(to.edges)-1].Value()
		to.edges = append(to.edges, e)
		return
	}
	i = len(g.groups)
	g.position[label], g.groups = uint32(i), slices.Grow(g.groups, 1)[:i+1] // keeps the memory of an earlier group
	g.groups[i] = group{label: label, edges: append(g.groups[i].edges[:0], e)}
}

// List returns a [Forest.List] with an edge from each label to its set.
func (g *Groups) List(f *Forest) Node {
	g.list = g.list[:0]
	for i := range g.groups {
		g.list = append(g.list, NewEdge(g.groups[i].label, g.groups[i].node(f)))
	}
	return f.List(g.list)
}

// Only returns the set of the only label, or Empty if nothing was added.
func (g *Groups) Only(f *Forest) Node {
	if len(g.groups) == 0 {
		return Empty
	}
	return g.groups[0].node(f)
}

func (g *group) node(f *Forest) Node {
	if !g.isMixed {
		return f.Make(g.edges)
	}
	slices.Sort(g.edges)
	merged := g.edges[:1]
	for _, e := range g.edges[1:] {
		if last := &merged[len(merged)-1]; last.Value() == e.Value() {
			*last = NewEdge(e.Value(), f.Union(last.Child(), e.Child()))
		} else {
			merged = append(merged, e)
		}
	}
	return f.Make(merged)
}
