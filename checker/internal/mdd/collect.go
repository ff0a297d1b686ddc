package mdd

import "iter"

// Collect frees every node that the roots do not lead to, and empties the caches. It moves the other nodes together, and
// updates the roots. roots is iterated twice, and must not yield an address twice. No operation may be in progress,
// except one that a panic has ended.
func (f *Forest) Collect(roots iter.Seq[*Node]) {
	for root := range roots {
		f.markLive(*root)
	}
	f.assignPositions()
	for root := range roots {
		*root = f.newPosition(*root)
	}
	f.moveNodes()
	for _, c := range f.caches {
		clear(c.words)
	}
	f.stack = f.stack[:0]
}

func (f *Forest) markLive(n Node) {
	if header := f.header(n); n >= firstNode && *header&liveFlag == 0 {
		*header |= liveFlag
		for _, e := range f.Edges(n) {
			f.markLive(e.Child())
		}
	}
}

// liveNodes yields each marked node, with its header and edges, in the order of their positions. The caller may
// overwrite the node that it is given, and all memory before it.
func (f *Forest) liveNodes(yield func(words []Edge) bool) {
	for at := uint64(firstNode); at < f.next; {
		page, offset := f.pages[at/pageWords], at%pageWords
		size := 1 + uint64(page[offset]&edgeCountMask)
		if page[offset]&liveFlag != 0 && !yield(page[offset:offset+size]) {
			return
		}
		at += size
	}
}

// assignPositions writes the new position of each live node into its header, and those of its children into its edges.
// The children come first, so theirs are known by then.
func (f *Forest) assignPositions() {
	next := uint64(firstNode)
	for words := range f.liveNodes {
		next = placeFor(next, uint64(len(words)))
		words[0] |= Edge(next) << 32
		next += uint64(len(words))
		for i, e := range words[1:] {
			words[1+i] = NewEdge(e.Value(), f.newPosition(e.Child()))
		}
	}
}

func (f *Forest) newPosition(n Node) Node {
	if n < firstNode {
		return n
	}
	return Node(*f.header(n) >> 32)
}

// moveNodes moves each live node to its new position, which is never a later one, and builds the index again.
func (f *Forest) moveNodes() {
	clear(f.index)
	f.indexed = 0
	next := uint64(firstNode)
	for words := range f.liveNodes {
		to := uint64(words[0] >> 32)
		words[0] &= closedFlag | edgeCountMask
		f.skip(next, to)
		copy(f.pages[to/pageWords][to%pageWords:], words)
		f.enter(hashOf(f.Edges(Node(to)))<<32 | to)
		f.indexed++
		next = to + uint64(len(words))
	}
	f.next, f.nextPoll = next, next
	f.freePagesFrom(next/pageWords + 1)
}
