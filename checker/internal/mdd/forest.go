// Package mdd stores sets of tuples as multi-valued decision diagrams.
//
// A node is a set of tuples of one length. It has an edge for each first value, which leads to the set of the
// remainders. This diagram holds (0 5), (0 6), (1 5) and (1 6), and stores {5, 6} once:
//
//	[ 0  1 ]
//	  │  │
//	[ 5  6 ]
//	  │  │
//	  Unit
//
// These invariants hold:
//
//   - Equal sets are the same node, so comparing two sets compares two numbers.
//   - No level is skipped, so a node determines the length of its tuples. Caches rely on that.
//   - A node's edges are sorted by value, and none leads to [Empty].
//   - A node lies after its children in memory. [Forest.Collect] relies on that.
//
// The package knows nothing of states or steps. Nothing in it is safe for concurrent use.
package mdd

import (
	"errors"
	"slices"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/store"
)

// Node is a set of tuples. It is the position of a header word, which the node's edges follow.
type Node uint32

// The two nodes without edges.
const (
	Empty Node = iota // no tuple
	Unit              // only the tuple of length 0
	firstNode
)

// Edge is a value and the node that follows it. Edges compare like their values.
type Edge uint64

// NewEdge returns the edge from a value to a child.
func NewEdge(value uint32, child Node) Edge { return Edge(value)<<32 | Edge(child) }

// Value returns the first value of the edge's tuples.
func (e Edge) Value() uint32 { return uint32(e >> 32) }

// Child returns the remainders of the edge's tuples.
func (e Edge) Child() Node { return Node(e) }

// The low half of a header has the number of edges and these flags. Only a collection uses the high half.
const (
	closedFlag Edge = 1 << (31 - iota)
	liveFlag
	listFlag // the words are a List, not a set

	edgeCountMask = pageWords - 1
)

const (
	// pageWords is the size of one allocation. No node crosses a page, so it also limits the edges of a node.
	pageWords = 1 << 22
	maxPages  = 1 << 32 / pageWords
	// pollWords is the number of words that are allocated between two calls of Forest.Poll.
	pollWords = 1 << 14
	wordBytes = 8
)

// ErrFull is the value of the panic that ends an operation which needs a larger node, or more nodes, than a Node can
// address.
var ErrFull = errors.New("the decision diagrams exceed 32 GiB, or one node has four million edges")

// Forest holds nodes that share their children. Its memory lies outside the Go heap, so call [Forest.Free].
type Forest struct {
	// Poll, if not nil, is called regularly during operations, with the number of bytes that are about to be added to
	// Bytes. It may panic to interrupt the operation. All finished nodes remain valid.
	Poll func(more uint64)
	// MaxCacheBytes limits the size of each Cache.
	MaxCacheBytes uint64

	next     uint64 // the position of the next node
	nextPoll uint64 // Poll is called before this position is passed; it never lies beyond the page of next
	// index finds a node by its edges. It uses open addressing. A slot has a 32-bit hash and a node, or is 0.
	index   []uint64
	indexed int
	// stack has the edges of the nodes that recursive operations are building.
	stack []Edge

	caches                      []*Cache
	unions, differences, counts *Cache
	pages                       [maxPages]*[pageWords]Edge
}

// NewForest returns a forest that has only Empty and Unit.
func NewForest(maxCacheBytes uint64) *Forest {
	const firstIndexSlots = 1 << 10
	f := &Forest{MaxCacheBytes: maxCacheBytes, index: store.AllocWords(firstIndexSlots)}
	f.unions, f.differences, f.counts = f.NewCache(), f.NewCache(), f.NewCache()
	f.allocate(int(firstNode))
	f.MarkClosed(Empty)
	f.MarkClosed(Unit)
	return f
}

// Free releases the forest's memory.
func (f *Forest) Free() {
	f.freePagesFrom(0)
	store.FreeWords(f.index)
	for _, c := range f.caches {
		store.FreeWords(c.words)
	}
}

func (f *Forest) freePagesFrom(first uint64) {
	for i := first; i < maxPages && f.pages[i] != nil; i++ {
		store.FreeWords(unsafe.Slice((*uint64)(&f.pages[i][0]), pageWords))
		f.pages[i] = nil
	}
}

// NodeBytes returns the size of all nodes, including those that are no longer needed.
func (f *Forest) NodeBytes() uint64 { return f.next * wordBytes }

