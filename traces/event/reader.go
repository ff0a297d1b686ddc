package event

import (
	"errors"
	"fmt"
	"io"
	"iter"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// Reader reads the trace file of one node, as JSON lines or in the binary form, in constant memory. It decompresses
// a file whose name ends in .zst. Of a recording, Read returns the replica's events, and ReadEntry everything.
//
// Events must be in sequence: one node, increasing incarnations, Seq from 1 without gaps in each incarnation, and
// Step never decreasing. A truncated line at the end of an incarnation is a crash, and is counted and skipped.
// Errors are [*ndjson.FileError], with file, line and byte.
type Reader struct {
	lines *ndjson.Lines
	bin   *binaryReader // nil: lines
	dec   ndjson.Scanner
	seq   sequence
	torn  int
	tear  error // the error of a torn line, returned unless it ends an incarnation
	err   error

	content Content
	entries *entryState // nil unless the file is a recording
}

// Open reads the trace file at path.
func Open(path string) (*Reader, error) {
	lines, err := ndjson.Open(path)
	if err != nil {
		return nil, err
	}
	return newReader(lines, path), nil
}

func newReader(lines *ndjson.Lines, name string) *Reader {
	r := &Reader{lines: lines}
	head, err := lines.Peek(HeadBytes)
	content, first := Identify(head)
	if first != nil || err == nil || err == io.EOF { // Read reports any other error
		r.content = content
	}
	if first != nil {
		r.entries = &entryState{first: first}
		return r
	}
	if head, err := lines.Peek(len(binaryMagic)); err == nil && begunBinary(head) {
		r.bin = &binaryReader{in: lines, name: name}
	} else if err == nil && damagedMagic(head, name) {
		r.err = &ndjson.FileError{Name: name, Line: 1, Err: fmt.Errorf("the header is damaged: a binary trace begins with %q, but this file begins with %q", binaryMagic, head)}
	}
	return r // if the file is too short, Read reports the error
}

// NewReader reads a trace from r. The name appears in errors, and r is decompressed if it ends in .zst.
func NewReader(r io.Reader, name string) (*Reader, error) {
	lines, err := ndjson.NewLines(r, name)
	if err != nil {
		return nil, err
	}
	return newReader(lines, name), nil
}

// Read reads the next event, and overwrites e as [Decode] does. It returns io.EOF at the end of the file. Errors
// are permanent.
func (r *Reader) Read(e *Event) error {
	if r.err == nil {
		r.err = r.read(e)
	}
	return r.err
}

func (r *Reader) read(e *Event) error {
	if r.entries != nil {
		return r.readRecorded(e)
	}
	if r.bin != nil {
		if err := r.bin.read(e); err != nil {
			return err
		}
		if err := r.seq.admit(e); err != nil {
			return r.bin.fault("%w", err)
		}
		return nil
	}
	for {
		line, err := r.lines.Next()
		if err != nil {
			return err // may be io.EOF, since a torn last line is a crash
		}
		err = decode(&r.dec, line, e)
		switch {
		case err != nil && isTorn(err) && len(line) > 0:
			if err := r.seq.tear(tornInc(err, e)); err != nil {
				return r.lines.Wrap(err)
			}
			r.torn++
			if r.tear == nil {
				r.tear = r.lines.Wrap(err)
			}
			continue
		case err != nil && Foreign(line) != nil:
			return r.lines.Wrap(Foreign(line))
		case err != nil && line[0] != '{':
			return r.lines.Wrap(fmt.Errorf("invalid trace line: %w", err))
		case err != nil:
			return r.lines.Wrap(err)
		}
		if err := r.seq.admit(e); err != nil {
			if r.tear != nil && e.Inc == r.seq.inc {
				return fmt.Errorf("%w; a crash cannot explain this, because line %d continues incarnation %d", r.tear, r.lines.Line(), e.Inc)
			}
			return r.lines.Wrap(err)
		}
		r.tear = nil
		return nil
	}
}

// All returns the remaining events, and stops after an error. Each event is valid for one iteration, but the values
// that it points to stay valid.
func (r *Reader) All() iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		var e Event
		for {
			switch err := r.Read(&e); {
			case err == io.EOF:
				return
			case err != nil:
				yield(nil, err)
				return
			}
			if !yield(&e, nil) {
				return
			}
		}
	}
}

// Line returns the line number of the last event, from 1. In the binary form it is the event's number, and in
// a recording the entry's number.
func (r *Reader) Line() int64 {
	if r.entries != nil {
		return r.entries.number
	}
	if r.bin != nil {
		return r.bin.n
	}
	return r.lines.Line()
}

// Offset returns the byte offset of the last event, after decompression.
func (r *Reader) Offset() int64 {
	if r.bin != nil {
		return r.bin.start
	}
	return r.lines.Offset()
}

// Torn returns the number of torn lines so far. Each ended an incarnation.
func (r *Reader) Torn() int { return r.torn }

// Close closes the file, if Open opened it.
func (r *Reader) Close() error { return r.lines.Close() }

// tornInc returns the incarnation of a torn line, or 0 if the line ends before it.
func tornInc(err error, e *Event) int32 {
	var at *ndjson.Error
	if errors.As(err, &at) && at.Field == "inc" {
		return 0 // the number itself is cut off
	}
	return e.Inc
}

func isTorn(err error) bool {
	var e *ndjson.Error
	return errors.As(err, &e) && e.Torn
}
