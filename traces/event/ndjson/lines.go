package ndjson

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/quorate/quorate/internal/shared/unpack"
)

// MaxLine is the longest line that a file may have, in bytes.
const MaxLine = 16 << 20

// FileError is an error at a position in a file.
type FileError struct {
	// Name is the name of the file.
	Name string
	// Line is the number of the line, from 1.
	Line int64
	// Offset is the byte offset of the error in the file, after decompression and decoding.
	Offset int64
	Err    error
}

// Error returns file:line, the byte offset and the cause.
func (e *FileError) Error() string {
	return fmt.Sprintf("%s:%d: byte %d: %v", e.Name, e.Line, e.Offset, e.Err)
}

// Unwrap returns the underlying error.
func (e *FileError) Unwrap() error { return e.Err }

// Lines reads a file line by line in constant memory.
type Lines struct {
	name       string
	in         *bufio.Reader
	close      []func() error
	long       []byte
	line       int64
	start      int64 // offset of the current line
	next       int64
	ending     bool // the current line ended in a newline
	compressed bool
}

// Open opens a file.
func Open(path string) (*Lines, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	l, err := NewLines(f, path)
	if err != nil {
		f.Close()
		return nil, err
	}
	l.close = append(l.close, f.Close)
	return l, nil
}

// Name returns the name of the file.
func (l *Lines) Name() string { return l.name }

// Peek returns the next n bytes without consuming them. If the file has fewer, it returns those and an error.
func (l *Lines) Peek(n int) ([]byte, error) { return l.in.Peek(n) }

// Read reads the bytes of a file that turned out not to consist of lines. Do not use both Read and Next.
func (l *Lines) Read(b []byte) (int, error) { return l.in.Read(b) }

// SkipZeros skips the next zero bytes, and reports whether their number was within the given limit.
func (l *Lines) SkipZeros(most int64) bool {
	for from := l.next; l.next-from <= most; {
		if first, _ := l.in.Peek(1); len(first) == 0 || first[0] != 0 { // Next will return the same error
			return true
		}
		b, _ := l.in.Peek(l.in.Buffered())
		n := len(b)
		if bytes.Count(b, []byte{0}) < n {
			n -= len(bytes.TrimLeft(b, "\x00"))
		}
		l.in.Discard(n) // never fails after Peek
		l.next += int64(n)
	}
	return false
}

// NewLines reads lines from r. It detects compression and UTF-16 from the first bytes, or from a name that ends in
// .zst. The name also appears in errors.
func NewLines(r io.Reader, name string) (*Lines, error) {
	l := &Lines{name: name}
	r, err := l.text(r)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), l.Close())
	}
	l.in = bufio.NewReaderSize(r, 1<<16)
	return l, nil
}

// Next returns the next non-blank line, without its newline, or io.EOF. The line is valid until the next call.
func (l *Lines) Next() ([]byte, error) {
	for {
		b, err := l.any()
		if err != nil || !l.ending || len(b) > 0 && b[0] > ' ' || len(bytes.TrimSpace(b)) > 0 {
			return b, err
		}
	}
}

// any returns the next line, which may be blank.
func (l *Lines) any() ([]byte, error) {
	b, err := l.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		l.long = l.long[:0]
		for errors.Is(err, bufio.ErrBufferFull) && len(l.long) <= MaxLine {
			l.long = append(l.long, b...)
			b, err = l.in.ReadSlice('\n')
		}
		l.long = append(l.long, b...)
		b = l.long
	}
	if len(b) == 0 && err == io.EOF {
		return nil, io.EOF
	}
	l.line++
	l.start = l.next
	l.next += int64(len(b))
	switch {
	case len(b) > MaxLine:
		return nil, l.Wrap(fmt.Errorf("the line is longer than %d bytes", MaxLine))
	case err != nil && err != io.EOF && l.compressed && err != errTooDense && err != unpack.ErrWindow:
		l.start = l.next
		return nil, l.Wrap(fmt.Errorf("the compressed stream is damaged after line %d: %w", l.line-1, err))
	case err != nil && err != io.EOF:
		l.start = l.next
		return nil, l.Wrap(err)
	}
	l.ending = err == nil
	if l.ending {
		b = b[:len(b)-1]
	}
	return b, nil
}

// Line returns the number of the last line returned, from 1.
func (l *Lines) Line() int64 { return l.line }

// Offset returns the byte offset of the last line returned.
func (l *Lines) Offset() int64 { return l.start }

// Terminated reports whether the last line returned ended in a newline.
func (l *Lines) Terminated() bool { return l.ending }

// Wrap adds the file, line and byte to an error in the last line returned.
func (l *Lines) Wrap(err error) error {
	at := l.start
	if e, ok := errors.AsType[*Error](err); ok {
		at += int64(e.Offset)
	}
	return &FileError{Name: l.name, Line: l.line, Offset: at, Err: err}
}

// Close closes the file, if Open opened it.
func (l *Lines) Close() error {
	var err error
	for _, f := range l.close {
		err = errors.Join(err, f())
	}
	l.close = nil
	return err
}
