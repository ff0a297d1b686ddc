package calls

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	entry "github.com/quorate/quorate/traces/event"
	event "github.com/quorate/quorate/traces/event/calls"
	"github.com/quorate/quorate/traces/event/ndjson"
	"github.com/quorate/quorate/traces/internal/segments"
)

// This file converts the calls-N.ndjson of earlier releases to the entries of a recording.

// oldFile is such a file, at its next call.
type oldFile struct {
	lines *ndjson.Lines
	item  segments.Item
	next  event.Event
}

// convert passes the calls in some files to take, until it returns false. It returns their number.
func convert(paths []string, take func(*segments.Item) bool) (calls int, err error) {
	var files []*oldFile
	for i, path := range paths {
		lines, err := ndjson.Open(path)
		if err != nil {
			return 0, err
		}
		defer lines.Close()
		// The file names no node, and has no high watermark that could limit what is applied.
		f := &oldFile{lines: lines, item: segments.Item{Node: int32(-1 - i), File: path}}
		f.item.Replica = &entry.Replica{Committed: math.MaxInt64}
		take(&f.item)
		f.item.Replica = nil
		if err := f.read(); err == nil {
			files = append(files, f)
		} else if err != io.EOF {
			return 0, err
		}
	}
	for len(files) > 0 {
		// Only recent batches are compared, so the nodes advance through the log together.
		f := slices.MinFunc(files, func(a, b *oldFile) int { return cmp.Compare(a.turn(), b.turn()) })
		calls++
		if !f.pass(take) {
			break
		}
		if err := f.read(); err == io.EOF {
			files = slices.DeleteFunc(files, func(o *oldFile) bool { return o == f })
		} else if err != nil {
			return 0, err
		}
	}
	return calls, nil
}

// turn orders the next calls of the nodes, so that a call that names an offset follows the batches below it.
func (f *oldFile) turn() int64 {
	if e := &f.next; e.Action != event.Apply {
		return 2*max(e.End, e.Base+int64(len(e.Records))) + 1
	}
	return 2 * f.next.End
}

// pass passes the next call to take. A batch has no digest, so each of its records becomes a batch of its own.
func (f *oldFile) pass(take func(*segments.Item) bool) bool {
	e := f.next
	f.item.Call, f.item.Line = &e, f.lines.Line()
	if e.Action != event.Apply {
		return take(&f.item)
	}
	for i := range f.next.End - f.next.Base {
		e.Base, e.End = f.next.Base+i, f.next.Base+i+1
		if len(f.next.Records) > 0 {
			e.Records, e.Batch = f.next.Records[i:i+1], f.next.Records[i]+1
		}
		if !take(&f.item) {
			return false
		}
	}
	return true
}

// read reads the next call. It skips a torn line at the end of a process.
func (f *oldFile) read() error {
	var torn error
	for {
		line, err := f.lines.Next()
		if err != nil {
			return err
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		f.next = event.Event{}
		malformed := decode(line, &f.next)
		switch {
		case torn != nil && (malformed != nil || f.next.Action != event.Start):
			return torn
		case malformed == nil:
			return nil
		}
		torn = fmt.Errorf("%s:%d: %w", f.lines.Name(), f.lines.Line(), malformed)
		if !errors.Is(malformed, io.ErrUnexpectedEOF) {
			return torn
		}
	}
}

// maxControlRecords bounds the length of a batch without Records.
const maxControlRecords = 1000

func decode(line []byte, e *event.Event) error {
	switch err := ndjson.Unmarshal(line, e); {
	case err != nil:
		return err
	case e.Version != event.Version:
		return fmt.Errorf("format version %d, want %d", e.Version, event.Version)
	case e.Base < 0 || e.End < 0:
		return errors.New("an offset is negative")
	}
	switch n := e.End - e.Base; e.Action {
	case event.Apply:
		if n <= 0 || n != int64(len(e.Records)) && (len(e.Records) > 0 || n > maxControlRecords) {
			return fmt.Errorf("the batch from %d to %d has %d records", e.Base, e.End, len(e.Records))
		}
	case event.Start, event.Load, event.Snapshot, event.Lead, event.Close, event.Propose, event.Committed, event.Failed:
	default:
		return fmt.Errorf("unknown action %q", e.Action)
	}
	return nil
}
