package image

import (
	"cmp"

	"github.com/tidwall/btree"
)

// An image refers to its B-trees only through interfaces. With a field of a B-tree's own type, even a private one,
// every importer of this package would compile all of the tree's methods again. The same holds for a function that
// creates a tree and can be inlined into an importer. TestGenericsAreCompiledOnce checks both.

// sortedSet is a copy-on-write set of items in ascending order.
type sortedSet[T any] interface {
	Get(key T) (T, bool)
	Set(item T) (replaced T, ok bool)
	Delete(key T) (T, bool)
	Len() int
	Scan(yield func(T) bool)
	Ascend(from T, yield func(T) bool)
	Descend(from T, yield func(T) bool)
	// Floor returns the last item that is not after key, or the zero value. Unlike Descend, it allocates no closure.
	Floor(key T) T
	Copy() sortedSet[T]
}

// sortedMap is a copy-on-write map with keys in ascending order.
type sortedMap[K cmp.Ordered, V any] interface {
	Get(key K) (V, bool)
	Set(key K, value V) (replaced V, ok bool)
	Delete(key K) (V, bool)
	Clear()
	Len() int
	Scan(yield func(K, V) bool)
	Ascend(from K, yield func(K, V) bool)
	// Ceiling returns the first key that is not before key, or the zero value. Unlike Ascend, it allocates no closure.
	Ceiling(key K) K
	Copy() sortedMap[K, V]
}

const (
	// defaultDegree lets the library choose the size of a tree's nodes.
	defaultDegree = 0
	// smallDegree suits trees that single requests change: after each copy of the image, a change copies a path of nodes.
	smallDegree = 8
)

type btreeSet[T any] struct{ *btree.BTreeG[T] }

func newSortedSet[T any](degree int, less func(a, b T) bool) sortedSet[T] {
	return btreeSet[T]{btree.NewBTreeGOptions(less, btree.Options{NoLocks: true, Degree: degree})}
}

func (s btreeSet[T]) Copy() sortedSet[T] { return btreeSet[T]{s.BTreeG.Copy()} }

func (s btreeSet[T]) Floor(key T) (found T) {
	s.Descend(key, func(item T) bool {
		found = item
		return false
	})
	return found
}

type btreeMap[K cmp.Ordered, V any] struct{ *btree.Map[K, V] }

func newSortedMap[K cmp.Ordered, V any](degree int) sortedMap[K, V] {
	return btreeMap[K, V]{btree.NewMap[K, V](degree)}
}

func (m btreeMap[K, V]) Copy() sortedMap[K, V] { return btreeMap[K, V]{m.Map.Copy()} }

func (m btreeMap[K, V]) Ceiling(key K) (found K) {
	m.Ascend(key, func(next K, _ V) bool {
		found = next
		return false
	})
	return found
}
