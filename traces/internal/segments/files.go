// Package segments reads the files of a cluster's recording as one sequence of entries for each node, and finds
// where entries are missing. The files may grow, and be renamed or deleted, while they are read.
//
// Start at [Files] and [Node].
package segments

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/traces/event"
)

// Files is the recording in some files and directories.
type Files struct {
	Paths []string
	// Growing hides a last line without a newline, which may still be completed.
	Growing bool
	// Nodes has the nodes found so far. Scan appends to it.
	Nodes []*Node

	rotated map[string]bool // the names of the rotated files that the last scan saw
	cluster string          // the first cluster id of any node
}

// file is an open file. It stays readable if the node renames or deletes it.
type file struct {
	name      *string
	handle    *os.File
	info      fs.FileInfo
	number    int64
	recording bool  // it is not the trace of an earlier release
	plain     bool  // it is a recording as the node wrote it, and so may grow
	at, limit int64 // the bytes that were read, and that may be read
}

func (f *file) Read(b []byte) (int, error) {
	if f.at >= f.limit {
		return 0, io.EOF
	}
	n, err := f.handle.ReadAt(b[:min(int64(len(b)), f.limit-f.at)], f.at)
	f.at += int64(n)
	return n, err
}

// IsName reports whether a file in a directory is named like a trace or a recording.
func IsName(name string) bool {
	plain := strings.TrimSuffix(name, ".zst")
	return strings.HasPrefix(name, "node-") &&
		(strings.HasSuffix(plain, ".ndjson") || strings.HasSuffix(plain, event.BinaryExt))
}

