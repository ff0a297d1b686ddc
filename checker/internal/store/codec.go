package store

// This file packs a state as its difference from another.

import (
	"fmt"
	"math/bits"
	"reflect"
	"unsafe"
)

// Codec packs a state as its difference from a base state, which is either the zero state or the previously packed
// state. Consecutively found states share most of their bytes.
//
// For each eight words of a state, one byte marks the words that differ. Each such word then has one byte that
// marks its differing bytes, followed by their exclusive or. The encoding is prefix-free, so packed states can be
// compared and read without their lengths.
type Codec struct{ size, maxSize int }

// Codec returns the codec for states of type t.
func (t *Type) Codec() Codec {
	words := (t.Size + 7) / 8
	return Codec{t.Size, words*9 + (words+7)/8}
}

// MaxSize returns the maximum size of a packed state.
func (c Codec) MaxSize() int { return c.maxSize }

// Pack appends the encoding of s relative to before to dst, and copies s to before. dst must have enough capacity.
func (c Codec) Pack(dst []byte, before, s State) []byte {
	if c.size%8 == 0 {
		return PackWords(dst, wordsAt(before, c.size), wordsAt(s, c.size))
	}
	return c.packOdd(dst, before, s)
}

// packOdd packs states whose size is not a multiple of 8. Only the states of Flat need this, so speed does not
// matter.
func (c Codec) packOdd(dst []byte, before, s State) []byte {
	n := (c.size + 7) / 8
	both := make([]uint64, 2*n)
	copy(BytesOfWords(both[:n]), bytesAt(before, c.size))
	copy(BytesOfWords(both[n:]), bytesAt(s, c.size))
	dst = PackWords(dst, both[:n], both[n:])
	c.copy(before, s)
	return dst
}

func (c Codec) copy(dst, src State) { copy(bytesAt(dst, c.size), bytesAt(src, c.size)) }

// Unpack decodes one state from src into s, which must hold the base state. It returns the rest of src, or nil if
// src is malformed.
func (c Codec) Unpack(src []byte, s State) []byte {
	if c.size%8 == 0 {
		return UnpackWords(src, wordsAt(s, c.size))
	}
	words := make([]uint64, (c.size+7)/8)
	copy(BytesOfWords(words), bytesAt(s, c.size))
	rest := UnpackWords(src, words)
	copy(bytesAt(s, c.size), BytesOfWords(words))
	return rest
}

func (c Codec) usesSIMD() bool { return useSIMD && c.size%8 == 0 && c.size > 0 }

// PackSome appends the encodings of the states that mask selects. dst must have enough capacity for all of them.
func (c Codec) PackSome(dst []byte, before State, states Array, mask uint64) []byte {
	if c.usesSIMD() && mask != 0 {
		states = states.Prefix(bits.Len64(mask)) // the assembly checks no bounds
		room := dst[len(dst) : len(dst)+bits.OnesCount64(mask)*c.maxSize]
		return dst[:len(dst)+packSIMD(&room[0], wordsAt(before, c.size), As[uint64](states.first), mask)]
	}
	for ; mask != 0; mask &= mask - 1 {
		dst = c.Pack(dst, before, states.At(bits.TrailingZeros64(mask)))
	}
	return dst
}

// UnpackAll fills states from src, copies the last state to before, and returns the rest of src. It returns nil if
// src holds too few states.
func (c Codec) UnpackAll(src []byte, before State, states Array) []byte {
	done := 0
	// The assembly reads past the end of a packed state, so src needs spare capacity for the largest state.
	if limit := min(len(src), cap(src)-c.maxSize+1); c.usesSIMD() && limit > 0 && states.n > 0 {
		n, read := unpackSIMD(&src[0], limit, wordsAt(before, c.size), As[uint64](states.first), states.n)
		if read > len(src) {
			return nil
		}
		if n > 0 {
			c.copy(before, states.At(n-1))
		}
		src, done = src[read:], n
	}
	for i := done; i < states.n; i++ {
		src = c.Unpack(src, before)
		if src == nil {
			return nil
		}
		c.copy(states.At(i), before)
	}
	return src
}

func PackWords(dst []byte, before, words []uint64) []byte {
	n := len(dst)
	b := dst[:cap(dst)]
	for len(words) > 0 {
		group := words[:min(8, len(words))]
		old := before[:len(group)]
		head, mask := n, byte(0)
		n++
		for i, w := range group {
			x := w ^ old[i]
			if x == 0 {
				continue
			}
			old[i] = w
			mask |= 1 << i
			used := usedBytes(x)
			b[n] = used
			n++
			for ; used != 0; used &= used - 1 {
				b[n] = byte(x >> (8 * bits.TrailingZeros8(used)))
				n++
			}
		}
		b[head] = mask
		words, before = words[len(group):], before[len(group):]
	}
	return b[:n]
}

func UnpackWords(src []byte, words []uint64) []byte {
	for len(words) > 0 {
		if len(src) == 0 {
			return nil
		}
		group := words[:min(8, len(words))]
		mask := src[0]
		src = src[1:]
		if mask>>len(group) != 0 {
			return nil
		}
		for ; mask != 0; mask &= mask - 1 {
			if len(src) == 0 {
				return nil
			}
			used := src[0]
			n := bits.OnesCount8(used)
			if len(src) <= n {
				return nil
			}
			x := uint64(0)
			for i := 1; used != 0; used &= used - 1 {
				x |= uint64(src[i]) << (8 * bits.TrailingZeros8(used))
				i++
			}
			group[bits.TrailingZeros8(mask)] ^= x
			src = src[n+1:]
		}
		words = words[len(group):]
	}
	return src
}

// usedBytes returns a mask with one bit for each nonzero byte of x.
func usedBytes(x uint64) byte {
	const low7 = 0x7f7f7f7f7f7f7f7f
	high := ((x&low7 + low7) | x) &^ low7 // the high bit of each byte that is not 0
	return byte(high >> 7 * 0x0102040810204080 >> 56)
}

// PackableType returns an error if values of type t cannot be packed. It allows pointers, since the pointers in
// components are nil whenever the engine sees them.
func PackableType(t reflect.Type) error {
	switch t.Kind() {
	case reflect.Array:
		return PackableType(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if err := PackableType(field.Type); err != nil {
				return fmt.Errorf("field %s: %w", field.Name, err)
			}
		}
		return nil
	case reflect.String, reflect.Slice, reflect.Map, reflect.Chan, reflect.Func, reflect.Interface:
		return fmt.Errorf("type %s cannot be compared by its bytes", t)
	default:
		return nil
	}
}

// BytesOfWords returns the memory of w as bytes.
func BytesOfWords(w []uint64) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(w))), len(w)*8)
}

// wordsOfBytes is the inverse of BytesOfWords.
func wordsOfBytes(b []byte) []uint64 {
	return unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/8)
}
