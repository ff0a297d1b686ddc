package sets

import "slices"

// This file decides only the order of the visits. Any order finds the same states. A good one visits a key once, after all
// keys that lead to it.

// queue holds the keys that await a visit, by rank.
type queue struct {
	byRank [][]*keyEntry
	lowest int // no list before this one has an entry
	length int
}

func (q *queue) push(e *keyEntry, rank int) {
	list := grownTo(&q.byRank, uint32(rank))
	*list, q.lowest, q.length = append(*list, e), min(q.lowest, rank), q.length+1
}

// nextKey removes a key of the lowest rank from the queue, or returns nil. A key whose rank has risen meanwhile waits longer.
func (kt *keyTable) nextKey() *keyEntry {
	for q := &kt.queue; q.length > 0; {
		list := q.byRank[q.lowest]
		if len(list) == 0 {
			q.lowest++
			continue
		}
		e := list[0]
		q.byRank[q.lowest], q.length = list[1:], q.length-1
		if rank := kt.rank(&e.key); rank > q.lowest {
			q.push(e, rank)
			continue
		}
		return e
	}
	return nil
}

// rank estimates the longest path to a key. A step of a budget outweighs the others, since nothing undoes it.
func (kt *keyTable) rank(k *key) int {
	const budgetWeight = 64
	rank := kt.ranks.ghosts.depthOf(k.ghost)
	for _, outline := range k.watched {
		rank += kt.ranks.watched.depthOf(outline)
	}
	for _, spent := range k.spent {
		rank += budgetWeight * int(spent)
	}
	return rank
}

// depths is an acyclic graph of the changes that were seen in one part of the keys. It keeps the length of the longest path to
// each value.
type depths []vertex

type vertex struct {
	depth int
	// next has the successors. closing has those that were left out, since they would close a cycle.
	next, closing []uint32
}

func (d depths) depthOf(value uint32) int {
	if int(value) >= len(d) {
		return 0
	}
	return d[value].depth
}

// connect adds a change to the graph.
func (d *depths) connect(from, to uint32) {
	grownTo((*[]vertex)(d), max(from, to))
	v := &(*d)[from]
	switch {
	case from == to || slices.Contains(v.next, to) || slices.Contains(v.closing, to):
	case d.reaches(to, from, map[uint32]bool{}):
		v.closing = append(v.closing, to)
	default:
		v.next = append(v.next, to)
		d.deepen(to, v.depth+1)
	}
}

func (d depths) reaches(from, to uint32, seen map[uint32]bool) bool {
	if d[from].depth >= d[to].depth || seen[from] { // the depth rises along every path
		return from == to
	}
	seen[from] = true
	return slices.ContainsFunc(d[from].next, func(next uint32) bool { return d.reaches(next, to, seen) })
}

func (d depths) deepen(value uint32, depth int) {
	if v := &d[value]; v.depth < depth {
		v.depth = depth
		for _, next := range v.next {
			d.deepen(next, depth+1)
		}
	}
}
