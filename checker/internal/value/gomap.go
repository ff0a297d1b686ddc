package value

// This file copies Go maps, with their entries in the same order or in another.
//
// A loop over a map of up to maploop.Slots entries follows a rotation of the order of their insertion. In a larger map, the
// order follows from a random seed, which a new map gets and a clone keeps.

import (
	"math/rand/v2"
	"reflect"
	"slices"
	_ "unsafe" // for go:linkname

	"github.com/quorate/quorate/checker/internal/maploop"
)

// cloneMap is maps.Clone for a type that is unknown at compile time. It copies the memory of the map as a whole, which is
// several times faster than package reflect.
//
//go:linkname cloneMap maps.clone
func cloneMap(m any) any

// shuffles reports whether a map of so many entries is copied in a random order, whatever its size.
func (s *Scratch) shuffles(entries int) bool { return entries > 1 && (s.Strict || s.Shuffle) }

func (s *Scratch) detachMap(o *op, m reflect.Value) {
	n := m.Len()
	s.LargestMap = max(s.LargestMap, n)
	switch {
	case n == 0:
		m.Set(reflect.MakeMap(o.typ))
		return
	case s.shuffles(n) || s.Reseed && n > maploop.Slots:
		entries := entriesOf(m)
		rand.Shuffle(n, func(i, j int) { entries[i], entries[j] = entries[j], entries[i] })
		setEntries(m, entries)
		s.Shuffled = true
	case n > 1 && s.Reverse:
		entries := entriesOf(m)
		slices.Reverse(entries)
		setEntries(m, entries)
	default:
		m.Set(reflect.ValueOf(cloneMap(m.Interface())))
	}
	if !o.elem.deep {
		return
	}
	// Storing an element under its own key changes no order.
	key, elem := reflect.New(o.key.typ).Elem(), reflect.New(o.elem.typ)
	for it := m.MapRange(); it.Next(); {
		key.SetIterKey(it)
		elem.Elem().SetIterValue(it)
		s.Detach(o.elem, elem.UnsafePointer())
		m.SetMapIndex(key, elem.Elem())
	}
}

func entriesOf(m reflect.Value) []entry {
	entries := make([]entry, 0, m.Len())
	for it := m.MapRange(); it.Next(); {
		entries = append(entries, entry{key: it.Key(), elem: it.Value()})
	}
	return entries
}

// setEntries replaces a map by a new one, into which it inserts the entries in their order.
func setEntries(m reflect.Value, entries []entry) {
	m.Set(reflect.MakeMapWithSize(m.Type(), len(entries)))
	for _, e := range entries {
		m.SetMapIndex(e.key, e.elem)
	}
}
