package value

// This file copies all slices of a flat value as one block.

import (
	"slices"
	"unsafe"
)

// Flat reports whether all memory that a copy shares is in slices without pointers, which are fields of the type
// itself. Such a type can use a [Spare].
func (c *Codec) Flat() bool {
	return c.deep && !slices.ContainsFunc(c.shared, func(o op) bool { return o.kind != opSlice || o.elem.pointers || o.elem.size == 0 })
}

// Spare is the memory for one copy at a time of the slices of a value. It replaces Detach by copying one block.
type Spare struct {
	original, own []uint64
	// If Short is set, Restore only assigns ShortOriginal to ShortOwn, which a caller may do itself.
	Short                   bool
	ShortOriginal, ShortOwn [4]uint64
}

// Attach redirects the slices of the shallow copy at p to the spare memory. The original must be the only value that
// s has decoded since Reset, and its type must be Flat. Restore then makes any assignment of the copy a deep copy.
func (r *Spare) Attach(s *Scratch, c *Codec, p unsafe.Pointer) bool {
	r.original, r.Short = s.arena[:s.used], s.used <= len(r.ShortOwn) && len(s.arena) >= len(r.ShortOwn)
	own := r.ShortOwn[:]
	if r.Short {
		r.ShortOriginal = [4]uint64(s.arena)
	} else if own = r.own; len(own) < s.used {
		own = make([]uint64, len(s.arena))
		r.own = own
	}
	for i := range c.shared {
		if list := (*slice)(unsafe.Add(p, c.shared[i].offset)); list.len > 0 {
			at := (uintptr(list.data) - uintptr(unsafe.Pointer(unsafe.SliceData(r.original)))) / 8
			if at >= uintptr(len(r.original)) { // The arena has grown meanwhile.
				return false
			}
			list.data = unsafe.Pointer(&own[at])
		}
	}
	return true
}

// Restore copies the original's elements to the spare memory.
func (r *Spare) Restore() {
	if r.Short {
		r.ShortOwn = r.ShortOriginal
	} else {
		copy(r.own, r.original)
	}
}

// SameSlices reports whether two values of a Flat type have their slices in the same memory.
func (c *Codec) SameSlices(p, q unsafe.Pointer) bool {
	for i := range c.shared {
		if offset := c.shared[i].offset; *(*slice)(unsafe.Add(p, offset)) != *(*slice)(unsafe.Add(q, offset)) {
			return false
		}
	}
	return true
}
