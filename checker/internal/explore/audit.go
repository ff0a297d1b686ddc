package explore

import (
	"fmt"

	"github.com/quorate/quorate/checker/internal/store"
)

// A search that loses states, or counts some twice, would not notice: it would end
// a little earlier or later and report a verdict. So it counts the same things in two
// ways, where that costs next to nothing.

// auditLevel compares the states that were expanded with those that the level had.
func (s *search[S]) auditLevel() error {
	had, expanded := s.width, uint64(0)
	for _, w := range s.workers {
		expanded += w.expanded
		w.expanded = 0
	}
	if expanded != had && !s.halt.Load() {
		return &store.Fault{Cause: fmt.Errorf("%s: level %d had %d states, and %d were expanded: this is a fault of the checker or of the machine, and no result counts",
			s.info.Name, s.depth, had, expanded)}
	}
	return nil
}

// auditTable compares the table's size with the state count. States on disk are not in the table; their runs have
// their own checksums and counts.
func (s *search[S]) auditTable() error {
	distinct := s.distinct()
	if s.disk != nil && (s.disk.old != nil || s.disk.flushed) {
		return nil
	}
	if n := s.seen.Count(); n != distinct {
		return &store.Fault{Cause: fmt.Errorf("%s: %d states were counted, and %d are in the table: this is a fault of the checker or of the machine, and no result counts",
			s.info.Name, distinct, n)}
	}
	return nil
}
