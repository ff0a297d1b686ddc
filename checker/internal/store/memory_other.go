//go:build race || (!linux && !darwin)

package store

// AllocWords returns n zeroed words. This version allocates them on the heap, because the race detector sees only
// heap memory.
func AllocWords(n int) []uint64 { return make([]uint64, n) }

func FreeWords([]uint64) {}

// Region is an array of words that grows by moving.
type Region struct{ words []uint64 }

// Extend grows the region to n words. It keeps the contents and zeroes the new words.
func (r *Region) Extend(n int) ([]uint64, error) {
	if n > cap(r.words) {
		words := make([]uint64, n)
		copy(words, r.words)
		r.words = words
	}
	r.words = r.words[:max(n, len(r.words))]
	return r.words[:n], nil
}

func (r *Region) Free() { r.words = nil }
