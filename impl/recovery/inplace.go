package recovery

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file changes a log directory in place, since that may be a mount or a link. A batch has the same bytes in all logs, so
// a copy fits exactly where the damaged one was. Intact batches are moved only out of a segment whose beginning is given up.

// defaultSegmentBytes limits the segments that a repair adds, unless the configuration has a limit.
const defaultSegmentBytes = 1 << 30

// layout lists the segments of a repaired log.
type layout []*plannedSegment

type plannedSegment struct {
	name string
	// size is the length that the file will have, and oldSize the one that it has.
	size, oldSize int64
	// end is the offset after its last batch.
	end    int64
	writes []plannedWrite
}

// plannedWrite is a series of batches that are not at their place yet.
type plannedWrite struct {
	at      int64
	batches []batch
}

// errMisplaced means that intact batches are not where the batches before them imply, so that writing those could destroy them.
var errMisplaced = errors.New("a segment has gained or lost bytes between its batches")

func segmentName(base int64) string { return fmt.Sprintf("%020d.log", base) }

// plan assigns each batch of a history its place.
func (h *healer) plan(to *history) (layout, error) {
	limit := h.cfg.Log.SegmentBytes
	if limit <= 0 {
		limit = defaultSegmentBytes
	}
	segments := layout{h.firstSegment(to)}
	for i, b := range to.batches {
		s := segments[len(segments)-1]
		_, beginsSegment := h.own.segmentSizes[segmentName(b.base)]
		isFull := s.size+int64(b.size) > max(s.oldSize, limit)
		if s.size > 0 && (beginsSegment || isFull) {
			s = h.segmentAt(b.base)
			segments = append(segments, s)
		}
		at, isThere := h.own.placeIn(s.name, b)
		last := len(s.writes) - 1
		switch {
		case isThere && at != s.size:
			return nil, errMisplaced
		case isThere:
		case last >= 0 && lastOf(s.writes[last].batches).end == b.base:
			count := len(s.writes[last].batches) + 1
			s.writes[last].batches = to.batches[i+1-count : i+1]
		default:
			s.writes = append(s.writes, plannedWrite{at: s.size, batches: to.batches[i : i+1]})
		}
		s.size, s.end = s.size+int64(b.size), b.end
	}
	return segments, nil
}

func lastOf(run []batch) batch { return run[len(run)-1] }

func (h *healer) segmentAt(base int64) *plannedSegment {
	name := segmentName(base)
	return &plannedSegment{name: name, end: base, oldSize: h.own.segmentSizes[name]}
}

// firstSegment returns the segment in which a history starts. A node reads that from its first byte, so an existing one can
// stay only if it is intact up to the start.
func (h *healer) firstSegment(to *history) *plannedSegment {
	if _, exists := h.own.segmentSizes[segmentName(to.start.end)]; exists {
		return h.segmentAt(to.start.end)
	}
	for _, run := range h.own.runs {
		i := find(run, to.start.end-1)
		if i < 0 || run[i].end != to.start.end || run[i].epoch != to.start.epoch {
			continue
		}
		before := run[i]
		base, _ := segmentBase(path.Base(before.segment.name))
		if first := find(run, base); first >= 0 && run[first].segment == before.segment && run[first].at == 0 {
			s := h.segmentAt(base)
			s.size, s.end = before.at+int64(before.size), before.end
			return s
		}
	}
	return h.segmentAt(to.start.end)
}

// placeIn returns the position at which one of the replica's segments has an intact copy of a batch.
func (r *replica) placeIn(name string, b batch) (at int64, ok bool) {
	for _, run := range r.runs {
		if i := find(run, b.base); i >= 0 && run[i].position == b.position && path.Base(run[i].segment.name) == name {
			return run[i].at, true
		}
	}
	return 0, false
}

