package segments

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// This file finds the parts of a recording, without decoding its entries.

// index finds the segments after the last whole line that it has seen. An error means that the file is malformed.
func (s *source) index() error {
	var in io.Reader = io.NewSectionReader(s.handle, s.whole, s.info.Size()-s.whole)
	if !s.plain {
		decoded, err := s.decoded()
		if err != nil {
			return err
		}
		defer decoded.Close()
		in = decoded
	}
	lines := bufio.NewReaderSize(in, 1<<16)
	for at := s.whole; ; {
		piece, err := lines.ReadSlice('\n')
		at += int64(len(piece))
		if at-s.whole > ndjson.MaxLine {
			tooLong := fmt.Errorf("the line is longer than %d bytes", ndjson.MaxLine)
			return &ndjson.FileError{Name: s.Name, Line: s.lines + 1, Offset: s.whole, Err: tooLong}
		}
		switch err {
		case nil:
			s.noteLine(piece, at)
			continue
		case bufio.ErrBufferFull:
			continue
		case io.EOF:
		case io.ErrUnexpectedEOF:
			s.problem = errCutShort
		default: // what a damaged stream has yielded cannot be trusted
			s.parts, s.problem = nil, err
		}
		s.endPart(at)
		n := min(s.whole, markBytes)
		s.tail = s.bytesAt(s.whole-n, int(n))
		return nil
	}
}

// noteLine begins a part if the line that ends at an offset is a header. In joined files, that may follow a torn line.
func (s *source) noteLine(line []byte, end int64) {
	isEvent := bytes.HasPrefix(line, []byte(`{"v":1,"node":`))
	if n := len(s.parts); n > 0 && isEvent && bytes.HasSuffix(line, []byte("}\n")) {
		s.parts[n-1].noteEvent(line, s.whole)
	}
	// These are the ends of keys of a header. A search that begins with a rare letter is several times faster.
	if isEvent && bytes.Contains(line, []byte(`ut":`)) || !isEvent && bytes.Contains(line, []byte(`segment"`)) {
		line = line[max(0, bytes.LastIndex(line, []byte(`{"v":2,"cut":`))):]
		if _, h := event.Identify(line); h != nil {
			start := end - int64(len(line))
			s.endPart(start)
			s.parts = append(s.parts, &part{
				place: place{h.Node, h.File, h.Process, h.Index}, source: s, header: h, line: bytes.Clone(line),
				start: start, body: end, lines: s.lines, entries: -1,
			})
		}
	}
	s.whole, s.lines = end, s.lines+1
}

// endPart ends the last part at an offset.
func (s *source) endPart(end int64) {
	if n := len(s.parts); n > 0 && !s.parts[n-1].mixed {
		s.parts[n-1].whole, s.parts[n-1].end = s.whole, end
	}
}

var errMixed = errors.New("older entries follow newer ones, as in a file that is being overwritten")

// noteEvent ends a part where an older file shows through. scp overwrites a file without truncating it first, and the
// line where the two meet can be valid JSON. Packed lines need no such care, since they have a checksum.
func (p *part) noteEvent(line []byte, start int64) {
	inc, hasInc := numberAfter(line, `"inc":`)
	seq, hasSeq := numberAfter(line, `"seq":`)
	switch {
	case !hasInc || !hasSeq || p.mixed:
	case p.lastEvent == 0:
		p.inc, p.seq, p.lastEvent = inc, seq, start
	case inc < p.inc || inc == p.inc && seq < p.seq:
		p.whole, p.end, p.mixed = p.lastEvent, p.lastEvent, true
	default:
		p.lastEvent = start
	}
}

// numberAfter returns the number between the first occurrence of a key and the next comma.
func numberAfter(line []byte, key string) (int64, bool) {
	_, rest, _ := bytes.Cut(line, []byte(key))
	digits, _, ended := bytes.Cut(rest, []byte(","))
	if !ended {
		return 0, false
	}
	n, err := strconv.ParseInt(string(digits), 10, 64)
	return n, err == nil
}
