package machine

// This file keeps a sample of the states of a search, of bounded size, for the audit and the advice.

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/internal/store"
)

// stateSample holds the states that a search expands: all of a small model, and otherwise those whose hash has no
// bit of mask. Thus it does not depend on the order of the search.
type stateSample struct {
	mask    atomic.Uint64
	most    int // the number of entries at which half are dropped
	mu      sync.Mutex
	entries []sampledState // A state that is expanded again has another.
	bytes   []byte
}

// largeSample is the most entries for a model whose states do not all fit. At least about half as many remain.
const largeSample = 12_000

// sampledState locates a state in the bytes of a sample.
type sampledState struct {
	hash     uint64
	from, to int
}

// add offers a state. Any worker may call it.
func (s *stateSample) add(state []byte) {
	const mostBytes = 32 << 20
	hash := store.HashBytes(state, 0)
	if hash&s.mask.Load() != 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if hash&s.mask.Load() != 0 {
		return
	}
	s.entries = append(s.entries, sampledState{hash, len(s.bytes), len(s.bytes) + len(state)})
	s.bytes = append(s.bytes, state...)
	if len(s.entries) <= s.most && len(s.bytes) <= mostBytes {
		return
	}
	s.most = min(s.most, largeSample) // The model is not small.
	for (len(s.entries) > s.most || len(s.bytes) > mostBytes) && s.mask.Load() != ^uint64(0) {
		s.halve()
	}
}

// halve adds a bit to the mask, and drops the states that have it.
func (s *stateSample) halve() {
	mask, kept, used := 2*s.mask.Load()+1, s.entries[:0], 0
	s.mask.Store(mask)
	for _, e := range s.entries {
		if e.hash&mask == 0 {
			n := copy(s.bytes[used:], s.bytes[e.from:e.to])
			kept, used = append(kept, sampledState{e.hash, used, used + n}), used+n
		}
	}
	s.entries, s.bytes = kept, s.bytes[:used]
}

// list returns the distinct states with the least hashes, up to the given number.
func (s *stateSample) list(most int) []string {
	limit := ^uint64(0)
	if share := len(s.entries) / (4 * most); share > 1 { // Sorting the others would be wasted.
		limit /= uint64(share)
	}
	var least []sampledState
	for _, e := range s.entries {
		if e.hash <= limit {
			least = append(least, e)
		}
	}
	slices.SortFunc(least, func(a, b sampledState) int { return cmp.Compare(a.hash, b.hash) })
	least = slices.CompactFunc(least, func(a, b sampledState) bool { return a.hash == b.hash })
	states := make([]string, min(most, len(least)))
	for i := range states {
		states[i] = string(s.bytes[least[i].from:least[i].to])
	}
	return states
}
