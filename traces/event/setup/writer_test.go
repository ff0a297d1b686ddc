package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
)

// writer appends one process's events to its node's file, as the releases did that wrote such files. It writes
// nothing after an error.
type writer struct {
	f       *os.File
	node    int32
	process int32
	seq     int64
	err     error
}

// appendTo opens or creates a node's file for a new process.
func appendTo(name string, node int32) (*writer, error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	w := &writer{f: f, node: node}
	if err := w.resume(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), f.Close())
	}
	return w, nil
}

// resume finds the last process in the file, and terminates a torn line, which may belong to a later process.
func (w *writer) resume() error {
	content, err := io.ReadAll(w.f)
	if err != nil {
		return err
	}
	lines := bytes.Split(content, []byte{'\n'})
	rest := lines[len(lines)-1]
	torn := int32(0)
	if len(rest) > 0 {
		torn = 1
		if _, err := w.f.Write([]byte{'\n'}); err != nil {
			return err
		}
	}
	for i := len(lines) - 2; i >= 0; i-- {
		var last Event
		switch err := Decode(lines[i], &last); {
		case errors.Is(err, ErrTorn):
			torn++
			continue
		case err != nil:
			return fmt.Errorf("line %d: cannot append to the trace: %w", i+1, err)
		case last.Node != w.node:
			return fmt.Errorf("line %d: the event belongs to node %d, not to node %d", i+1, last.Node, w.node)
		}
		w.process = last.Process
		break
	}
	w.process += torn + 1
	return nil
}

// Write sets an event's node, process and sequence number, and appends it.
func (w *writer) Write(e *Event) error {
	if w.err != nil {
		return w.err
	}
	w.seq++
	e.V, e.Node, e.Process, e.Seq = Version, w.node, w.process, w.seq
	if _, w.err = w.f.Write(append(AppendJSON(nil, e), '\n')); w.err != nil {
		w.err = fmt.Errorf("%s: %w", w.f.Name(), w.err)
	}
	return w.err
}

// Close closes the file.
func (w *writer) Close() error {
	w.err = cmp.Or(w.err, os.ErrClosed)
	return w.f.Close()
}
