package explore

import (
	"fmt"

	"github.com/quorate/quorate/checker/internal/store"
)

// A search that lost states, or counted some twice, would still end normally and report a verdict. To detect such
// faults, the audits compare counts that are computed in two independent ways, wherever that is cheap.

// auditLevel compares the number of expanded states with the size of the level.
func (s *search) auditLevel() error {
	had, expanded := s.width, uint64(0)
	for _, w := range s.workers {
		expanded += w.expanded
		w.expanded = 0
	}
	if expanded != had && !s.halt.Load() {
		return &store.Fault{Cause: fmt.Errorf("%s: level %d had %d states, but %d were expanded: this is a fault of the checker or of the machine, and the result is invalid",
			s.info.Name, s.depth, had, expanded)}
	}
	return nil
}

// auditTable compares the table's size with the state count. It skips searches with states on disk, since the files
// have their own checksums and counts.
func (s *search) auditTable() error {
	distinct := s.distinct()
	if s.disk != nil && (s.disk.old != nil || s.disk.flushed) {
		return nil
	}
	if n := s.seen.Count(); n != distinct {
		return &store.Fault{Cause: fmt.Errorf("%s: %d states were counted, but %d are in the table: this is a fault of the checker or of the machine, and the result is invalid",
			s.info.Name, distinct, n)}
	}
	return nil
}
