package explore

// This file records a state that has no successor, for the report.

import (
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// deadEnd is a stuck state: it has no successors, and no bound disabled any of its steps. Depth is 0 if there is no
// such state. Among several stuck states, the search keeps the one with the smallest depth, and then the smallest
// fingerprint.
type deadEnd struct {
	Depth int
	FP    uint64
	At    store.Ordinal
}

func (d *deadEnd) take(e deadEnd) {
	if e.Depth > 0 && (d.Depth == 0 || e.Depth < d.Depth || e.Depth == d.Depth && e.FP < d.FP) {
		*d = e
	}
}

// recordStuck records that the state being expanded is stuck.
func (w *worker) recordStuck() {
	w.stuck += w.sink.weight
	if w.deadEnd.Depth == 0 || w.run.depth <= w.deadEnd.Depth {
		w.deadEnd.take(deadEnd{w.run.depth, w.fingerprint(w.sink.current), w.sink.parent})
	}
}

func (s *search) deadEnd() (first deadEnd) {
	for _, w := range s.workers {
		first.take(w.deadEnd)
	}
	return first
}

// stuckTrace returns a shortest behaviour that ends in a stuck state, or nil if there is none.
func (s *search) stuckTrace(d deadEnd) ([]report.TraceStep, error) {
	if d.Depth == 0 {
		return nil, nil
	}
	ref, err := s.refOf(d.At)
	if err != nil {
		return nil, err
	}
	return s.traceTo(ref, d.FP)
}
