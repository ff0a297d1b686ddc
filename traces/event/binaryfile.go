package event

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"

	"github.com/quorate/quorate/traces/event/internal/mapped"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// BinaryExt is the extension of a file in the binary form. [Create] and [OpenAppend] choose the form by the
// extension, and [Open] chooses it by the content. The layout is:
//
//	[0, 8)     binaryMagic
//	[8, 16)    end offset of the last event, updated after each event
//	[16, 20)   Version
//	[20, 24)   id of the node
//	[24, 26)   length of the directory id, which follows
//	[4096, …)  events, each as a 4-byte length, the binary form, and the length again
//
// Numbers are little-endian. Bytes after the last event are ignored, because the file is mapped beyond it and
// truncated only when closed.
const BinaryExt = ".events"

const (
	binaryMagic = "\x89QTRACE\n"
	endPos      = 8
	frameBytes  = 8 // an event's length is stored before and after it
	maxDir      = mapped.Head - 26
)

// binaryFile is a binary trace file that is open for writing.
type binaryFile struct {
	m   *mapped.File
	end int64
	buf []byte
}

// isBinary reports whether the file at a path has the binary form, or will have when it is created.
func isBinary(path string) (bool, error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return strings.HasSuffix(path, BinaryExt), nil
	} else if err != nil {
		return false, err
	}
	defer f.Close()
	magic := make([]byte, len(binaryMagic))
	switch n, err := io.ReadFull(f, magic); {
	case n == 0 && errors.Is(err, io.EOF):
		return strings.HasSuffix(path, BinaryExt), nil
	case err != nil && !errors.Is(err, io.ErrUnexpectedEOF):
		return false, err
	}
	return begunBinary(magic), nil
}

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

func createBinary(path string, flag int, node Node) (*binaryFile, error) {
	if len(node.Dir) > maxDir {
		return nil, fmt.Errorf("directory id is too long: %d bytes", len(node.Dir))
	}
	m, err := mapped.Open(path, flag|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}
	h := make([]byte, 0, mapped.Head)
	h = append(h, binaryMagic...)
	h = binary.LittleEndian.AppendUint64(h, mapped.Head)
	h = binary.LittleEndian.AppendUint32(h, Version)
	h = binary.LittleEndian.AppendUint32(h, uint32(node.ID))
	h = binary.LittleEndian.AppendUint16(h, uint16(len(node.Dir)))
	h = append(h, node.Dir...)
	if err := m.Store(h, 0, endPos, mapped.Head); err != nil {
		return nil, errors.Join(err, m.Close(0))
	}
	return &binaryFile{m: m, end: mapped.Head}, nil
}

// openBinary opens a file for appending, and reads its last event into last. It returns false if there is no event.
func openBinary(path string, node Node, last *Event) (f *binaryFile, found bool, err error) {
	end, of, begun, err := lastBinary(path, last)
	if err != nil {
		return nil, false, err
	}
	if !begun {
		f, err := createBinary(path, 0, node)
		return f, false, err
	}
	if of != node {
		return nil, false, otherNode(of, node)
	}
	m, err := mapped.Open(path, 0, 0)
	if err != nil {
		return nil, false, err
	}
	return &binaryFile{m: m, end: end}, end > mapped.Head, nil
}

func otherNode(of, node Node) error {
	return fmt.Errorf("the file belongs to node %d (directory %q), not to node %d (directory %q)", of.ID, of.Dir, node.ID, node.Dir)
}

// lastBinary reads a file's header, and its last event if there is one. begun is false if there is no header yet.
func lastBinary(path string, last *Event) (end int64, node Node, begun bool, err error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, node, false, nil
	} else if err != nil {
		return 0, node, false, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size() == 0 {
		return 0, node, false, err
	}
	h := make([]byte, mapped.Head)
	if _, err := io.ReadFull(f, h); err != nil {
		return 0, node, false, fmt.Errorf("cannot append to the trace: %w", err)
	}
	if end, node, err = parseHeader(h); err != nil || end == 0 {
		return 0, node, false, err
	}
	if end == mapped.Head {
		return end, node, true, nil
	}
	damaged := func(what string) (int64, Node, bool, error) {
		return 0, node, false, fmt.Errorf("cannot append to the trace: invalid last event ending at byte %d: %s", end, what)
	}
	var length [4]byte
	if _, err := f.ReadAt(length[:], end-4); err != nil {
		return damaged(err.Error())
	}
	n := int64(binary.LittleEndian.Uint32(length[:]))
	if n > ndjson.MaxLine || end-n-frameBytes < mapped.Head {
		return damaged(fmt.Sprintf("invalid event length: %d bytes", n))
	}
	b := make([]byte, n+4)
	if _, err := f.ReadAt(b, end-n-frameBytes); err != nil {
		return damaged(err.Error())
	}
	if front := int64(binary.LittleEndian.Uint32(b)); front != n {
		return damaged(fmt.Sprintf("event length is %d in its trailer but %d in its prefix", n, front))
	}
	if err := DecodeBinary(b[4:], node, last); err != nil {
		return damaged(err.Error())
	}
	return end, node, true, nil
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
	case at < mapped.Head || at > math.MaxInt64:
		return 0, node, fmt.Errorf("invalid header: events end at byte %d", at)
	case id > math.MaxInt32:
		return 0, node, fmt.Errorf("invalid header: node %d", int32(id))
	case n > maxDir:
		return 0, node, fmt.Errorf("invalid header: directory id of %d bytes", n)
	}
	return int64(at), Node{ID: int32(id), Dir: string(h[26 : 26+n])}, nil
}

// append adds an event. Once append returns, the event survives a crash of the process.
func (f *binaryFile) append(e *Event) error {
	b := AppendBinary(append(f.buf[:0], 0, 0, 0, 0), e)
	n := uint32(len(b) - 4)
	if n > ndjson.MaxLine {
		return fmt.Errorf("invalid event length: %d bytes", n)
	}
	binary.LittleEndian.PutUint32(b, n)
	b = binary.LittleEndian.AppendUint32(b, n)
	f.buf = b
	end := f.end + int64(len(b))
	if err := f.m.Store(b, f.end, endPos, uint64(end)); err != nil {
		return err
	}
	f.end = end
	return nil
}

func (f *binaryFile) close() error { return f.m.Close(f.end) }

// binaryReader reads the events of a file in the binary form.
type binaryReader struct {
	in       *ndjson.Lines
	name     string
	node     Node
	at, end  int64
	n        int64 // the number of the last event read
	start    int64
	buf      []byte
	dec      binaryDecoder
	interned ndjson.Scanner
}

func (r *binaryReader) fault(format string, args ...any) error {
	return &ndjson.FileError{Name: r.name, Line: r.n, Offset: r.start, Err: fmt.Errorf(format, args...)}
}

func (r *binaryReader) head() error {
	h := make([]byte, mapped.Head)
	if _, err := io.ReadFull(r.in, h); err != nil {
		return r.fault("the file is truncated within its header: %w", err)
	}
	end, node, err := parseHeader(h)
	if err != nil {
		return r.fault("%w", err)
	}
	r.at, r.end, r.node = mapped.Head, max(end, mapped.Head), node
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
