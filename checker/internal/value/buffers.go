package value

// This file copies the slices of a value into memory that is reused.

import "reflect"

// Buffers keep the slices of a copy apart from those of its original, in memory that each use of the copy reuses.
// Unlike a [Spare], they allow elements with pointers, such as strings.
type Buffers []buffer

// buffer is the memory for one slice of the copy.
type buffer struct{ copy, original, memory reflect.Value }

// NewBuffers returns the buffers for two addressable values of one type. It returns nil if the type has no slices, or
// has maps or nested slices.
func NewBuffers(copy, original reflect.Value) Buffers {
	var b Buffers
	if !b.add(copy, original) {
		return nil
	}
	return b
}

func isDeep(t reflect.Type) bool {
	c, err := Compile(t)
	return err == nil && c.Deep()
}

func (b *Buffers) add(copy, original reflect.Value) (ok bool) {
	ok = true
	switch t := copy.Type(); {
	case !isDeep(t):
	case t.Kind() == reflect.Slice && !isDeep(t.Elem()):
		*b = append(*b, buffer{copy, original, reflect.Zero(t)})
	case t.Kind() == reflect.Array:
		for i := 0; ok && i < t.Len(); i++ {
			ok = b.add(copy.Index(i), original.Index(i))
		}
	case t.Kind() == reflect.Struct && !isCollection(t):
		for i := 0; ok && i < t.NumField(); i++ {
			ok = b.add(Field(copy, i), Field(original, i))
		}
	default:
		return false
	}
	return ok
}

// Attach points the slices of a shallow copy to the buffers. They get no spare capacity, so that two appends to one
// slice share no memory.
func (b Buffers) Attach() {
	for i := range b {
		s, n := &b[i], b[i].original.Len()
		if n == 0 {
			continue
		}
		if s.memory.Len() < n {
			s.memory = reflect.MakeSlice(s.memory.Type(), 2*n, 2*n)
		}
		s.copy.Set(s.memory)
		s.copy.SetLen(n)
		s.copy.SetCap(n)
	}
}

// Restore fills the attached slices with the elements of the original.
func (b Buffers) Restore() {
	for i := range b {
		reflect.Copy(b[i].copy, b[i].original)
	}
}
