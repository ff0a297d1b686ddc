package segments

// This file opens a file, and finds out what it contains.

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/shared/bundle"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// kind is what a file contains.
type kind int

const (
	otherKind kind = iota
	emptyKind
	archiveKind
	traceKind // events only, as earlier releases and other programs write them
	recordingKind
)

// source is a file. One with entries is kept open, so that it stays readable if its node renames or deletes it.
type source struct {
	bundle.File
	name   *string // Name, for positions that outlive the source
	handle *os.File
	info   fs.FileInfo // when it was last indexed
	listed bool        // the last scan saw it

	kind     kind
	problem  error // why some or all of it cannot be read
	unpacked unpacked
	plain    bool // it needs no decoding, and so can be read from any offset
	parts    []*part

	// whole is the offset after the last newline, and lines counts those. head has the file's first bytes and tail
	// those before whole: they distinguish a file that has grown from one that was overwritten.
	whole, lines int64
	head, tail   []byte
}

// place identifies a segment. The trace of an earlier release is one segment, without a process.
type place struct {
	node                 int32
	file, process, index int64
}

// part is a copy of a segment, or of its beginning. Its offsets are those after decoding.
type part struct {
	place
	source *source
	header *event.Segment // nil in a trace
	line   []byte         // that of the header
	// The header begins at start, and the entries at body. They end at end, and their last newline before whole.
	start, body, whole, end int64
	// lines counts the lines of the file before it. entries counts the entries, or is -1 until that is needed.
	lines, entries int64
	// inc and seq are those of its first event in JSON, and the last begins at lastEvent. mixed is set if older ones follow.
	inc, seq, lastEvent int64
	mixed               bool
	agrees              map[*part]agreement
}

func (p *part) size() int64 { return p.end - p.body }

// markBytes is the length of source.head and source.tail.
const markBytes = 256

var (
	errChanged  = errors.New("the file was overwritten while it was read")
	errCutShort = errors.New("the compressed file is incomplete")
	errNoHeader = errors.New("the file does not begin like a recording")
)

// refresh brings the parts up to date with the file.
func (s *source) refresh() error {
	info, err := s.stat()
	if err != nil {
		s.problem = err
		return nil
	}
	unchanged := s.info != nil && info.Size() == s.info.Size() && info.ModTime().Equal(s.info.ModTime())
	if unchanged && (s.handle == nil || s.sameHead()) && s.problem != errChanged {
		return nil
	}
	s.info, s.problem = info, nil
	if grown := s.kind == recordingKind && s.plain && s.sameHead() && s.sameTail(); !grown {
		s.identify()
	}
	if s.kind == recordingKind {
		err = s.index()
	}
	if s.handle != nil && !s.sameHead() {
		s.parts, s.problem, s.tail, err = nil, errChanged, nil, nil
	}
	if s.kind != recordingKind && s.kind != traceKind {
		s.closeHandle()
	}
	return err
}

func (s *source) stat() (fs.FileInfo, error) {
	if s.handle != nil {
		return s.handle.Stat()
	}
	return os.Stat(s.Path)
}

// sameHead reports whether the file begins as it did. A copying program overwrites a file from its beginning, so bytes
// that were read before a successful call belong to the known contents.
func (s *source) sameHead() bool {
	now := s.bytesAt(0, len(s.head))
	if at := int(event.CutOffset); s.plain && len(now) > at {
		now[at] = s.head[at]
	}
	return bytes.Equal(now, s.head)
}

func (s *source) sameTail() bool {
	return s.tail != nil && bytes.Equal(s.bytesAt(s.whole-int64(len(s.tail)), len(s.tail)), s.tail)
}

// bytesAt returns up to n bytes of the file, without decoding.
func (s *source) bytesAt(offset int64, n int) []byte {
	b := make([]byte, n)
	n, _ = s.handle.ReadAt(b, offset)
	return b[:n]
}

// decoded reads the file from its beginning, decompressed and as UTF-8.
func (s *source) decoded() (*ndjson.Lines, error) {
	return ndjson.NewLines(io.NewSectionReader(s.handle, 0, s.info.Size()), s.Name)
}

