//go:build !race && !purego

package store

import "math/bits"

// useSIMD selects the assembly versions of the table's and the codec's inner loops. They give the
// same results as the portable ones. The race detector does not see assembly, so it gets the latter.
var useSIMD = hasAVX2()

// gather[m] is the PSHUFB pattern that moves the bytes named by m to the front of a word, and
// scatter[m] the pattern that moves them back.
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

// insertSIMD inserts up to 64 fingerprints. It leaves those whose probe reaches the last slots to
// the caller.
//
//go:noescape
func insertSIMD(slots, fps []uint64) (fresh, left uint64)

// prefetchSIMD prefetches the slots and tags of fingerprints.
//
//go:noescape
func prefetchSIMD(slots []uint64, tags []uint32, fps []uint64)

// packSIMD packs the states named by a mask, and returns the number of bytes. There must be room.
//
//go:noescape
func packSIMD(dst *byte, before []uint64, states *uint64, mask uint64) int

// unpackSIMD unpacks up to n states, each against the one before it, as long as one begins within
// the first limit bytes. It stops at a malformed one.
//
//go:noescape
func unpackSIMD(src *byte, limit int, before []uint64, states *uint64, n int) (unpacked, read int)
