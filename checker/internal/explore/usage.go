package explore

import "github.com/quorate/quorate/checker/report"

func (s *search[S]) recordMemory() {
	now := report.Memory{Tables: s.seen.Bytes(), Frontier: uint64(s.chunks.held)}
	if s.seenProjected != nil {
		now.Tables += s.seenProjected.Bytes()
	}
	if s.archive != nil {
		now.States = s.archive.Bytes()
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
	disk := max(s.memory.Disk, now.Disk)
	if now.Total() > s.memory.Total() {
		s.memory = now
	}
	s.memory.Disk = disk
}
