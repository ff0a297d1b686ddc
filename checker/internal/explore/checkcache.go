package explore

// This file saves evaluating the invariants of a System again for components that have passed them.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// ghostHint is the hint bit for changed ghosts. The lower bits are for the processes.
const (
	ghostHint = 1 << contract.MaxProcesses
	partHints = 2*ghostHint - 1
)

// checkCache is a direct-mapped cache of the pairs of components that violate no invariant. An evicted pair is
// checked again.
type checkCache struct {
	pairs [1 << 14]uint64
	ones  [1 << 12]uint64
}

// check returns the invariants that t violates in the parts that hint selects. The other parts are unchanged from
// the predecessor, where they were already checked.
func (w *tupleWorker) check(t *Tuple, hint uint32) (violated contract.PropSet) {
	var seen [contract.MaxProcesses]uint32
	for i := range w.size {
		seen[i] = w.processes.At(t[i]).outline[contract.SightChecked]
	}
	for i := range w.size {
		if hint&(1<<i|ghostHint) == 0 {
			continue
		}
		key := uint64(seen[i])<<32 | uint64(t.ghost())
		slot := &w.checkCache.ones[key*store.Spread>>(64-12)]
		if *slot != key {
			p := w.checkOne(t[i], t.ghost())
			violated = violated.Or(p)
			if !p.Any() {
				*slot = key
			}
		}
	}
	for i := range w.size {
		for j := i + 1; j < w.size; j++ {
			if hint&(1<<i|1<<j) == 0 {
				continue
			}
			key := uint64(seen[i])<<32 | uint64(seen[j])
			slot := &w.checkCache.pairs[key*store.Spread>>(64-14)]
			if *slot != key {
				p := w.checkPair(t[i], t[j])
				violated = violated.Or(p)
				if !p.Any() {
					*slot = key
				}
			}
		}
	}
	return violated
}
