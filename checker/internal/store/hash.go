package store

// This file computes the fingerprints of states.

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// The constants and the multiply-and-fold step come from wyhash, which is fast on short inputs and passes the usual
// hash quality tests.
const (
	HashK0 = 0xa0761d6478bd642f
	HashK1 = 0xe7037ed1a0b428db
	HashK2 = 0x8ebc6af09c88c6e3
	HashK3 = 0x589965cc75374cc3
)

func Mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}

// HashWords hashes a state that consists of whole words.
func HashWords(w []uint64) uint64 {
	h := uint64(HashK0)
	n := uint64(len(w))
	for len(w) >= 2 {
		h = Mix(w[0]^HashK1^h, w[1]^HashK2)
		w = w[2:]
	}
	if len(w) == 1 {
		h = Mix(w[0]^HashK1^h, HashK2)
	}
	return Mix(h^HashK3, n^HashK1)
}

// HashStates sets fps[i] to the hash of the i-th state in words. It replaces a hash of 0 with 1.
func HashStates(fps, words []uint64, size int) {
	if size == 4 { // an unrolled version of HashWords
		for i := range fps {
			w := (*[4]uint64)(words[4*i:])
			h := Mix(w[0]^HashK1^HashK0, w[1]^HashK2)
			fps[i] = max(Mix(Mix(w[2]^HashK1^h, w[3]^HashK2)^HashK3, 4^HashK1), 1)
		}
		return
	}
	i := 0
	for ; i+4 <= len(fps); i += 4 { // interleave four hashes, since each is a serial chain of multiplications
		a, b, c, d := words[i*size:][:size], words[(i+1)*size:][:size], words[(i+2)*size:][:size], words[(i+3)*size:][:size]
		h, j := [4]uint64{}, 1
		h0, h1, h2, h3 := uint64(HashK0), uint64(HashK0), uint64(HashK0), uint64(HashK0)
		for ; j < size; j += 2 {
			h0, h1 = Mix(a[j-1]^HashK1^h0, a[j]^HashK2), Mix(b[j-1]^HashK1^h1, b[j]^HashK2)
			h2, h3 = Mix(c[j-1]^HashK1^h2, c[j]^HashK2), Mix(d[j-1]^HashK1^h3, d[j]^HashK2)
		}
		h[0], h[1], h[2], h[3] = h0, h1, h2, h3
		for k, h := range &h {
			if j == size {
				h = Mix(words[(i+k+1)*size-1]^HashK1^h, HashK2)
			}
			fps[i+k] = max(Mix(h^HashK3, uint64(size)^HashK1), 1)
		}
	}
	for ; i < len(fps); i++ {
		fps[i] = max(HashWords(words[i*size:][:size]), 1)
	}
}

// TagOf returns 32 more fingerprint bits for a state or component. It uses different constants and a different
// operand order than HashWords and HashBytes, so the bits are independent.
func TagOf(b []byte) uint32 {
	h := uint64(len(b))
	for len(b) >= 8 {
		h = Mix(binary.LittleEndian.Uint64(b)^h^0x2d358dccaa6c78a5, 0x8bb84b93962eacc9)
		b = b[8:]
	}
	if len(b) > 0 {
		var tail [8]byte
		copy(tail[:], b)
		h = Mix(binary.LittleEndian.Uint64(tail[:])^h^0x2d358dccaa6c78a5, 0x8bb84b93962eacc9)
	}
	return uint32(Mix(h^0x4b33a62ed433d4a3, 0x4d5a2da51de1aa47) >> 16)
}

// HashBytes hashes a component of any size. The seed is mixed first, since small seeds would cancel against small
// numbers in the content.
func HashBytes(b []byte, seed uint64) uint64 {
	h := Mix(seed^HashK0, HashK3)
	n := uint64(len(b))
	if len(b) >= 64 { // run two multiplication chains in parallel
		g := Mix(h^HashK2, HashK1)
		for len(b) >= 32 {
			h = Mix(binary.LittleEndian.Uint64(b)^HashK1^h, binary.LittleEndian.Uint64(b[8:])^HashK2)
			g = Mix(binary.LittleEndian.Uint64(b[16:])^HashK3^g, binary.LittleEndian.Uint64(b[24:])^HashK2)
			b = b[32:]
		}
		h = Mix(h^HashK1, g^HashK3)
	}
	for len(b) >= 16 {
		h = Mix(binary.LittleEndian.Uint64(b)^HashK1^h, binary.LittleEndian.Uint64(b[8:])^HashK2)
		b = b[16:]
	}
	var tail [16]byte
	copy(tail[:], b)
	h = Mix(binary.LittleEndian.Uint64(tail[:])^HashK1^h, binary.LittleEndian.Uint64(tail[8:])^HashK2)
	return Mix(Mix(h^HashK3, n^HashK1), HashK2)
}

// BytesOf returns the memory of *x as bytes.
func BytesOf[T any](x *T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(x)), unsafe.Sizeof(*x))
}