// identify forgets the file's contents, and finds its kind.
func (s *source) identify() {
	s.unpacked.close()
	s.kind, s.unpacked, s.parts, s.whole, s.lines, s.tail = otherKind, unpacked{}, nil, 0, 0, nil
	if s.handle == nil {
		s.handle, s.problem = os.Open(s.Path)
		if s.problem != nil {
			return
		}
	}
	s.head, s.plain = s.bytesAt(0, markBytes), false
	s.kind, s.problem = s.sniff()
	if s.kind == otherKind && bundle.IsArchive(s.Path) {
		s.kind, s.problem = archiveKind, nil
	}
	if s.kind == otherKind && s.problem == nil && s.expected() {
		s.problem = errNoHeader
	}
}

// expected reports whether the file is meant to be a recording.
func (s *source) expected() bool { return s.Named || recordingName.MatchString(filepath.Base(s.Name)) }

func (s *source) sniff() (kind, error) {
	in, err := s.decoded()
	if err != nil {
		if opaque := slices.Contains([]string{".jar", ".db"}, filepath.Ext(s.Name)); opaque {
			err = nil
		}
		return otherKind, err
	}
	defer in.Close()
	head, err := in.Peek(event.HeadBytes)
	s.plain = bytes.HasPrefix(head, s.head)
	switch content, _ := event.Identify(head); {
	case content == event.RecordingContent:
		return recordingKind, nil
	case content == event.NoContent && err == io.EOF:
		return emptyKind, nil
	case content == event.NoContent && err != nil:
		return otherKind, decodingError(err)
	case content == event.TraceContent && !companionName.MatchString(filepath.Base(s.Name)):
		return s.sniffTrace()
	}
	return otherKind, nil
}

func decodingError(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errCutShort
	}
	return err
}

// sniffTrace reads the node of a trace. Only its name shows whether a recording follows it.
func (s *source) sniffTrace() (kind, error) {
	r, err := event.NewReader(io.NewSectionReader(s.handle, 0, s.info.Size()), s.Name)
	if err != nil {
		return otherKind, err
	}
	defer r.Close()
	var e event.Event
	switch err := r.Read(&e); {
	case err == io.EOF:
		return emptyKind, nil
	case err != nil && s.expected():
		return otherKind, err
	case err != nil:
		return otherKind, nil
	}
	at := place{node: e.Node.ID, file: cmp.Or(event.RotatedNumber(s.Name), math.MaxInt64)}
	s.parts = []*part{{place: at, source: s, end: -1}}
	return traceKind, nil
}

// measure finds the length of a trace, which is not needed to identify its run.
func (s *source) measure() {
	p := s.parts[0]
	if p.end >= 0 {
		return
	}
	in, err := s.decoded()
	p.end = 0
	if err == nil {
		defer in.Close()
		p.end, err = io.Copy(io.Discard, in)
	}
	p.whole, s.problem = p.end, decodingError(err)
}

// isCut reports whether the header now marks the segment's end as missing. The node sets that mark in place.
func (p *part) isCut() bool {
	if p.header.Cut || !p.source.plain {
		return p.header.Cut
	}
	now := p.source.bytesAt(p.start, len(p.line))
	at := event.CutOffset
	return len(now) == len(p.line) && now[at] == '1' && bytes.Equal(now[at+1:], p.line[at+1:])
}

func (s *source) closeHandle() {
	if s.handle != nil {
		s.handle.Close()
		s.handle = nil
	}
}

func (s *source) close() {
	s.closeHandle()
	s.unpacked.close()
}

// omission returns why nothing of the file is checked, or not all of it. alone is set if no recording lies beside it.
func (s *source) omission(alone bool) (o Omission, omitted bool) {
	base := filepath.Base(s.Name)
	switch {
	case errors.Is(s.problem, fs.ErrNotExist): // it was renamed, and is listed under its new name
	case s.problem != nil:
		o = unreadable(s.Name, s.problem)
		o.Why = withoutName(errors.New(o.Why), s.Name)
		return o, true
	case slices.ContainsFunc(s.parts, func(p *part) bool { return p.mixed }):
		return unreadable(s.Name, errMixed), true
	case s.kind == emptyKind && s.expected(), s.kind == recordingKind && len(s.parts) == 0:
		// A node's current file is empty for a moment. Any other is a copy that has only begun.
		return Omission{File: s.Name, Why: "the file is empty", Unread: alone || event.RotatedNumber(base) > 0}, true
	case s.kind == otherKind && !alone && !companionName.MatchString(base):
		return Omission{File: s.Name, Why: "not a recording"}, true
	}
	return o, false
}

// withoutName returns the text of an error without the file name with which it may begin.
func withoutName(err error, name string) string { return strings.TrimPrefix(err.Error(), name+": ") }
