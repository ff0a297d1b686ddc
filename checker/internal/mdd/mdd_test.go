package mdd

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// plainSet is the oracle: a set of tuples as a Go map.
type plainSet map[[3]uint32]bool

func randomSet(random *rand.Rand) plainSet {
	set := plainSet{}
	for range random.IntN(40) {
		set[[3]uint32{random.Uint32N(4), random.Uint32N(3), random.Uint32N(4)}] = true
	}
	return set
}

func (s plainSet) node(f *Forest) (n Node) {
	for tuple := range s {
		n = f.Union(n, f.Tuple(tuple[:]))
	}
	return n
}

func (s plainSet) where(keep func([3]uint32) bool) plainSet {
	kept := maps.Clone(s)
	maps.DeleteFunc(kept, func(tuple [3]uint32, _ bool) bool { return !keep(tuple) })
	return kept
}

func requireSet(t *testing.T, f *Forest, want plainSet, got Node) {
	t.Helper()
	require.EqualValues(t, len(want), f.Count(got))
	for tuple := range want {
		require.True(t, f.Contains(got, tuple[:]))
	}
	require.Equal(t, want.node(f), got, "equal sets are the same node")
}

func newTestForest(t *testing.T) *Forest {
	f := NewForest(1 << 16)
	t.Cleanup(f.Free)
	return f
}

func TestOperationsAgreeWithMaps(t *testing.T) {
	f, random := newTestForest(t), rand.New(rand.NewPCG(1, 1))
	for round := range 2000 {
		x, y := randomSet(random), randomSet(random)
		a, b := x.node(f), y.node(f)
		if round%50 == 0 {
			f.Collect(slices.Values([]*Node{&a, &b}))
		}
		both := maps.Clone(x)
		maps.Copy(both, y)
		requireSet(t, f, both, f.Union(a, b))
		requireSet(t, f, x.where(func(tuple [3]uint32) bool { return !y[tuple] }), f.Minus(a, b))
		requireSet(t, f, x.where(func(tuple [3]uint32) bool { return y[tuple] }), f.Intersection(a, b))
		if a != Empty {
			require.True(t, x[[3]uint32(f.Pick(a, random.IntN))])
		}
	}
}

func TestGroupsSortAndMergeEdges(t *testing.T) {
	f, random := newTestForest(t), rand.New(rand.NewPCG(2, 2))
	var groups Groups
	for range 200 {
		groups.Reset()
		want := map[uint32]plainSet{}
		for range random.IntN(4) {
			label, set := random.Uint32N(50), randomSet(random)
			for tuple := range set {
				groups.Add(label, NewEdge(tuple[0], f.Tuple(tuple[1:])))
				if want[label] == nil {
					want[label] = plainSet{}
				}
				want[label][tuple] = true
			}
		}
		list := f.Edges(groups.List(f))
		require.Len(t, list, len(want))
		for _, e := range list {
			requireSet(t, f, want[e.Value()], e.Child())
		}
	}
}

// Wide nodes fill several pages, and leave gaps at their ends, before and after the collection.
func TestCollectAcrossPages(t *testing.T) {
	f := newTestForest(t)
	wide := func(first uint32) Node {
		mark := f.Begin()
		for value := range uint32(pageWords / 3) {
			f.Add(first+value, Unit)
		}
		return f.End(mark)
	}
	var kept []*Node
	for i := range uint32(6) {
		if n := f.Make([]Edge{NewEdge(i, wide(i))}); i%2 == 1 {
			kept = append(kept, &n)
		}
	}
	f.MarkClosed(*kept[1])
	before := f.NodeBytes()
	f.Collect(slices.Values(kept))
	assert.Less(t, f.NodeBytes(), before)
	f.Collect(slices.Values(kept))
	for i, n := range kept {
		first := uint32(2*i + 1)
		assert.Equal(t, f.Make([]Edge{NewEdge(first, wide(first))}), *n)
		assert.Equal(t, i == 1, f.IsClosed(*n))
	}
}

func TestCountsStopAtMany(t *testing.T) {
	f, n := newTestForest(t), Unit
	for bits := 1; bits <= 65; bits++ {
		n = f.Make([]Edge{NewEdge(0, n), NewEdge(1, n)})
		if bits < 64 {
			assert.EqualValues(t, uint64(1)<<bits, f.Count(n))
		} else {
			assert.Equal(t, Many, f.Count(n))
		}
	}
	assert.Equal(t, Many, Count(1<<63).Times(2))
	assert.EqualValues(t, 12, Count(4).Times(3))
}
