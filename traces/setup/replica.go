package setup

// This file follows a replica's own events, on which the setup events depend.

import (
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// replica is the state of a replica after its events so far. It is nil if there are none.
type replica struct {
	inc       int32
	seq       int64
	committed int64           // the highest high watermark that this incarnation knew
	installed bool            // it has installed a snapshot
	logStart  int64           // the log start offset
	led       map[int32]int64 // start offsets of the epochs in which it led and committed a record
	leading   int32           // the epoch that the replica leads, or -1
	begins    int64           // the start offset of that epoch
	runs      []placed        // the records in the log
	outside   bool            // its latest voter set lacks it
}

// placed is a run of records at an offset.
type placed struct {
	base int64
	event.Run
}

// tied reports whether the trace contains the given event.
func (r *replica) tied(inc int32, seq int64) bool {
	return r != nil && inc > 0 && r.inc == inc && seq > 0 && r.seq <= seq
}

// take applies an event to the replica's state.
func (r *replica) take(e *event.Event) {
	if e.Inc != r.inc {
		r.inc, r.committed, r.led, r.leading = e.Inc, -1, map[int32]int64{}, -1
	}
	r.seq = e.Seq
	if a := e.Attach; a != nil {
		r.runs = nil
		r.append(e.State.LogStart, a.Log)
		if l := a.Leading; l != nil && l.LeaderChange {
			r.leading, r.begins = e.State.Epoch, l.EpochStart
		}
	}
	if c := e.Log; c != nil {
		switch {
		case c.Reset > 0:
			r.runs, r.installed = nil, true
		case c.Truncated >= 0:
			r.cut(c.Truncated)
		}
		r.append(c.Base, c.Appended)
		if e.Action == "AppendLeaderChange" && len(c.Appended) > 0 {
			r.leading, r.begins = c.Appended[0].Epoch, c.Base
		}
	}
	s := &e.State
	if s.Has&event.HasLogEnd != 0 {
		r.cut(s.LogEnd) // a crash may have lost unflushed records
	}
	if s.Has&event.HasLogStart != 0 {
		r.logStart = s.LogStart
	}
	if s.Has&event.HasVoters != 0 && len(s.Voters) > 0 {
		r.outside = !slices.Contains(s.Voters, e.Node)
	}
	if s.Has&event.HasRole != 0 && s.Role != "Leader" {
		r.leading = -1
	}
	if s.Has&event.HasHighWatermark != 0 {
		r.committed = max(r.committed, s.HighWatermark)
		if r.leading >= 0 && s.HighWatermark > r.begins {
			r.led[r.leading] = r.begins
		}
	}
}

func (r *replica) cut(end int64) {
	for n := len(r.runs); n > 0; n-- {
		last := &r.runs[n-1]
		if last.base+last.Count <= end {
			return
		}
		if last.base < end {
			last.Count = end - last.base
			return
		}
		r.runs = r.runs[:n-1]
	}
}

func (r *replica) append(base int64, runs []event.Run) {
	for _, run := range runs {
		if last := len(r.runs) - 1; last >= 0 && r.runs[last].Epoch == run.Epoch { // only epochs are compared
			r.runs[last].Count = base + run.Count - r.runs[last].base
		} else {
			r.runs = append(r.runs, placed{base, run})
		}
		base += run.Count
	}
}

// end returns the end of the log, or 0 without a replica.
func (r *replica) end() int64 {
	switch {
	case r == nil:
		return 0
	case len(r.runs) == 0:
		return r.logStart
	}
	last := r.runs[len(r.runs)-1]
	return last.base + last.Count
}

// has reports whether the log has a record at the place of a submission.
func (r *replica) has(s submission) bool {
	return s.epoch > 0 && s.offset < r.end() && r.holds(s.offset, s.offset+1, s.epoch)
}

// holds reports whether the log has records of an epoch between two offsets. Offsets below the log start are not
// checked.
func (r *replica) holds(from, to int64, epoch int32) bool {
	for _, run := range r.runs {
		if run.base < to && from < run.base+run.Count && run.Epoch != epoch {
			return false
		}
	}
	return true
}