// Scan looks for new files, and for new entries in the known ones.
func (s *Files) Scan() error {
	for _, n := range s.Nodes {
		n.reader.wait()
	}
	// A file that is renamed during a round can be missed, and then shows in the next listing.
	for listed := []string(nil); ; {
		names, err := s.list()
		if err != nil {
			return err
		}
		if slices.Equal(names, listed) {
			break
		}
		listed = names
		if err := s.addAll(names); err != nil {
			return err
		}
	}
	for _, n := range s.Nodes {
		for _, f := range n.files {
			if err := f.measure(s.Growing); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Files) list() (names []string, err error) {
	for _, path := range s.Paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() {
			names = append(names, path)
			continue
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if IsName(e.Name()) {
				names = append(names, filepath.Join(path, e.Name()))
			}
		}
	}
	return names, nil
}

func (s *Files) addAll(names []string) error {
	seen := s.rotated
	s.rotated = map[string]bool{}
	for _, name := range names {
		if seen[name] {
			s.rotated[name] = true
			continue
		}
		known, err := s.add(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		s.rotated[name] = known && event.RotatedNumber(name) > 0
	}
	return nil
}

// add gives a file to its node. known is false if the file has no entries yet.
func (s *Files) add(name string) (known bool, err error) {
	handle, err := os.Open(name)
	if err != nil {
		return false, err
	}
	f := &file{name: &name, handle: handle}
	unused := handle
	defer func() { unused.Close() }()
	if f.info, err = handle.Stat(); err != nil {
		return false, err
	}
	for _, n := range s.Nodes {
		if i := slices.IndexFunc(n.files, func(o *file) bool { return os.SameFile(o.info, f.info) }); i >= 0 {
			*n.files[i].name = name
			if !n.files[i].recording {
				n.files[i].number = traceNumber(name)
			}
			return true, nil
		}
	}
	id, err := f.identify()
	if id < 0 || err != nil {
		return false, err
	}
	n := s.node(id)
	i, found := slices.BinarySearchFunc(n.files, f, func(a, b *file) int { return cmp.Compare(a.number, b.number) })
	switch {
	case found && !s.Growing:
		return false, fmt.Errorf("%s: node %d already has this part of its recording, in %s", name, id, *n.files[i].name)
	case found: // a copying tool has replaced the file with a longer one
		if old := n.files[i]; f.plain && f.info.Size() >= old.limit {
			unused, old.handle, old.info, *old.name = old.handle, handle, f.info, name
		}
	case i > 0 || n.reader.file == nil: // otherwise it precedes what was already read
		n.files, unused = slices.Insert(n.files, i, f), nil
	}
	return true, nil
}

// traceNumber orders the trace of an earlier release, which is the node's last file unless it was rotated.
func traceNumber(name string) int64 { return cmp.Or(event.RotatedNumber(name), math.MaxInt64) }

// identify reads the start of the file. It returns the node's id, or -1 if there are no entries.
func (f *file) identify() (id int32, err error) {
	r, err := f.fromStart()
	if err != nil {
		return -1, err
	}
	defer r.Close()
	switch content, first := r.Content(); content {
	case event.NoContent:
		return -1, nil
	case event.RecordingContent:
		var head [1]byte
		_, err := f.handle.ReadAt(head[:], 0)
		f.number, f.recording, f.plain = first.File, true, head[0] == '{'
		return first.Node, err
	}
	var e event.Event
	if err := r.Read(&e); err == io.EOF {
		return -1, nil
	} else if err != nil {
		return -1, err
	}
	f.number = traceNumber(*f.name)
	return e.Node.ID, nil
}

// fromStart returns a reader with a position of its own.
func (f *file) fromStart() (*event.Reader, error) {
	return event.NewReader(io.NewSectionReader(f.handle, 0, f.info.Size()), *f.name)
}

// measure updates the number of bytes that may be read.
func (f *file) measure(growing bool) error {
	info, err := f.handle.Stat()
	if err != nil {
		return err
	}
	if !growing || !f.plain {
		f.limit = info.Size()
		return nil
	}
	var buf [4096]byte
	for end := info.Size(); end > f.limit; end -= int64(len(buf)) {
		start := max(f.limit, end-int64(len(buf)))
		n, err := f.handle.ReadAt(buf[:end-start], start)
		if err != nil && err != io.EOF {
			return err
		}
		if i := bytes.LastIndexByte(buf[:n], '\n'); i >= 0 {
			f.limit = start + int64(i) + 1
		}
	}
	return nil
}

func (s *Files) node(id int32) *Node {
	for _, n := range s.Nodes {
		if n.ID == id {
			return n
		}
	}
	n := &Node{ID: id, all: s, reader: reader{current: new(batch), next: new(batch)}}
	s.Nodes = append(s.Nodes, n)
	return n
}

// AnyReplica returns the first configuration in any unfinished file, or nil.
func (s *Files) AnyReplica() *event.Replica {
	for _, n := range s.Nodes {
		for _, f := range n.files {
			if replica := f.firstReplica(); replica != nil {
				return replica
			}
		}
	}
	return nil
}

func (f *file) firstReplica() *event.Replica {
	r, err := f.fromStart()
	if err != nil {
		return nil // Next will report it
	}
	defer r.Close()
	var e event.Entry
	for f.recording && r.ReadEntry(&e) == nil {
		if e.Replica != nil {
			return e.Replica
		}
	}
	return nil
}

// Close closes all files.
func (s *Files) Close() {
	for _, n := range s.Nodes {
		if file := n.reader.wait(); file != nil {
			file.Close()
		}
		for _, f := range n.files {
			f.handle.Close()
		}
	}
}

// IsRecording reports whether path is a regular file with a recording.
func IsRecording(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	r, err := event.Open(path)
	if err != nil {
		return false
	}
	defer r.Close()
	content, _ := r.Content()
	return content == event.RecordingContent
}

// Each calls take with the entries in some files, one node after the other, until it returns false.
func Each(paths []string, take func(*Item) bool) error {
	files := Files{Paths: paths}
	defer files.Close()
	if err := files.Scan(); err != nil {
		return err
	}
	for _, n := range files.Nodes {
		for err := n.Next(); err != io.EOF; err = n.Next() {
			if err != nil || !take(&n.Item) {
				return err
			}
		}
	}
	return nil
}
