package store

// This file has the set of visited states for a search with one thread.

// Seen is the set of visited fingerprints of a single-threaded search, optionally with a number for each
// fingerprint. Like Table, it is stored outside the Go heap.
type Seen struct {
	slots  []uint64
	Values []uint64 // two 32-bit values per word, or nil if no values are stored
	shift  uint
	N      int
	Peak   uint64 // peak size in bytes, including both copies during growth
}

func NewSeen(bitCount uint, values bool) *Seen {
	s := &Seen{slots: AllocWords(1 << bitCount), shift: 64 - bitCount}
	if values {
		s.Values = AllocWords(1 << bitCount / 2)
	}
	s.Peak = s.bytes()
	return s
}

func (s *Seen) bytes() uint64 { return uint64(len(s.slots)+len(s.Values)) * 8 }

// Touch loads the home slot of fp, so that the cache misses of several lookups overlap.
func (s *Seen) Touch(fp uint64) uint64 { return s.slots[fp*Spread>>s.shift] }

// Add inserts fp, which must not be 0, and returns its slot and whether it is new. Slots are valid until the next
// Add.
func (s *Seen) Add(fp uint64) (place int, fresh bool) {
	if s.N >= len(s.slots)*6/10 {
		s.grow()
	}
	mask := uint64(len(s.slots) - 1)
	for i := fp * Spread >> s.shift; ; i = (i + 1) & mask {
		switch s.slots[i] {
		case fp:
			return int(i), false
		case 0:
			s.slots[i] = fp
			s.N++
			return int(i), true
		}
	}
}

func (s *Seen) Value(place int) uint32 { return uint32(s.Values[place/2] >> (place % 2 * 32)) }

func (s *Seen) SetValue(place int, v uint32) {
	shift := place % 2 * 32
	w := &s.Values[place/2]
	*w = *w&^(0xffffffff<<shift) | uint64(v)<<shift
}

func (s *Seen) grow() {
	larger := NewSeen(64-s.shift+1, s.Values != nil)
	larger.Peak = max(s.Peak, s.bytes()+larger.bytes())
	for i, fp := range s.slots {
		if fp == 0 {
			continue
		}
		place, _ := larger.Add(fp)
		if s.Values != nil {
			larger.SetValue(place, s.Value(i))
		}
	}
	s.Free()
	*s = *larger
}

func (s *Seen) Free() {
	FreeWords(s.slots)
	FreeWords(s.Values)
	s.slots, s.Values = nil, nil
}
