package event

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// Writer writes the events of one node as JSON lines. It buffers lines until Flush, which
// passes them to the operating system in one write. After that they survive the process, and their messages may be
// sent.
//
//	w.Write(&a)   // the events of one step
//	w.Write(&b)
//	w.Flush()     // then send
//
// A Writer is not safe for concurrent use, and writes nothing after an error.
type Writer struct {
	w    io.Writer
	name string
	buf  []byte
	seq  sequence
	err  error
}

// NewWriter returns a writer of JSON lines that starts a new trace in w.
func NewWriter(w io.Writer, node Node) *Writer {
	return &Writer{w: w, name: fmt.Sprintf("trace of node %d", node.ID), seq: sequence{node: node, known: true}}
}

// OpenAppend opens or creates a node's trace file for a new incarnation, which must follow
// [Writer.LastIncarnation]. A last line that a crash tore is kept, and the next event starts on a new line. It
// refuses the binary file of an early release.
func OpenAppend(path string, node Node) (*Writer, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	w := NewWriter(f, node)
	w.name = path
	if err := w.resume(f); err != nil {
		f.Close()
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return w, nil
}

var errDetached = errors.New("the trace has already ended")

// resume finds the last event of a file, and terminates a torn line.
func (w *Writer) resume(f *os.File) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil || size == 0 {
		return err
	}
	head := make([]byte, len(binaryMagic))
	if _, err := f.ReadAt(head, 0); err == nil && begunBinary(head) {
		return errors.New("cannot append to a binary trace: convert it with quorate trace lines, or begin another file")
	}
	tail := make([]byte, 0, 1<<14)
	for want := int64(1 << 14); ; want *= 2 {
		want = min(want, size)
		tail = append(tail[:0], make([]byte, want)...)
		if _, err := f.ReadAt(tail, size-want); err != nil {
			return err
		}
		whole := want == size
		var last Event
		found, torn, err := lastEvent(tail, whole, &last)
		if err != nil {
			return err
		}
		if found {
			if owner, node := last.Node, w.seq.node; owner != node {
				return fmt.Errorf("the file belongs to node %d (directory %q), not to node %d (directory %q)", owner.ID, owner.Dir, node.ID, node.Dir)
			}
			if last.Detach != nil {
				return errDetached
			}
			w.seq.inc, w.seq.tornInc, w.seq.torn = last.Inc, last.Inc, len(torn) == 0
		}
		if found || whole {
			for _, t := range slices.Backward(torn) {
				if err := w.seq.tear(t); err != nil {
					return fmt.Errorf("cannot append to the trace: %w", err)
				}
			}
			break
		}
	}
	if tail[len(tail)-1] != '\n' {
		_, err = f.Write([]byte{'\n'})
	}
	return err
}

// lastEvent decodes the last intact line of tail. torn lists the incarnations of the torn lines after it, last
// first, with 0 for unknown. Unless whole is set, tail may start within a line.
func lastEvent(tail []byte, whole bool, e *Event) (found bool, torn []int32, err error) {
	end := len(bytes.TrimSuffix(tail, []byte{'\n'}))
	for end > 0 {
		start := bytes.LastIndexByte(tail[:end], '\n') + 1
		if start == 0 && !whole {
			return false, nil, nil
		}
		err := Decode(tail[start:end], e)
		if err == nil {
			return true, torn, nil
		}
		if !isTorn(err) {
			return false, nil, fmt.Errorf("cannot append to the trace: %w", err)
		}
		torn = append(torn, tornInc(err, e))
		end = start - 1
	}
	return false, torn, nil
}

// LastIncarnation returns the last incarnation in the file, counting torn lines, or 0.
func (w *Writer) LastIncarnation() int32 { return max(w.seq.inc, w.seq.tornInc) }

// Name returns the path of the file.
func (w *Writer) Name() string { return w.name }

// Begun reports whether the file has an event.
func (w *Writer) Begun() bool { return w.seq.inc > 0 }

// Write adds an event, which the next Flush writes. It refuses an event of another node or an earlier incarnation,
// a gap in Seq, and a decreasing Step.
func (w *Writer) Write(e *Event) error {
	if w.err != nil {
		return w.err
	}
	if err := w.seq.admit(e); err != nil {
		w.err = fmt.Errorf("%s: refused: %w", w.name, err)
		return w.err
	}
	w.buf = append(AppendJSON(w.buf, e), '\n')
	return nil
}

// Flush passes the buffered events to the operating system, in one write.
func (w *Writer) Flush() error {
	if w.err != nil || len(w.buf) == 0 {
		return w.err
	}
	if _, err := w.w.Write(w.buf); err != nil {
		w.err = fmt.Errorf("%s: %w", w.name, err)
		return w.err
	}
	w.buf = w.buf[:0]
	return nil
}

// WriteGroup writes and flushes the events of one step.
func (w *Writer) WriteGroup(events []Event) error {
	for i := range events {
		if err := w.Write(&events[i]); err != nil {
			return err
		}
	}
	return w.Flush()
}

// Close flushes, and closes the file if OpenAppend opened it or the io.Writer is an io.Closer.
func (w *Writer) Close() error {
	err := w.Flush()
	if c, ok := w.w.(io.Closer); ok {
		err = errors.Join(err, c.Close())
	}
	if w.err == nil {
		w.err = fmt.Errorf("%s: %w", w.name, os.ErrClosed)
	}
	return err
}
