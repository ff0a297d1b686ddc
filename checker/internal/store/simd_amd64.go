//go:build !race && !purego

package store

import "math/bits"

// useSIMD selects the assembly versions of the inner loops of the table and the codec. They give the same results
// as the portable versions. Builds with the race detector use the portable versions, since it cannot see assembly.
var useSIMD = hasAVX2()

// gather[m] is the PSHUFB pattern that moves the bytes selected by m to the front of a word, and scatter[m] is the
// pattern that moves them back.
var gather, scatter = func() (gather, scatter [256][8]byte) {
	for m := range 256 {
		n := byte(0)
		for i := range byte(8) {
			scatter[m][i] = 0x80
			if m>>i&1 == 1 {
				gather[m][n], scatter[m][i] = i, n
				n++
			}
		}
	}
	return gather, scatter
}()

func hasAVX2() bool {
	const popcnt, osxsave, avx, bmi1, avx2 = 1 << 23, 1 << 27, 1 << 28, 1 << 3, 1 << 5
	if leaves, _, _ := cpuid(0); leaves < 7 {
		return false
	}
	_, _, basic := cpuid(1)
	_, extended, _ := cpuid(7)
	return bits.OnesCount32(basic&(popcnt|osxsave|avx)) == 3 && extended&bmi1 != 0 && extended&avx2 != 0 && xgetbv()&6 == 6
}

func cpuid(leaf uint32) (ax, bx, cx uint32)
func xgetbv() uint32

// insertSIMD inserts up to 64 fingerprints. It skips fingerprints whose probe reaches the last slots, and marks
// them in left for the caller to insert.
//
//go:noescape
func insertSIMD(slots, fps []uint64) (fresh, left uint64)

// prefetchSIMD prefetches the slots and tags of fingerprints.
//
//go:noescape
func prefetchSIMD(slots []uint64, tags []uint32, fps []uint64)

// packSIMD packs the states that mask selects, and returns the number of bytes written. dst must be large enough.
//
//go:noescape
func packSIMD(dst *byte, before []uint64, states *uint64, mask uint64) int

// unpackSIMD unpacks up to n states, each relative to the previous state. It stops at a malformed state, or at a
// state that starts beyond the first limit bytes.
//
//go:noescape
func unpackSIMD(src *byte, limit int, before []uint64, states *uint64, n int) (unpacked, read int)
