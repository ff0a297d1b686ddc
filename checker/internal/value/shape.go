package value

// This file compares values in place.

import (
	"encoding/binary"
	"slices"
	"unsafe"
)

// shape compares values of numbers, bools and strings in place, without their padding.
type shape struct {
	words   []word
	strings []uintptr
	small   uintptr // the size of a type that is smaller than a word
}

// word selects some of the eight bytes at an offset.
type word struct {
	offset uintptr
	mask   uint64
}

// shapeOf returns nil for a type with containers, or a large one.
func shapeOf(ops []op, size uintptr) *shape {
	const largest = 256
	if size == 0 || size > largest {
		return nil
	}
	s, mask := new(shape), make([]byte, max(size, 8))
	for _, o := range ops {
		switch o.kind {
		case opString:
			s.strings = append(s.strings, o.offset)
		case opRaw, opInt16, opInt32, opInt64:
			copy(mask[o.offset:], slices.Repeat([]byte{0xff}, o.n))
		default:
			return nil
		}
	}
	for at := 0; at < len(mask); at += 8 {
		offset := min(at, len(mask)-8)
		if m := binary.LittleEndian.Uint64(mask[offset:]); m != 0 {
			s.words = append(s.words, word{uintptr(offset), m})
		}
	}
	if size < 8 {
		s.small = size
	}
	return s
}

func (w word) load(p unsafe.Pointer) uint64 {
	return binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(p, w.offset))[:]) & w.mask
}

func (s *shape) loadSmall(p unsafe.Pointer) (v uint64) {
	for i := range s.small {
		v |= uint64(*(*byte)(unsafe.Add(p, i))) << (8 * i & 63)
	}
	if len(s.words) == 0 {
		return 0
	}
	return v & s.words[0].mask
}

// appendKey appends a text that differs for different values. At least a word must be readable at p.
func (s *shape) appendKey(b []byte, p unsafe.Pointer) []byte {
	for _, w := range s.words {
		b = binary.LittleEndian.AppendUint64(b, w.load(p))
	}
	for _, offset := range s.strings {
		text := *(*string)(unsafe.Add(p, offset))
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return b
}

func (s *shape) equal(p, q unsafe.Pointer) bool {
	if s.small > 0 {
		return s.loadSmall(p) == s.loadSmall(q)
	}
	var differ uint64
	for _, w := range s.words {
		differ |= w.load(p) ^ w.load(q)
	}
	for _, offset := range s.strings {
		a, b := *(*string)(unsafe.Add(p, offset)), *(*string)(unsafe.Add(q, offset))
		if len(a) != len(b) {
			return false
		}
		for i := 0; i < len(a) && unsafe.StringData(a) != unsafe.StringData(b); i++ { // Faster than == on short strings.
			differ |= uint64(a[i] ^ b[i])
		}
	}
	return differ == 0
}

// Same reports whether two values of a codec's type have the same encoding. They do not escape to the heap.
func Same[T any](c *Codec, a, b *T) bool {
	if c.shape != nil {
		return c.shape.equal(unsafe.Pointer(a), unsafe.Pointer(b))
	}
	return c.Equal(unsafe.Pointer(new(*a)), unsafe.Pointer(new(*b)))
}
