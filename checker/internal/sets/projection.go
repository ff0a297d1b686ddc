package sets

// This file reduces a set of states to the parts that a property reads.

import "github.com/quorate/quorate/checker/internal/mdd"

// projection drops the messages of a set, and replaces each process state by an image. The values of a projected diagram are those
// images, and its levels are the processes of space.order.
type projection struct {
	space  *space
	forest *mdd.Forest
	cache  *mdd.Cache
	image  func(process int, state uint32) uint32
}

func newProjection(sp *space, forest *mdd.Forest, image func(process int, state uint32) uint32) *projection {
	return &projection{sp, forest, forest.NewCache(), image}
}

// of projects a node of level k.
func (p *projection) of(n mdd.Node, k int) mdd.Node {
	if k == p.space.pool {
		return mdd.Unit
	}
	if known, ok := p.cache.Get(n, 0); ok {
		return known
	}
	l, all := p.space.levels[k], mdd.Empty
	l.groups.Reset()
	for _, e := range p.forest.Edges(n) {
		child := p.of(e.Child(), k+1)
		if l.process == noProcess {
			all = p.forest.Union(all, child)
		} else {
			l.groups.Add(0, mdd.NewEdge(p.image(l.process, l.states[e.Value()]), child))
		}
	}
	return p.cache.Put(n, 0, p.forest.Union(all, l.groups.Only(p.forest)))
}

// having returns the tuples of a whole set in which a process has some image.
func (p *projection) having(set mdd.Node, process int, image uint32) mdd.Node {
	known := map[mdd.Node]mdd.Node{}
	var keep func(n mdd.Node, k int) mdd.Node
	keep = func(n mdd.Node, k int) mdd.Node {
		if kept, ok := known[n]; ok {
			return kept
		}
		l, mark := p.space.levels[k], p.forest.Begin()
		for _, e := range p.forest.Edges(n) {
			if l.process != process {
				p.forest.Add(e.Value(), keep(e.Child(), k+1))
			} else if p.image(process, l.states[e.Value()]) == image {
				p.forest.Add(e.Value(), e.Child())
			}
		}
		known[n] = p.forest.End(mark)
		return known[n]
	}
	return keep(set, 0)
}
