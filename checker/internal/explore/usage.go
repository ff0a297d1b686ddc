package explore

import (
	"runtime"

	"github.com/quorate/quorate/checker/report"
)

// Specifications in ordinary values allocate, while the search keeps its own data outside the heap. From manyStates
// on, an unused ballast therefore keeps the garbage collector from running every few megabytes.
const (
	manyStates   = 50_000
	ballastBytes = 32 << 20
)

func (s *search) recordMemory() {
	now := report.Memory{Tables: s.seen.Bytes(), Frontier: uint64(s.chunks.held)}
	if s.seenProjected != nil {
		now.Tables += s.seenProjected.Bytes()
	}
	if s.archive != nil {
		now.States = s.archive.Bytes()
	}
	attached, onDisk := s.attachments.usage()
	now.Frontier, now.Disk = now.Frontier+attached, onDisk
	if o, ok := s.spec.Original.(Oversized); ok {
		_, kept := o.Kept()
		now.States += kept
	}
	for _, w := range s.workers {
		now.Parents += w.log.Bytes()
		if w.log.File != nil {
			now.Disk += uint64(w.log.File.Size)
		}
		if w.out != nil {
			now.Suspects += w.deferred.bytes()
			now.Disk += uint64(w.in.Size + w.out.Size)
		}
	}
	if d := s.disk; d != nil {
		now.Filter = uint64(len(d.filter)) * 8
		now.Tables += uint64(len(d.old)) * 8
		now.Disk += d.runs.Bytes()
	}
	if _, ok := s.spec.Original.(Oversized); ok && s.opt.Mem == 0 && s.distinct() >= manyStates {
		if s.ballast == nil {
			s.ballast = make([]byte, ballastBytes)
		}
		now.Program = max(residentBytes(), now.Total()) - now.Total()
	}
	disk := max(s.memory.Disk, now.Disk)
	if now.Total() > s.memory.Total() {
		s.memory = now
	}
	s.memory.Disk = disk
}

// yields reports whether workers should let the garbage collector run after each chunk. If all processors are searching,
// a collection otherwise waits for the scheduler, and meanwhile every copy of a state has write barriers. If one is
// idle, yielding would only wake it.
func (s *search) yields() bool {
	_, allocates := s.spec.Original.(Oversized)
	return allocates && len(s.workers) >= runtime.GOMAXPROCS(0)
}