// Bytes returns the size of the nodes, their index and the caches.
func (f *Forest) Bytes() uint64 {
	words := len(f.index)
	for _, c := range f.caches {
		words += len(c.words)
	}
	return f.NodeBytes() + uint64(words)*wordBytes
}

func (f *Forest) header(n Node) *Edge { return &f.pages[n/pageWords][n%pageWords] }

// Edges returns the edges of a node. They stay valid until the next collection, and must not be changed.
func (f *Forest) Edges(n Node) []Edge {
	header := f.header(n)
	return unsafe.Slice(header, 1+*header&edgeCountMask)[1:]
}

// MarkClosed records that a set is closed under some relation, which must be the same for all nodes of its height.
// The union of two closed sets is closed, so [Forest.Union] passes the mark on.
func (f *Forest) MarkClosed(n Node) { *f.header(n) |= closedFlag }

// IsClosed reports whether a set is known to be closed.
func (f *Forest) IsClosed(n Node) bool { return *f.header(n)&closedFlag != 0 }

// Make returns the node with the given edges, which must be sorted, have distinct values, and not lead to Empty.
func (f *Forest) Make(edges []Edge) Node {
	if len(edges) == 0 {
		return Empty
	}
	hash := hashOf(edges)
	mask := uint64(len(f.index) - 1)
	slot := hash & mask
	for ; f.index[slot] != 0; slot = (slot + 1) & mask {
		if entry := f.index[slot]; entry>>32 == hash && slices.Equal(f.Edges(Node(entry)), edges) {
			return Node(entry)
		}
	}
	n := f.write(edges, 0)
	f.index[slot] = hash<<32 | uint64(n)
	f.indexed++
	if 4*f.indexed > 3*len(f.index) {
		f.growIndex()
	}
	return n
}

// List stores edges that are no set: their values are labels, in any order. The result is valid only for
// [Forest.Edges], and only until the next collection.
func (f *Forest) List(edges []Edge) Node {
	if len(edges) == 0 {
		return Empty
	}
	return f.write(edges, listFlag)
}

func (f *Forest) write(edges []Edge, flags Edge) Node {
	n := f.allocate(1 + len(edges))
	*f.header(n) = Edge(len(edges)) | flags
	copy(f.Edges(n), edges)
	return n
}

// hashOf returns a 32-bit hash.
func hashOf(edges []Edge) uint64 {
	return store.HashWords(unsafe.Slice((*uint64)(&edges[0]), len(edges))) >> 32
}

func (f *Forest) growIndex() {
	f.poll(2 * uint64(len(f.index)) * wordBytes)
	old := f.index
	f.index = store.AllocWords(2 * len(old))
	for _, entry := range old {
		if entry != 0 {
			f.enter(entry)
		}
	}
	store.FreeWords(old)
}

// enter adds an entry to the index, which must not have it yet.
func (f *Forest) enter(entry uint64) {
	mask := uint64(len(f.index) - 1)
	slot := entry >> 32 & mask
	for f.index[slot] != 0 {
		slot = (slot + 1) & mask
	}
	f.index[slot] = entry
}

func (f *Forest) allocate(words int) Node {
	if f.next+uint64(words) > f.nextPoll {
		f.makeRoom(uint64(words))
	}
	n := Node(f.next)
	f.next += uint64(words)
	return n
}

// makeRoom is the slow path of allocate. It polls, and begins a new page if necessary.
func (f *Forest) makeRoom(words uint64) {
	f.poll(words * wordBytes)
	start := placeFor(f.next, words)
	if words > pageWords || start/pageWords == maxPages {
		panic(ErrFull)
	}
	if page := &f.pages[start/pageWords]; *page == nil {
		*page = (*[pageWords]Edge)(unsafe.Pointer(&store.AllocWords(pageWords)[0]))
	}
	f.skip(f.next, start)
	endOfPage := (start/pageWords + 1) * pageWords
	f.next, f.nextPoll = start, min(start+words+pollWords, endOfPage)
}

// placeFor returns the first position from next on at which some words lie in one page.
func placeFor(next, words uint64) uint64 {
	if next%pageWords+words > pageWords {
		return (next/pageWords + 1) * pageWords
	}
	return next
}

// skip fills the unused end of a page with a list, so that a collection can walk from header to header.
func (f *Forest) skip(from, to uint64) {
	if from < to {
		*f.header(Node(from)) = Edge(to-from-1) | listFlag
	}
}

func (f *Forest) poll(more uint64) {
	if f.Poll != nil {
		f.Poll(more)
	}
}