// rewrite makes the log directory hold exactly a history. It takes nothing away before all that it adds is durable.
func (h *healer) rewrite(to *history) error {
	fsys, dir := h.dir.fsys, h.dir.join(metadata.LogDir)
	segments, err := h.plan(to)
	if err != nil {
		return err
	}
	for _, s := range segments {
		if err := s.write(fsys, dir); err != nil {
			return err
		}
	}
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	if err := h.setAside(to, segments); err != nil {
		return err
	}
	for _, s := range segments {
		if err := s.cutTail(fsys, dir, int64(h.last.Incarnation)); err != nil {
			return err
		}
	}
	if end := to.end().end; h.own.committed > end {
		if err := driver.WriteCommitted(fsys, dir, end); err != nil {
			return err
		}
	}
	return log.ResetMarks(fsys, dir, to.start.end, to.start.epoch, to.end().end)
}

// write creates the segment if it is missing, and writes the batches that it lacks. It flushes in any case, since an
// interrupted repair may have written them.
func (s *plannedSegment) write(fsys fs.FS, dir string) error {
	name, open := path.Join(dir, s.name), fsys.Open
	if s.oldSize == 0 {
		open = fsys.Create
	}
	f, err := open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	for _, w := range s.writes {
		if err := w.apply(f); err != nil {
			return fs.About("write", name, err)
		}
	}
	if err := f.Sync(); err != nil {
		return fs.About("flush", name, err)
	}
	return nil
}

// apply writes the batches in pieces that end between blocks. A part of an unreadable block cannot be written, since the system
// would have to read the rest.
func (w plannedWrite) apply(f fs.File) error {
	const pieceSize = 1 << 20
	var pending []byte
	at := w.at
	write := func(size int64) error {
		_, err := f.WriteAt(pending[:size], at)
		at, pending = at+size, append(pending[:0], pending[size:]...)
		return err
	}
	part := history{batches: w.batches}
	err := part.read(w.batches[0].base, lastOf(w.batches).end, func(b log.Batch) error {
		if pending = append(pending, b.Bytes...); len(pending) < pieceSize {
			return nil
		}
		end := at + int64(len(pending))
		return write(end - end%blockSize - at)
	})
	if err != nil || len(pending) == 0 {
		return err
	}
	return write(int64(len(pending)))
}

// setAside renames the segments and snapshots that are not in a history. The node deletes them once it has all records again.
func (h *healer) setAside(to *history, segments layout) error {
	fsys, dir := h.dir.fsys, h.dir.join(metadata.LogDir)
	var kept []string
	for _, s := range segments {
		kept = append(kept, s.name)
	}
	for _, s := range append([]*snapshot.Reader{to.zero}, to.snapshots...) {
		if s != nil {
			kept = append(kept, s.ID().FileName())
		}
	}
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	for _, name := range slices.Backward(names) {
		isData := isLogFile(name) || strings.HasSuffix(name, ".log")
		if !isData || slices.Contains(kept, name) {
			continue
		}
		aside := asideFile{original: name, from: -1, offset: -1, run: int64(h.last.Incarnation)}
		if err := fsys.Rename(path.Join(dir, name), path.Join(dir, aside.name())); err != nil {
			return err
		}
	}
	return h.dir.fsys.SyncDir(dir)
}

// cutTail moves the bytes after the segment's last batch to a file of their own.
func (s *plannedSegment) cutTail(fsys fs.FS, dir string, run int64) error {
	if s.oldSize <= s.size {
		return nil
	}
	name := path.Join(dir, s.name)
	file, err := fsys.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	aside := path.Join(dir, asideFile{original: s.name, from: s.size, offset: s.end, run: run}.name())
	if err := copyToFile(fsys, aside, io.NewSectionReader(tolerantFile{file}, s.size, s.oldSize-s.size)); err != nil {
		return err
	}
	if err := fsys.SyncDir(path.Dir(aside)); err != nil {
		return err
	}
	if err := file.Truncate(s.size); err != nil {
		return fs.About("cut", name, err)
	}
	if err := file.Sync(); err != nil {
		return fs.About("flush", name, err)
	}
	return nil
}

// flushSegments makes the node's segments durable.
func (h *healer) flushSegments() error {
	if h.last.Stopped != nil {
		return nil
	}
	for _, s := range h.own.segments {
		if err := s.Sync(); err != nil {
			return fs.About("flush", s.name, err)
		}
	}
	return h.dir.fsys.SyncDir(h.dir.join(metadata.LogDir))
}
