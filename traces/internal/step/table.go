package step

// This file has the map of which each possible state of a run has a copy.

import (
	"hash/maphash"
	"iter"
	"maps"
)

// Table is a map whose copies share what they have in common. An event with several explanations copies and compares tables that
// have the messages of a long run, so both must cost little more than the entries that differ.
//
// Most runs never copy, and so a table is one Go map until then. From its first large copy on, it is a tree of small maps.
// A table may write only the nodes that have its own token, and a copy gives both tables new tokens.
type Table[K comparable, V any] struct {
	flat     map[K]V // nil once the table is a tree
	branches [fanOut]*branch[K, V]
	token    *byte
	size     int
}

const (
	fanOut = 64
	// maxFlatCopy is the size up to which copying a whole map is cheaper than a tree.
	maxFlatCopy = 64
)

type branch[K comparable, V any] struct {
	token  *byte
	leaves [fanOut]*leaf[K, V]
}

type leaf[K comparable, V any] struct {
	token   *byte
	entries map[K]V
}

var tableSeed = maphash.MakeSeed()

func placeOf[K comparable](key K) (inRoot, inBranch uint64) {
	h := maphash.Comparable(tableSeed, key)
	return h % fanOut, h / fanOut % fanOut
}

// NewTable returns a table that takes over a map.
func NewTable[K comparable, V any](entries map[K]V) *Table[K, V] { return &Table[K, V]{flat: entries} }

// Len returns the number of entries.
func (t *Table[K, V]) Len() int { return len(t.flat) + t.size }

// Lookup returns the value of a key, and whether there is one.
func (t *Table[K, V]) Lookup(key K) (V, bool) {
	entries := t.flat
	if entries == nil {
		i, j := placeOf(key)
		entries = t.branches[i].entries(j)
	}
	value, ok := entries[key]
	return value, ok
}

// Get returns the value of a key, or the zero value.
func (t *Table[K, V]) Get(key K) V {
	value, _ := t.Lookup(key)
	return value
}

// Set adds or replaces an entry.
func (t *Table[K, V]) Set(key K, value V) {
	if t.flat != nil {
		t.flat[key] = value
		return
	}
	entries := t.writable(key)
	t.size -= len(entries)
	entries[key] = value
	t.size += len(entries)
}

// Delete removes an entry, if there is one.
func (t *Table[K, V]) Delete(key K) {
	if t.flat != nil {
		delete(t.flat, key)
	} else if _, ok := t.Lookup(key); ok {
		delete(t.writable(key), key)
		t.size--
	}
}

// Clear removes all entries.
func (t *Table[K, V]) Clear() { *t = *NewTable(map[K]V{}) }

// writable returns the map in the tree for a key, which no other table has.
func (t *Table[K, V]) writable(key K) map[K]V {
	i, j := placeOf(key)
	if old := t.branches[i]; old == nil {
		t.branches[i] = &branch[K, V]{token: t.token}
	} else if old.token != t.token {
		t.branches[i] = &branch[K, V]{t.token, old.leaves}
	}
	b := t.branches[i]
	if old := b.leaves[j]; old == nil {
		b.leaves[j] = &leaf[K, V]{t.token, map[K]V{}}
	} else if old.token != t.token {
		b.leaves[j] = &leaf[K, V]{t.token, maps.Clone(old.entries)}
	}
	return b.leaves[j].entries
}

func (b *branch[K, V]) entries(j uint64) map[K]V {
	if b == nil || b.leaves[j] == nil {
		return nil
	}
	return b.leaves[j].entries
}

// All yields the entries in any order. The loop may delete the entry that it has just got.
func (t *Table[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if t.flat != nil {
			maps.All(t.flat)(yield)
			return
		}
		for _, b := range t.branches {
			for j := uint64(0); b != nil && j < fanOut; j++ {
				for key, value := range b.entries(j) {
					if !yield(key, value) {
						return
					}
				}
			}
		}
	}
}

// Copy returns an independent table with the same entries. It also writes t, so it needs the same care as Set.
func (t *Table[K, V]) Copy() *Table[K, V] {
	if flat := t.flat; flat != nil {
		if len(flat) <= maxFlatCopy {
			return NewTable(maps.Clone(flat))
		}
		t.flat, t.token = nil, new(byte)
		for key, value := range flat {
			t.Set(key, value)
		}
	}
	c := *t
	t.token, c.token = new(byte), new(byte)
	return &c
}

// EqualFunc reports whether two tables have the same keys, with values that are equal by eq.
func (t *Table[K, V]) EqualFunc(o *Table[K, V], eq func(V, V) bool) bool {
	if t.Len() != o.Len() {
		return false
	}
	if t.flat != nil || o.flat != nil {
		for key, value := range t.All() {
			if other, ok := o.Lookup(key); !ok || !eq(value, other) {
				return false
			}
		}
		return true
	}
	for i, a := range t.branches {
		for j, b := uint64(0), o.branches[i]; a != b && j < fanOut; j++ {
			isShared := a != nil && b != nil && a.leaves[j] == b.leaves[j]
			if !isShared && !maps.EqualFunc(a.entries(j), b.entries(j), eq) {
				return false
			}
		}
	}
	return true
}
