package event

import (
	"bytes"
	"encoding/json"
	"io"
)

// entryState is the part of a Reader that reads a recording.
type entryState struct {
	first   *Segment
	node    Node
	number  int64 // of the last entry
	packed  unpacker
	bad     int   // the unreadable lines since the last entry
	segment int64 // the offset of the current segment's line

	// These fields serve Read.
	shift   int32 // keeps incarnations ascending, although a new disk counts them from 1
	inc     int32 // the first
	skipped int64 // the events of that incarnation that precede the file
}

// Content returns the kind of the file, and the first segment of a recording.
func (r *Reader) Content() (Content, *Segment) {
	if r.entries == nil {
		return r.content, nil
	}
	return r.content, r.entries.first
}

// SegmentOffset returns the byte offset of the line that began the current segment of a recording.
func (r *Reader) SegmentOffset() int64 { return r.entries.segment }

// ReadEntry reads the next entry of a recording, or the next event of a trace. It reuses the memory of e's event.
// After io.EOF, a recording that has grown by whole lines can be read further.
//
// A single unreadable line at the end of a segment is a torn write, which is counted and skipped. If more follows,
// ReadEntry returns [EndOfReadable] and continues at the next segment.
func (r *Reader) ReadEntry(e *Entry) error {
	if r.entries == nil {
		e.reset()
		return r.Read(e.Event)
	}
	if err := r.readEntry(e); err != nil {
		return err
	}
	s := r.entries
	s.number++
	switch {
	case e.Segment != nil:
		s.node, s.bad, s.segment = Node{ID: e.Segment.Node}, 0, r.lines.Offset()
	case e.Replica != nil:
		s.node.Dir = e.Replica.Dir
	}
	return nil
}

func (r *Reader) readEntry(e *Entry) error {
	s := r.entries
	for len(s.packed.rest) == 0 {
		line, err := r.lines.Next()
		if err != nil {
			return err
		}
		switch {
		case s.bad > 0:
			if decodeNote(line, e) == nil && e.Segment != nil {
				return nil
			}
			if bytes.HasPrefix(line, []byte(segmentPrefix)) {
				continue // the next process was killed in its first write
			}
		case line[0] == packedMark:
			if s.packed.begin(line) == nil {
				continue
			}
		default:
			err := decodeEntry(&r.dec, line, e)
			if err == nil {
				return nil
			}
			if json.Valid(line) { // no crash leaves such a line
				return r.lines.Wrap(err)
			}
		}
		s.bad++
		switch s.bad {
		case 1:
			r.torn++
		case 2:
			r.torn--
			*e = Entry{End: EndOfReadable}
			return nil
		}
	}
	if err := s.packed.next(s.node, e); err != nil {
		return r.lines.Wrap(err)
	}
	return nil
}

// readRecorded reads the next event of a recording, in the form that a trace would have.
func (r *Reader) readRecorded(e *Event) error {
	var entry Entry
	for entry.Event == nil {
		if err := r.ReadEntry(&entry); err != nil {
			return err
		}
		if entry.End == EndOfReadable {
			return r.lines.Wrap(io.ErrUnexpectedEOF)
		}
	}
	*e = *entry.Event
	s := r.entries
	if e.Attach != nil && e.Action != "" { // a restart, possibly on a new disk
		s.shift, r.seq.node = max(0, r.seq.inc+1-e.Inc), e.Node
	}
	e.Inc += s.shift
	if s.inc == 0 {
		s.inc, s.skipped = e.Inc, e.Seq-1
	}
	if e.Inc == s.inc {
		e.Seq -= s.skipped
	}
	// A trace states the replica's whole state only if it begins late.
	empty := e.Inc == 1 && e.State.Epoch == 0 && e.State.LogEnd == 0
	if e.Action != "" && (empty || r.seq.inc > 0) {
		e.Attach = nil
	}
	if err := r.seq.admit(e); err != nil {
		return r.lines.Wrap(err)
	}
	return nil
}
