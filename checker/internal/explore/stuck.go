package explore

import (
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// deadEnd is a state without a step that no bound explains; Depth 0: there was none. Of several
// the one on the first level counts, and there the one with the least fingerprint.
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

// noteStuck is called for the state being expanded.
func (w *worker[S]) noteStuck() {
	w.stuck += w.sink.weight
	if w.deadEnd.Depth == 0 || w.run.depth <= w.deadEnd.Depth {
		w.deadEnd.take(deadEnd{w.run.depth, w.fingerprint(w.sink.current), w.sink.parent})
	}
}

func (s *search[S]) deadEnd() (first deadEnd) {
	for _, w := range s.workers {
		first.take(w.deadEnd)
	}
	return first
}

// wayToStuck is a shortest behaviour that ends without a step, nil if there is none.
func (s *search[S]) wayToStuck(d deadEnd) ([]report.TraceStep, error) {
	if d.Depth == 0 {
		return nil, nil
	}
	ref, err := s.refOf(d.At)
	if err != nil {
		return nil, err
	}
	return s.traceTo(ref, d.FP)
}
