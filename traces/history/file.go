package history

// This file reads and writes the file of a history.

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/ndjson"
)

// Open reads the history file at path, decompressed if its name ends in .zst.
// Errors in it are [*ndjson.FileError], with file, line and byte.
func Open(path string) (*History, error) {
	lines, err := ndjson.Open(path)
	return closing(lines, err, new(Run).readLog)
}

// Read reads a history from r. The name is used in errors; the suffix .zst means that r is compressed.
func Read(r io.Reader, name string) (*History, error) {
	lines, err := ndjson.NewLines(r, name)
	return closing(lines, err, new(Run).readLog)
}

// closing calls read on opened lines, and then closes them.
func closing[H any](lines *ndjson.Lines, err error, read func(*ndjson.Lines) (*H, error)) (*H, error) {
	if err != nil {
		return nil, err
	}
	defer lines.Close()
	return read(lines)
}

// readLog reads the history of a log, and notes the sources of its operations.
func (r *Run) readLog(lines *ndjson.Lines) (*History, error) {
	h := &History{}
	appended := make(map[string]int64) // value → line
	var s ndjson.Scanner
	var l line
	for first := true; ; first = false {
		text, err := lines.Next()
		if err == io.EOF && first {
			return nil, errors.New("the file is empty: want a history header")
		} else if err == io.EOF {
			return h, nil
		} else if err != nil {
			return nil, err
		}
		if err := l.decode(&s, text, ofLog); err != nil {
			if known := event.Foreign(text); known != nil {
				err = known
			}
			return nil, lines.Wrap(err)
		}
		switch {
		case first && l.kind != "history":
			return nil, lines.Wrap(fmt.Errorf("want the header of a history, found a line of type %s", l.kind))
		case !first && l.kind == "history":
			return nil, lines.Wrap(errors.New("duplicate header"))
		case first:
			h.Header = l.header
		case l.kind == "mark":
			h.Marks = append(h.Marks, l.mark)
		default:
			if l.kind == "append" {
				if at, ok := appended[l.op.Value]; ok {
					return nil, lines.Wrap(fmt.Errorf("line %d already appends the value %q", at, l.op.Value))
				}
				appended[l.op.Value] = lines.Line()
			}
			h.Ops, r.sources = append(h.Ops, l.op), append(r.sources, source{line: lines.Line()})
		}
	}
}

// Writer writes a history. It is not safe for concurrent use, and writes nothing after an error.
type Writer struct {
	buf   *bufio.Writer
	close []io.Closer
	line  []byte
	err   error
}

// Create creates the history file at path, which is compressed if its name ends in .zst.
func Create(path string, h Header) (*Writer, error) {
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	w, err := writerOf(f)
	if err == nil {
		w.write(appendHeader(nil, &h))
	}
	return w, err
}

// writerOf returns a writer that writes to f and closes it on Close. The output is compressed if the file's name
// ends in .zst.
func writerOf(f *os.File, opts ...zstd.EOption) (*Writer, error) {
	if !strings.HasSuffix(f.Name(), ".zst") {
		return &Writer{buf: bufio.NewWriterSize(f, 1<<16), close: []io.Closer{f}}, nil
	}
	z, err := zstd.NewWriter(f, opts...)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w", f.Name(), err)
	}
	return &Writer{buf: bufio.NewWriterSize(z, 1<<16), close: []io.Closer{z, f}}, nil
}

// NewWriter returns a writer of a history to w, and writes the header.
func NewWriter(w io.Writer, h Header) *Writer {
	x := &Writer{buf: bufio.NewWriterSize(w, 1<<16)}
	x.write(appendHeader(nil, &h))
	return x
}

// Op adds an operation. Its outcome must be known, unknown or failed.
func (w *Writer) Op(op *Op) error {
	switch {
	case op.Return < op.Call || op.Call < 0 || op.Client < 0 || op.Offset < 0:
		w.fail(fmt.Errorf("a history cannot hold %+v", *op))
	case op.Kind == linear.Append && op.Value == "":
		w.fail(errors.New("the value of an append must not be empty"))
	}
	w.line = appendOp(w.line[:0], op)
	return w.write(w.line)
}

// Mark adds a mark.
func (w *Writer) Mark(m *Mark) error {
	if m.From < 0 || m.To < m.From {
		w.fail(fmt.Errorf("a history cannot hold %+v", *m))
	}
	w.line = appendMark(w.line[:0], m)
	return w.write(w.line)
}

func (w *Writer) fail(err error) {
	w.err = cmp.Or(w.err, err)
}

func (w *Writer) write(line []byte) error {
	if w.err == nil {
		_, err := w.buf.Write(append(line, '\n'))
		w.fail(err)
	}
	return w.err
}

// Close flushes the writer, and closes the file if Create opened it.
func (w *Writer) Close() error {
	if w.err == nil {
		w.fail(w.buf.Flush())
	}
	for _, c := range w.close {
		w.fail(c.Close())
	}
	err := w.err
	w.fail(os.ErrClosed)
	return err
}

// Write writes a whole history.
func (h *History) Write(w *Writer) error {
	for i := range h.Ops {
		w.Op(&h.Ops[i])
	}
	for i := range h.Marks {
		w.Mark(&h.Marks[i])
	}
	return w.err
}
