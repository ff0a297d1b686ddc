package event

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// This file reads the binary trace files of early releases, which no program writes any more. The layout is:
//
//	[0, 8)     binaryMagic
//	[8, 16)    end offset of the last event
//	[16, 20)   Version
//	[20, 24)   id of the node
//	[24, 26)   length of the directory id, which follows
//	[4096, …)  events, each as a 4-byte length, the binary form, and the length again
//
// Numbers are little-endian. Bytes after the last event are ignored, because a killed process left its file longer.

// BinaryExt is the extension of a recording with packed lines, and of a binary trace file of an early release. [Open]
// tells them apart by their content.
const BinaryExt = ".events"

const (
	binaryMagic = "\x89QTRACE\n"
	endPos      = 8
	headerBytes = 4096
	maxDir      = headerBytes - 26
)

// begunBinary reports whether a file begins like a binary trace. It may begin with zeros if its process was killed
// while creating it.
func begunBinary(head []byte) bool {
	return string(head) == binaryMagic || bytes.Equal(head, make([]byte, len(binaryMagic)))
}

// damagedMagic reports whether a file looks like a binary trace with a damaged magic number, based on its name or
// on a partial match. A JSON trace begins with a brace.
func damagedMagic(head []byte, name string) bool {
	same := 0
	for i := range binaryMagic {
		if head[i] == binaryMagic[i] {
			same++
		}
	}
	named := strings.HasSuffix(strings.TrimSuffix(name, ".zst"), BinaryExt)
	return same >= len(binaryMagic)/2 || named && head[0] != '{'
}

// parseHeader parses a file's header. end is 0 for a newly created file.
func parseHeader(h []byte) (end int64, node Node, err error) {
	if string(h[:len(binaryMagic)]) != binaryMagic {
		return 0, node, nil
	}
	if v := binary.LittleEndian.Uint32(h[16:]); v != Version {
		return 0, node, fmt.Errorf("unsupported schema version %d: this program reads only version %d", v, Version)
	}
	at := binary.LittleEndian.Uint64(h[endPos:])
	id, n := binary.LittleEndian.Uint32(h[20:]), int(binary.LittleEndian.Uint16(h[24:]))
	switch {
	case at < headerBytes || at > math.MaxInt64:
		return 0, node, fmt.Errorf("invalid header: events end at byte %d", at)
	case id > math.MaxInt32:
		return 0, node, fmt.Errorf("invalid header: node %d", int32(id))
	case n > maxDir:
		return 0, node, fmt.Errorf("invalid header: directory id of %d bytes", n)
	}
	return int64(at), Node{ID: int32(id), Dir: string(h[26 : 26+n])}, nil
}

// binaryReader reads the events of a file in the binary form.
type binaryReader struct {
	in       *ndjson.Lines
	name     string
	node     Node  // from the header
	at, end  int64 // the offsets of the next byte, and after the last event; both are 0 before the header is read
	n, start int64 // the number and the offset of the last event read
	buf      []byte
	dec      binaryDecoder
	interned ndjson.Scanner // shares the strings that events repeat
}

func (r *binaryReader) fault(format string, args ...any) error {
	return &ndjson.FileError{Name: r.name, Line: r.n, Offset: r.start, Err: fmt.Errorf(format, args...)}
}

func (r *binaryReader) head() error {
	h := make([]byte, headerBytes)
	if _, err := io.ReadFull(r.in, h); err != nil {
		return r.fault("the file is truncated within its header: %w", err)
	}
	end, node, err := parseHeader(h)
	if err != nil {
		return r.fault("%w", err)
	}
	r.at, r.end, r.node = headerBytes, max(end, headerBytes), node
	r.dec.names = &r.interned
	return nil
}

// read reads the next event, or returns io.EOF.
func (r *binaryReader) read(e *Event) error {
	if r.at == 0 {
		if err := r.head(); err != nil {
			return err
		}
	}
	r.start = r.at
	if r.at == r.end {
		return io.EOF
	}
	r.n++
	n, err := r.frame(4)
	if err != nil {
		return err
	}
	size := int64(binary.LittleEndian.Uint32(n))
	if size > ndjson.MaxLine {
		return r.fault("invalid event length: %d bytes", size)
	}
	b, err := r.frame(size + 4)
	if err != nil {
		return err
	}
	if again := int64(binary.LittleEndian.Uint32(b[size:])); again != size {
		return r.fault("event length is %d in its prefix but %d in its trailer", size, again)
	}
	r.dec.b, r.dec.at, r.dec.err = b[:size], 0, nil
	if err := r.dec.decode(r.node, e); err != nil {
		return r.fault("%w", err)
	}
	return nil
}

// frame reads n bytes, which are valid until the next call.
func (r *binaryReader) frame(n int64) ([]byte, error) {
	if r.at+n > r.end {
		return nil, r.fault("the event extends past byte %d, the end of the events according to the header", r.end)
	}
	if int64(cap(r.buf)) < n {
		r.buf = make([]byte, max(n, 512))
	}
	b := r.buf[:n]
	if _, err := io.ReadFull(r.in, b); err != nil {
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			err = fmt.Errorf("the file is truncated: according to its header, events end at byte %d", r.end)
		}
		return nil, r.fault("%w", err)
	}
	r.at += n
	return b, nil
}
