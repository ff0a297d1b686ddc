package model

import (
	"iter"
	"slices"

	"github.com/quorate/quorate/checker/internal/value"
)

// Set is a small set with value semantics: changing a copy does not affect the original. In a state, it is several
// times faster than a map. The zero value is empty.
type Set[T comparable] struct{ c value.Collection[T] }

// SetOf returns the set of the given items.
func SetOf[T comparable](items ...T) (s Set[T]) {
	for _, item := range items {
		s.Add(item)
	}
	return s
}

// Add adds an item, and reports whether it is new.
func (s *Set[T]) Add(item T) bool {
	if s.Has(item) {
		return false
	}
	s.c.Items = appended(s.c.Items, item)
	return true
}

// Remove removes an item, and reports whether it was there.
func (s *Set[T]) Remove(item T) bool {
	i := slices.Index(s.c.Items, item)
	if i >= 0 {
		s.c.Items = removed(s.c.Items, i)
	}
	return i >= 0
}

// Has reports whether the set holds an item.
func (s Set[T]) Has(item T) bool { return slices.Contains(s.c.Items, item) }

// Any reports whether is returns true for some item.
func (s Set[T]) Any(is func(T) bool) bool { return slices.ContainsFunc(s.c.Items, is) }

// Len returns the number of items.
func (s Set[T]) Len() int { return len(s.c.Items) }

// All returns the items, in no particular order.
func (s Set[T]) All() iter.Seq[T] { return slices.Values(s.c.Items) }

// Slice returns the items in a new slice, in no particular order.
func (s Set[T]) Slice() []T { return slices.Clone(s.c.Items) }

// appended returns a new slice with one more item.
func appended[T any](items []T, item T) []T {
	longer := make([]T, len(items)+1)
	longer[copy(longer, items)] = item
	return longer
}

// removed returns the items without the one at index i. It does not modify items.
func removed[T any](items []T, i int) []T {
	switch i {
	case 0:
		return items[1:]
	case len(items) - 1:
		return items[:i]
	}
	shorter := make([]T, len(items)-1)
	copy(shorter[copy(shorter, items[:i]):], items[i+1:])
	return shorter
}
