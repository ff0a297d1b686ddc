package ndjson

import (
	"encoding/binary"
	"slices"
	"strings"
)

// Field describes how one field of an object is read into a T.
type Field[T any] struct {
	Name, key string
	// head holds the first eight bytes of key, and mask selects those that it has.
	head, mask uint64
	read       func(s *Scanner, v *T)
	must       func(v *T) bool // reports whether the field is required; nil means optional
}

// May returns an optional field.
func May[T any](name string, read func(s *Scanner, v *T)) Field[T] {
	return MustIf(name, nil, read)
}

// Must returns a required field.
func Must[T any](name string, read func(s *Scanner, v *T)) Field[T] {
	return MustIf(name, func(*T) bool { return true }, read)
}

// MustIf returns a field that is required if must returns true for the other fields.
func MustIf[T any](name string, must func(v *T) bool, read func(s *Scanner, v *T)) Field[T] {
	f := Field[T]{Name: name, key: `"` + name + `":`, read: read, must: must}
	for i := range min(8, len(f.key)) {
		f.head, f.mask = f.head|uint64(f.key[i])<<(8*i), f.mask|0xff<<(8*i)
	}
	return f
}

// Object lists the fields that an object may have, at most 32, in their usual order.
type Object[T any] []Field[T]

// Read reads an object, and returns its fields as a set, with bit i for field i.
func (o Object[T]) Read(s *Scanner, v *T) (seen uint32) {
	s.Object()
	for i := 0; ; i++ {
		i += o[i:].follows(s, seen == 0)
		if i == len(o) {
			key := s.Key(seen == 0)
			if key == nil {
				break
			}
			i = slices.IndexFunc(o, func(f Field[T]) bool { return f.Name == string(key) })
			if i < 0 {
				s.Unknown()
				s.In(key)
				return seen
			}
		}
		if seen>>i&1 != 0 {
			s.Once(&seen, 1<<i)
		}
		seen |= 1 << i
		o[i].read(s, v)
		if s.Failed() {
			s.In([]byte(o[i].Name))
			return seen
		}
	}
	for i := range o {
		if seen>>i&1 == 0 && o[i].must != nil && o[i].must(v) {
			s.Need(seen, 1<<i, o[i].Name)
		}
	}
	return seen
}

// follows consumes the next name if it is one of o's and has no spaces around it. It returns that field's index, or
// len(o) if there is no match.
func (o Object[T]) follows(s *Scanner, first bool) int {
	at := s.i
	if first {
		at-- // the first field has a brace in place of a comma
	}
	if s.err != nil || len(s.b)-at < 9 || !first && s.b[at] != ',' {
		return len(o)
	}
	rest := s.b[at+1:]
	head := binary.LittleEndian.Uint64(rest)
	for i := range o {
		if f := &o[i]; head&f.mask == f.head && len(rest) > len(f.key) && (len(f.key) <= 8 || string(rest[8:len(f.key)]) == f.key[8:]) {
			s.i = at + 1 + len(f.key)
			return i
		}
	}
	return len(o)
}

// Tuple reads an array with one value for each required field.
func (o Object[T]) Tuple(s *Scanner, v *T) {
	s.Array()
	n := 0
	for i := range o {
		if o[i].must(v) {
			if !s.Element(i == 0) && !s.Failed() {
				s.Fail("want %s, found too few elements", o.shape(v))
			}
			o[i].read(s, v)
			n++
		}
	}
	if s.Element(false) {
		s.Fail("want %s, found a %s element", o.shape(v), [...]string{"first", "second", "third", "fourth", "fifth"}[n])
	}
}

func (o Object[T]) shape(v *T) string {
	var names []string
	for _, f := range o {
		if f.must(v) {
			names = append(names, f.Name)
		}
	}
	return "[" + strings.Join(names, ", ") + "]"
}

// Each reads an array, calling read for each element.
func Each[V any](s *Scanner, list *[]V, read func(s *Scanner, v *V)) {
	s.Array()
	for i := 0; s.Element(i == 0); i++ {
		var none V
		*list = append(*list, none)
		read(s, &(*list)[i])
		if s.Failed() {
			s.InElement(i)
			return
		}
	}
}
