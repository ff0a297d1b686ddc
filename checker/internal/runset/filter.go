package runset

import "math/bits"

// filter is a blocked Bloom filter: all bits of a key lie in one cache line. The key's high bits select the line,
// so sorted keys are added sequentially.
type filter struct{ words []uint64 }

const (
	lineWords = 8
	// probes is the number of bits that a key sets. Five is nearly optimal for 4 to 12 filter bits per key, and the
	// final size of the set is not known in advance.
	probes = 5
)

func (f filter) line(key uint64) []uint64 {
	hi, _ := bits.Mul64(key, uint64(len(f.words)/lineWords))
	return f.words[hi*lineWords : hi*lineWords+lineWords : hi*lineWords+lineWords]
}

// spots returns nine hash bits for each probe. It mixes the key's high bits, which are equal for all keys of a
// line, into the other bits.
func spots(key uint64) uint64 {
	hi, lo := bits.Mul64(key^0x9e3779b97f4a7c15, 0xd6e8feb86659fd93)
	return hi ^ lo
}

func (f filter) add(key uint64) {
	line, s := f.line(key), spots(key)
	for range probes {
		line[s>>6&7] |= 1 << (s & 63)
		s >>= 9
	}
}

func (f filter) has(key uint64) bool {
	line, s := f.line(key), spots(key)
	for range probes {
		if line[s>>6&7]>>(s&63)&1 == 0 {
			return false
		}
		s >>= 9
	}
	return true
}
