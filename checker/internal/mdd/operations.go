package mdd

import (
	"math"
	"math/bits"
	"slices"
)

// Begin starts a node whose edges are computed one by one, possibly by recursive calls that build other nodes. Add the
// edges with [Forest.Add], in the order of their values, and pass the result of Begin to [Forest.End].
func (f *Forest) Begin() (mark int) { return len(f.stack) }

// Add adds an edge to the node that was begun last, unless the child is Empty.
func (f *Forest) Add(value uint32, child Node) {
	if child != Empty {
		f.stack = append(f.stack, NewEdge(value, child))
	}
}

// End returns the node that was begun at mark.
func (f *Forest) End(mark int) Node {
	edges := f.stack[mark:]
	f.stack = f.stack[:mark]
	return f.Make(edges)
}

// Tuple returns the set of one tuple.
func (f *Forest) Tuple(values []uint32) Node {
	n := Unit
	for _, value := range slices.Backward(values) {
		n = f.Make([]Edge{NewEdge(value, n)})
	}
	return n
}

// Child returns the remainders of the tuples that begin with a value.
func (f *Forest) Child(n Node, value uint32) Node {
	edges := f.Edges(n)
	if i, _ := slices.BinarySearch(edges, NewEdge(value, 0)); i < len(edges) && edges[i].Value() == value {
		return edges[i].Child()
	}
	return Empty
}

// Contains reports whether a set has a tuple.
func (f *Forest) Contains(n Node, values []uint32) bool {
	for _, value := range values {
		n = f.Child(n, value)
	}
	return n == Unit
}

// Pick returns a tuple of a set that is not empty. choose selects one of some edges at each level.
func (f *Forest) Pick(n Node, choose func(edges int) int) (values []uint32) {
	for n != Unit {
		edges := f.Edges(n)
		e := edges[choose(len(edges))]
		values, n = append(values, e.Value()), e.Child()
	}
	return values
}

// Union returns the tuples of either set.
func (f *Forest) Union(a, b Node) Node {
	if a == b || a == Empty || b == Empty {
		return a | b
	}
	return f.union(min(a, b), max(a, b))
}

func (f *Forest) union(a, b Node) Node {
	if n, ok := f.unions.Get(a, uint32(b)); ok {
		return n
	}
	left, right, mark := f.Edges(a), f.Edges(b), f.Begin()
	for len(left) > 0 && len(right) > 0 {
		switch l, r := left[0], right[0]; {
		case l == r:
			f.stack, left, right = append(f.stack, l), left[1:], right[1:]
		case l.Value() == r.Value():
			both := NewEdge(l.Value(), f.union(min(l, r).Child(), max(l, r).Child()))
			f.stack, left, right = append(f.stack, both), left[1:], right[1:]
		case l < r:
			f.stack, left = append(f.stack, l), left[1:]
		default:
			f.stack, right = append(f.stack, r), right[1:]
		}
	}
	f.stack = append(append(f.stack, left...), right...)
	n := f.EndLike(mark, a, b)
	if f.IsClosed(a) && f.IsClosed(b) {
		f.MarkClosed(n)
	}
	return f.unions.Put(a, uint32(b), n)
}

// EndLike is like End, but first compares the edges with those of two nodes that the caller has just read. That is
// cheaper than a lookup in the index.
func (f *Forest) EndLike(mark int, a, b Node) Node {
	edges := f.stack[mark:]
	f.stack = f.stack[:mark]
	switch {
	case slices.Equal(edges, f.Edges(a)):
		return a
	case slices.Equal(edges, f.Edges(b)):
		return b
	}
	return f.Make(edges)
}

// Minus returns the tuples of a that are not in b.
func (f *Forest) Minus(a, b Node) Node {
	switch {
	case a == b || a == Empty:
		return Empty
	case b == Empty:
		return a
	}
	if n, ok := f.differences.Get(a, uint32(b)); ok {
		return n
	}
	mark := f.Begin()
	for _, e := range f.Edges(a) {
		f.Add(e.Value(), f.Minus(e.Child(), f.Child(b, e.Value())))
	}
	return f.differences.Put(a, uint32(b), f.End(mark))
}

// Intersection returns the tuples of both sets.
func (f *Forest) Intersection(a, b Node) Node { return f.Minus(a, f.Minus(a, b)) }

// Count is a number of tuples. Arithmetic on it stops at [Many].
type Count uint64

// Many stands for itself and every larger number.
const Many Count = math.MaxUint64

// Plus returns the sum of two counts.
func (c Count) Plus(d Count) Count {
	if c > Many-d {
		return Many
	}
	return c + d
}

// Times returns a multiple of a count.
func (c Count) Times(factor int) Count {
	if high, low := bits.Mul64(uint64(c), uint64(factor)); high == 0 {
		return Count(low)
	}
	return Many
}

// Count returns the number of tuples in a set.
func (f *Forest) Count(n Node) Count {
	if n < firstNode {
		return Count(n)
	}
	if known, ok := f.counts.getWord(keyOf(n, 0)); ok {
		return Count(known)
	}
	var sum Count
	for _, e := range f.Edges(n) {
		sum = sum.Plus(f.Count(e.Child()))
	}
	f.counts.putWord(keyOf(n, 0), uint64(sum))
	return sum
}
