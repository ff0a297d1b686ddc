package judge

// This file derives the committed log of a run from its traces.

import (
	"cmp"
	"io"
	"slices"
	"sort"

	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

// committed is what the traces of a run show of its committed log. They do not show values.
type committed struct {
	// data and control are the offsets at which some node has committed a client's record, or another one.
	data, control spans
	// end is the highest high watermark of any node. The log end stands in for one that is not recorded.
	end int64
	// ends has the last event of each node with a trace, and asked the nodes to which requests were sent.
	ends  map[int32]traceEnd
	asked map[int32]bool
}

// traceEnd is the last event of a trace or of a recording's file.
type traceEnd struct {
	position [3]int64 // epoch, incarnation and number
	open     bool     // the replica may have taken further steps
}

// readCommitted reads traces in any order, without validating them.
func readCommitted(inputs []traces.Input) (*committed, error) {
	c := &committed{ends: map[int32]traceEnd{}, asked: map[int32]bool{}}
	for _, in := range inputs {
		if err := c.read(in); err != nil {
			return nil, err
		}
	}
	c.data, c.control = c.data.merged(), c.control.merged()
	return c, nil
}

// entryReader is a source that has the other entries of a recording too.
type entryReader interface{ ReadEntry(*event.Entry) error }

func (c *committed) read(in traces.Input) error {
	source, err := in.Open()
	if err != nil {
		return err
	}
	if closer, ok := source.(io.Closer); ok {
		defer closer.Close()
	}
	next := func(e *event.Entry) error { return source.Read(e.Event) }
	if r, ok := source.(entryReader); ok {
		next = r.ReadEntry
	}
	var log uncommitted
	var last traceEnd
	node, isRecording := int32(-1), false
	entry := event.Entry{Event: new(event.Event)}
	for err = next(&entry); err == nil; err = next(&entry) {
		switch e := entry.Event; {
		case e != nil:
			c.take(&log, e)
			node = e.Node.ID
			// A trace has every event before its messages are sent, but a recording may lack its last ones.
			last = traceEnd{[3]int64{int64(e.State.Epoch), int64(e.Inc), e.Seq}, isRecording || e.Detach != nil}
		case entry.Segment != nil:
			isRecording, log = true, uncommitted{}
		case entry.End == event.EndOfReplica:
			last.open = false
		}
	}
	if err != io.EOF {
		return err
	}
	if before := c.ends[node]; node >= 0 && slices.Compare(last.position[:], before.position[:]) > 0 {
		c.ends[node] = last
	}
	return nil
}

func (c *committed) take(log *uncommitted, e *event.Event) {
	for i := range e.Send {
		if m := &e.Send[i]; !m.Response && !m.External {
			c.asked[m.Conn.To] = true
		}
	}
	log.follow(e)
	if e.State.Has&event.HasHighWatermark == 0 {
		c.end = max(c.end, log.end)
		return
	}
	c.end = max(c.end, e.State.HighWatermark)
	for len(log.runs) > 0 && log.runs[0].from < e.State.HighWatermark {
		first := &log.runs[0]
		done := span{first.from, min(first.to, e.State.HighWatermark)}
		if first.data {
			c.data = c.data.with(done)
		} else {
			c.control = c.control.with(done)
		}
		first.from = done.to
		if first.from == first.to {
			log.runs = log.runs[1:]
		}
	}
}

// complete reports whether no record can have been committed beyond c.end.
func (c *committed) complete() bool {
	for id := range c.asked {
		if _, traced := c.ends[id]; !traced {
			return false
		}
	}
	for _, last := range c.ends {
		if last.open {
			return false
		}
	}
	return len(c.data)+len(c.control) > 0
}

// uncommitted holds the known records of a replica's log above its high watermark.
type uncommitted struct {
	runs []run
	end  int64
}

type run struct {
	span
	epoch int32
	data  bool
}

// follow applies an event's change of the log.
func (l *uncommitted) follow(e *event.Event) {
	switch {
	case e.Attach != nil:
		l.runs = nil
		l.write(e.State.LogStart, e.Attach.Log)
	case e.Seq == 1:
		// A crash may have undone a truncation. But logs are equal up to a record with the same epoch and offset.
		l.write(e.State.LogEnd, nil)
		if n := len(l.runs); n > 0 && (l.runs[n-1].to != l.end || l.runs[n-1].epoch != e.State.LastEpoch) {
			l.runs = nil
		}
	case e.Log != nil:
		if e.Log.Reset > 0 {
			l.runs = nil
		}
		if e.Log.Truncated >= 0 {
			l.write(e.Log.Truncated, nil)
		}
		if len(e.Log.Appended) > 0 {
			l.write(e.Log.Base, e.Log.Appended)
		}
	}
	if e.State.Has&event.HasLogEnd != 0 && e.State.LogEnd != l.end { // the change was not recorded
		l.runs, l.end = nil, e.State.LogEnd
	}
}

// write replaces the records from an offset on.
func (l *uncommitted) write(from int64, records []event.Run) {
	for len(l.runs) > 0 && l.runs[len(l.runs)-1].from >= from {
		l.runs = l.runs[:len(l.runs)-1]
	}
	if n := len(l.runs); n > 0 {
		l.runs[n-1].to = min(l.runs[n-1].to, from)
	}
	l.end = from
	for _, r := range records {
		l.runs = append(l.runs, run{span{l.end, l.end + r.Count}, r.Epoch, r.Kind == event.Data})
		l.end += r.Count
	}
}

// span is a range of offsets, without its end.
type span struct{ from, to int64 }

type spans []span

// with adds a span, and joins it to the last one if it continues that.
func (s spans) with(next span) spans {
	if n := len(s); n > 0 && s[n-1].from <= next.from && next.from <= s[n-1].to {
		s[n-1].to = max(s[n-1].to, next.to)
		return s
	}
	return append(s, next)
}

// merged returns the same offsets as sorted spans that do not overlap, which the following methods need.
func (s spans) merged() (sorted spans) {
	slices.SortFunc(s, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, next := range s {
		sorted = sorted.with(next)
	}
	return sorted
}

func (s spans) has(offset int64) bool { return s.overlaps(span{offset, offset + 1}) }

func (s spans) overlaps(other span) bool {
	i := sort.Search(len(s), func(i int) bool { return s[i].to > other.from })
	return i < len(s) && max(s[i].from, other.from) < other.to
}

// countFrom returns the number of offsets from a given one on.
func (s spans) countFrom(offset int64) (count int64) {
	for _, one := range s {
		count += max(0, one.to-max(one.from, offset))
	}
	return count
}
