package value

// This file treats a Collection of entries as a map.

import "reflect"

// Entry is an item of a Collection that stands for a map. Its keys are distinct.
type Entry[K comparable, V any] struct {
	Key   K
	Value V
}

func (Entry[K, V]) entry() {}

func isEntry(t reflect.Type) bool { return t.Implements(reflect.TypeFor[interface{ entry() }]()) }

// asMap converts a struct that wraps a Collection of entries to a Go map. It returns other values as they are.
func asMap(v reflect.Value) reflect.Value {
	list, _, wraps := items(v)
	if !wraps || !isEntry(list.Type().Elem()) {
		return v
	}
	entry := list.Type().Elem()
	m := reflect.MakeMap(reflect.MapOf(entry.Field(0).Type, entry.Field(1).Type))
	for _, e := range list.Seq2() {
		m.SetMapIndex(e.Field(0), e.Field(1))
	}
	return m
}

// Clone returns a copy of a value that shares no memory with it. It panics if the value has withheld items.
func Clone[T any](c *Codec, v *T) T {
	var s Scratch
	own := new(T)
	s.Decode(Encode(c, v), c, reflect.ValueOf(own).UnsafePointer())
	return *own
}

// Encode returns the encoding of a value of a codec's type.
func Encode[T any](c *Codec, v *T) []byte {
	return new(Scratch).Append(make([]byte, 0, 64), c, reflect.ValueOf(v).UnsafePointer())
}
