package store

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
type Codec[S any] struct{}

// MaxSize returns the maximum size of a packed state.
func (Codec[S]) MaxSize() int {
	var s S
	words := (int(unsafe.Sizeof(s)) + 7) / 8
	return words*9 + (words+7)/8
}

// Pack appends the encoding of s relative to *before to dst, and sets *before to *s. dst must have enough capacity.
func (c Codec[S]) Pack(dst []byte, before, s *S) []byte {
	if unsafe.Sizeof(*s)%8 == 0 {
		return PackWords(dst, WordsOf(before), WordsOf(s))
	}
	return c.packOdd(dst, before, s)
}

// packOdd packs states whose size is not a multiple of 8. Only the states of Flat need this, so speed does not
// matter.
func (c Codec[S]) packOdd(dst []byte, before, s *S) []byte {
	n := (int(unsafe.Sizeof(*s)) + 7) / 8
	both := make([]uint64, 2*n)
	copy(BytesOfWords(both[:n]), BytesOf(before))
	copy(BytesOfWords(both[n:]), BytesOf(s))
	dst = PackWords(dst, both[:n], both[n:])
	*before = *s
	return dst
}

// Unpack decodes one state from src into s, which must hold the base state. It returns the rest of src, or nil if
// src is malformed.
func (c Codec[S]) Unpack(src []byte, s *S) []byte {
	if unsafe.Sizeof(*s)%8 == 0 {
		return UnpackWords(src, WordsOf(s))
	}
	words := make([]uint64, (int(unsafe.Sizeof(*s))+7)/8)
	copy(BytesOfWords(words), BytesOf(s))
	rest := UnpackWords(src, words)
	copy(BytesOf(s), BytesOfWords(words))
	return rest
}

// PackSome appends the encodings of the states that mask selects. dst must have enough capacity for all of them.
func (c Codec[S]) PackSome(dst []byte, before *S, states []S, mask uint64) []byte {
	if size := unsafe.Sizeof(*before); useSIMD && size%8 == 0 && size > 0 && mask != 0 {
		_ = states[bits.Len64(mask)-1]
		room := dst[len(dst) : len(dst)+bits.OnesCount64(mask)*c.MaxSize()]
		return dst[:len(dst)+packSIMD(&room[0], WordsOf(before), (*uint64)(unsafe.Pointer(&states[0])), mask)]
	}
	for ; mask != 0; mask &= mask - 1 {
		dst = c.Pack(dst, before, &states[bits.TrailingZeros64(mask)])
	}
	return dst
}

// UnpackAll fills states from src, sets *before to the last state, and returns the rest of src. It returns nil if
// src holds too few states.
func (c Codec[S]) UnpackAll(src []byte, before *S, states []S) []byte {
	// The assembly reads past the end of a packed state, so src needs spare capacity for the largest state.
	if size, limit := unsafe.Sizeof(*before), min(len(src), cap(src)-c.MaxSize()+1); useSIMD && size%8 == 0 && size > 0 && limit > 0 && len(states) > 0 {
		n, read := unpackSIMD(&src[0], limit, WordsOf(before), (*uint64)(unsafe.Pointer(&states[0])), len(states))
		if read > len(src) {
			return nil
		}
		if n > 0 {
			*before = states[n-1]
		}
		src, states = src[read:], states[n:]
	}
	for i := range states {
		if src = c.Unpack(src, before); src == nil {
			return nil
		}
		states[i] = *before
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
		for i := range t.NumField() {
			if err := PackableType(t.Field(i).Type); err != nil {
				return fmt.Errorf("field %s: %w", t.Field(i).Name, err)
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
