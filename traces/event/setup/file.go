package setup

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// FileName returns the name of a node's file, which is in the same directory as its trace.
func FileName(node int32) string { return fmt.Sprintf("concerns-%d.ndjson", node) }

// IsFileName reports whether name is the name of a node's file, possibly compressed, and returns the node id.
func IsFileName(name string) (node int32, ok bool) {
	if ext := filepath.Ext(name); slices.Contains([]string{".zst", ".gz", ".bz2", ".xz", ".lz4"}, ext) {
		name = strings.TrimSuffix(name, ext)
	}
	text, ok := strings.CutPrefix(filepath.Base(name), "concerns-")
	if !ok {
		return 0, false
	}
	if text, ok = strings.CutSuffix(text, ".ndjson"); !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 10, 32)
	return int32(n), err == nil && n >= 0
}

// Reader reads one node's file. Events must be in sequence: one node, increasing processes, and Seq from 1 without
// gaps in each. A torn line before a new process or the end of the file is a crash, and is skipped. Errors name the
// file, line and byte.
type Reader struct {
	lines   *ndjson.Lines
	node    int32
	process int32
	seq     int64
	inc     int32
	after   int64
	torn    error // the error of a torn line, returned unless it ends a process
	err     error
}

// Open reads a file.
func Open(name string) (*Reader, error) {
	lines, err := ndjson.Open(name)
	if err != nil {
		return nil, err
	}
	return &Reader{lines: lines, node: -1}, nil
}

// NewReader returns a reader of r. The name appears in errors.
func NewReader(r io.Reader, name string) (*Reader, error) {
	lines, err := ndjson.NewLines(r, name)
	if err != nil {
		return nil, err
	}
	return &Reader{lines: lines, node: -1}, nil
}

// Read reads the next event, or returns io.EOF. Errors are permanent.
func (r *Reader) Read(e *Event) error {
	if r.err == nil {
		r.err = r.read(e)
	}
	return r.err
}

func (r *Reader) read(e *Event) error {
	for {
		line, err := r.lines.Next()
		if err != nil {
			return err
		}
		err = Decode(line, e)
		switch {
		case len(line) == 0:
			return r.lines.Wrap(errors.New("the line is empty"))
		case errors.Is(err, ErrTorn):
			if r.torn == nil {
				r.torn = r.lines.Wrap(err)
			}
			continue
		case err != nil:
			return r.lines.Wrap(err)
		}
		if err := r.admit(e); err != nil {
			return r.lines.Wrap(err)
		}
		return nil
	}
}

// admit refuses an event that is out of sequence.
func (r *Reader) admit(e *Event) error {
	if r.node < 0 {
		r.node = e.Node
	}
	switch {
	case e.Node != r.node:
		return fmt.Errorf("event of node %d in the file of node %d", e.Node, r.node)
	case e.Process < r.process:
		return fmt.Errorf("process %d after process %d", e.Process, r.process)
	case e.Process > r.process+1 && r.torn == nil && r.process > 0:
		return fmt.Errorf("process %d follows process %d without a torn line between them", e.Process, r.process)
	case e.Process == r.process && r.torn != nil:
		return fmt.Errorf("%w; a crash cannot explain this, because process %d continues after the line", r.torn, e.Process)
	case e.Process > r.process:
		r.process, r.seq, r.inc, r.after = e.Process, 0, 0, 0
	}
	if e.Seq != r.seq+1 {
		return fmt.Errorf("event %d of process %d after event %d", e.Seq, e.Process, r.seq)
	}
	if e.Inc < r.inc || e.Inc == r.inc && e.After < r.after {
		return fmt.Errorf("the event follows replica event %d of incarnation %d, but the previous one followed event %d of incarnation %d", e.After, e.Inc, r.after, r.inc)
	}
	r.seq, r.inc, r.after, r.torn = e.Seq, e.Inc, e.After, nil
	return nil
}

// Line returns the number of the last line read, from 1.
func (r *Reader) Line() int64 { return r.lines.Line() }

// Close closes the file, if Open opened it.
func (r *Reader) Close() error { return r.lines.Close() }
