package recording

import (
	"time"

	"github.com/quorate/quorate/traces/event"
)

// write writes the entries of a session until it has stopped.
func (r *Recorder) write(s *session, f *files) {
	defer close(s.done)
	defer f.close()
	var spare []byte
	var packer event.Packer
	warned := false
	for range s.wake.C {
		parts, stopped := r.take(s, spare)
		spare = nil
		err := f.checkCurrent()
		for i := 0; i < len(parts) && err == nil; i++ {
			header, lines := parts[i].header, parts[i].entries
			spare = lines[:0]
			if header != nil {
				packer = event.Packer{}
			}
			if s.packed {
				lines = packer.Pack(lines)
			}
			err = f.write(header, lines)
		}
		r.reportVanished(f)
		lost := r.settle(s, len(parts) > 0, f.full(), err)
		switch {
		case lost != nil && !warned:
			r.cfg.Log.Error("the recording has a gap: entries cannot be written", "file", f.path, "error", lost)
		case lost == nil && warned:
			r.cfg.Log.Info("the recording continues after a gap", "file", f.path)
		}
		warned = lost != nil
		if lost != nil {
			f.markCut()
		}
		if stopped {
			return
		}
	}
}

// take removes the queued entries. The next ones use the memory of spare.
func (r *Recorder) take(s *session, spare []byte) (parts []part, stopped bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range s.queue {
		if len(p.entries) > 0 {
			parts = append(parts, *p)
			*p, spare = part{entries: spare}, nil
		}
	}
	s.queue, s.waiting = s.queue[max(0, len(s.queue)-1):], false
	return parts, s.stopped
}

// settle notes the result of a round of writes, and asks for a segment if one is needed. It returns why entries are
// being lost, or nil.
func (r *Recorder) settle(s *session, wrote, full bool, err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.lose(s, err)
		s.queue = nil // these entries depend on the lost ones
	}
	if wrote && s.lost == nil {
		s.failing = false
	}
	begun := len(s.queue) > 0 && s.queue[len(s.queue)-1].header != nil
	switch {
	case s.stopped:
	case err != nil:
		r.due.Store(false)
		s.wake.Reset(retryDelay)
	case !begun && (full || s.lost != nil):
		r.due.Store(true)
	}
	return s.lost
}

// fileNumber returns the number of a new file.
func fileNumber(previous int64) int64 { return max(time.Now().UnixMilli(), previous+1) }
