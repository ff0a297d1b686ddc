package traces

// This file copies a recording while its entries are edited.

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/segments"
)

// rewrite copies a recording to a directory without a run, as one file for each node. edit returns the entries that
// replace each one. The result lists what was left out of the original.
func (s Stream) rewrite(dir, ext string, edit func(*Item) []event.Entry) ([]Omission, error) {
	if err := makeRunDir(dir); err != nil {
		return nil, err
	}
	var w *rewriter
	var failed error
	omitted, err := s.Each(func(it *Item) bool {
		if w == nil || w.node != it.Node {
			failed = w.close()
			w = &rewriter{node: it.Node, dir: dir, ext: ext}
		}
		w.count(it)
		for _, e := range edit(it) {
			failed = cmp.Or(failed, w.write(&e))
		}
		return failed == nil
	})
	return omitted, errors.Join(err, failed, w.close())
}

func makeRunDir(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	ofRun := func(e os.DirEntry) bool { return segments.IsName(e.Name()) || e.Name() == RunFile }
	if i := slices.IndexFunc(entries, ofRun); i >= 0 {
		return fmt.Errorf("%s already holds a run: it has %s", dir, entries[i].Name())
	}
	return err
}

// rewriter writes the entries of one node, and numbers them so that those left out make no gap.
type rewriter struct {
	node     int32
	dir, ext string

	// The events of an earlier release's trace cannot be part of a segment, and so get a file of their own.
	recording, trace *output
	inTrace          bool
	packer           event.Packer
	unpacked         []byte

	process int64 // of the last header that was written
	removed int64 // the entries of that process that were left out since, less those that were added
}

type output struct {
	*bufio.Writer
	file *os.File
}

// count notes an entry of the original.
func (w *rewriter) count(it *Item) {
	w.inTrace = it.Trace
	if it.Segment == nil {
		w.removed++
	}
}

func (w *rewriter) write(e *event.Entry) error {
	if w.inTrace {
		return w.put(&w.trace, ".trace.ndjson", event.AppendEntry(nil, e))
	}
	if e.Segment != nil {
		return w.beginSegment(*e.Segment)
	}
	w.removed--
	if w.ext != event.BinaryExt {
		return w.put(&w.recording, w.ext, event.AppendEntry(nil, e))
	}
	w.unpacked = event.AppendUnpacked(w.unpacked, e)
	if len(w.unpacked) < 1<<16 {
		return nil
	}
	return w.pack()
}

func (w *rewriter) pack() error {
	if len(w.unpacked) == 0 {
		return nil
	}
	lines := w.packer.Pack(w.unpacked)
	w.unpacked = w.unpacked[:0]
	return w.put(&w.recording, w.ext, lines)
}

func (w *rewriter) beginSegment(h event.Segment) error {
	err := w.pack()
	if t := w.trace; t != nil { // its name gives its place
		name := t.file.Name()
		err = errors.Join(err, t.close(), os.Rename(name, event.RotatedName(name, cmp.Or(h.Previous, h.File-1))))
	}
	if h.Process != w.process {
		w.removed = 0
	}
	w.process, w.packer, w.trace = h.Process, event.Packer{}, nil
	// Other process ids keep the result from being taken for a copy of the original.
	h.Process ^= int64(crc32.ChecksumIEEE([]byte(w.dir)))
	h.Index -= w.removed
	return errors.Join(err, w.put(&w.recording, w.ext, event.AppendEntry(nil, &event.Entry{Segment: &h})))
}

func (w *rewriter) put(out **output, ext string, lines []byte) error {
	if *out == nil {
		name := filepath.Join(w.dir, fmt.Sprint("node-", w.node, ext))
		file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600) // as private as the original
		if err != nil {
			return err
		}
		*out = &output{bufio.NewWriterSize(file, 1<<16), file}
	}
	_, err := (*out).Write(lines)
	return err
}

func (w *rewriter) close() error {
	if w == nil {
		return nil
	}
	return errors.Join(w.pack(), w.recording.close(), w.trace.close())
}

func (o *output) close() error {
	if o == nil {
		return nil
	}
	return errors.Join(o.Flush(), o.file.Close())
}
