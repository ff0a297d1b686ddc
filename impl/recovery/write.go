package recovery

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/node"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// This file changes a log directory in place, since that may be a mount or a link. A batch has the same bytes in all logs, so
// a copy fits exactly where the damaged one was. Intact batches are moved only out of a segment whose beginning is given up.

// replaceLog stores an election state, and then makes the log directory hold a history. Every repair and recovery writes
// through it. If it is interrupted, the directory shows as much of the log's former end as before.
func (r *replica) replaceLog(d directory, to *history, election []byte) {
	logs := d.mkdir(metadata.LogDir)
	if r.last.FileIncarnation != r.last.Incarnation { // the node refuses a log in this project's format without it
		d.put(lastrun.IncarnationFile, smallfile.Number(int64(r.last.Incarnation)))
	}
	for _, s := range r.segments { // after a kill, their ends may be only in the cache
		d.do(func() error { return s.Sync() })
	}
	logs.flush()
	r.saveState(d, election)
	logs.put(quorumstate.FileName, election)
	// Release f2d244ae would take a quorum-state with a floor for damage, and replace it. But it stops if it cannot read its
	// own second copy, as when a directory has that name.
	if stored, _, _ := quorumstate.Decode(election); stored.Floor != (quorumstate.Floor{}) && !r.last.Barred {
		logs.remove(smallfile.StateFile)
		logs.mkdir(smallfile.StateFile)
	}
	r.rewrite(logs, to)
	r.end, r.knowsEnd = to.end(), true
	r.saveState(d, election)
}

// saveState writes the second copy of an election state, with the end of the log if that is known.
func (r *replica) saveState(d directory, election []byte) {
	state := smallfile.State{Incarnation: r.last.Incarnation, Election: election, Repaired: true}
	if r.knowsEnd {
		state.Stopped = &smallfile.LogEnd{Offset: r.end.end, Epoch: r.end.epoch}
	}
	d.put(smallfile.StateFile, state.Encode())
}

// defaultSegmentBytes limits the segments that a repair adds, unless the configuration has a limit.
const defaultSegmentBytes = 1 << 30

type plannedSegment struct {
	name string
	// size is the length that the file will have, and oldSize the one that it has.
	size, oldSize int64
	// end is the offset after its last batch.
	end int64
	// missing are the batches that are not at their place yet, and places their positions.
	missing []batch
	places  []int64
}

// errMisplaced means that intact batches are not where the batches before them imply, so that writing those could destroy them.
var errMisplaced = errors.New("a segment has gained or lost bytes between its batches")

func segmentName(base int64) string { return fmt.Sprintf("%020d.log", base) }

// plan assigns each batch of a history its place.
func (r *replica) plan(to *history) ([]*plannedSegment, error) {
	limit := cmp.Or(max(r.config.SegmentBytes, 0), defaultSegmentBytes)
	segments := []*plannedSegment{r.firstSegment(to)}
	for _, b := range to.batches {
		s := segments[len(segments)-1]
		_, beginsSegment := r.sizes[b.base]
		isFull := s.size+int64(b.size) > max(s.oldSize, limit)
		if s.size > 0 && (beginsSegment || isFull) {
			s = r.segmentAt(b.base)
			segments = append(segments, s)
		}
		own := r.batchAt(b.base)
		if isThere := own.position == b.position && path.Base(own.segment.name) == s.name; !isThere {
			s.missing, s.places = append(s.missing, b), append(s.places, s.size)
		} else if own.at != s.size {
			return nil, errMisplaced
		}
		s.size, s.end = s.size+int64(b.size), b.end
	}
	return segments, nil
}

func lastOf(run []batch) batch { return run[len(run)-1] }

func (r *replica) segmentAt(base int64) *plannedSegment {
	return &plannedSegment{name: segmentName(base), end: base, oldSize: r.sizes[base]}
}

// firstSegment returns the segment in which a history starts. A node reads that from its first byte, so an existing one can
// stay only if it is intact up to the start.
func (r *replica) firstSegment(to *history) *plannedSegment {
	if _, exists := r.sizes[to.start.end]; exists {
		return r.segmentAt(to.start.end)
	}
	for _, run := range r.runs {
		i := find(run, to.start.end-1)
		if i < 0 || run[i].compare(to.start) != 0 {
			continue
		}
		before := run[i]
		base, _ := segmentBase(path.Base(before.segment.name))
		if first := find(run, base); first >= 0 && run[first].segment == before.segment && run[first].at == 0 {
			s := r.segmentAt(base)
			s.size, s.end = before.at+int64(before.size), before.end
			return s
		}
	}
	return r.segmentAt(to.start.end)
}

// rewrite makes the log directory hold exactly a history. It takes nothing away before all that it adds is durable.
func (r *replica) rewrite(logs directory, to *history) {
	segments, err := r.plan(to)
	logs.check(err)
	var kept []string
	for _, s := range segments {
		open := logs.fsys.Open
		if s.oldSize == 0 {
			open = logs.fsys.Create
		}
		logs.edit(open, s.name, s.write) // also without writes, since an interrupted repair may not have flushed its own
		kept = append(kept, s.name)
	}
	for _, s := range append([]*snapshot.Reader{to.zero}, to.snapshots...) {
		switch {
		case s == nil:
		case s == r.zero || slices.Contains(r.snapshots, s):
			kept = append(kept, s.ID().FileName())
		case s.ID().End == to.start.end || s == to.latest(): // a node needs no others
			kept = append(kept, addSnapshot(logs, s))
		}
	}
	// The node deletes what is set aside once it has all records again.
	run := int64(r.last.Incarnation)
	for _, name := range slices.Backward(logs.list()) {
		if isData := isLogFile(name) || path.Ext(name) == ".log"; isData && !slices.Contains(kept, name) {
			logs.rename(name, asideFile{original: name, from: -1, offset: -1, run: run}.name())
		}
	}
	for _, s := range segments {
		if s.oldSize > s.size {
			s.cutTail(logs, asideFile{original: s.name, from: s.size, offset: s.end, run: run})
		}
	}
	if r.committed > to.end().end {
		logs.put(driver.CommittedFile, smallfile.Number(to.end().end))
	}
	logs.do(func() error { return log.ResetMarks(logs.fsys, logs.path, to.start.end, to.start.epoch, to.end().end) })
}

// addSnapshot copies the snapshot of another copy, and returns its name.
func addSnapshot(logs directory, s *snapshot.Reader) string {
	name := s.ID().FileName()
	logs.fill(name+".tmp", s, 0, s.Size())
	logs.do(func() error { // its source may have changed since it was read
		copied, err := snapshot.OpenFile(logs.fsys, logs.join(name+".tmp"), s.ID())
		if err != nil {
			return err
		}
		return errors.Join(copied.VerifyChecksums(), copied.Close())
	})
	logs.rename(name+".tmp", name)
	return name
}

// write writes the batches that the segment lacks, in pieces that end between blocks. A part of an unreadable block cannot be
// written, since the system would have to read the rest.
func (s *plannedSegment) write(f fs.File) error {
	var pending []byte
	var at int64
	write := func(size int64) error {
		_, err := f.WriteAt(pending[:size], at)
		at, pending = at+size, append(pending[:0], pending[size:]...)
		return err
	}
	i := 0
	return readEntries(s.missing, func(entry *batch, b log.Batch) error {
		if len(pending) == 0 {
			at = s.places[i]
		}
		if pending = append(pending, b.Bytes...); b.End < entry.end {
			return nil
		}
		i++
		switch end := at + int64(len(pending)); {
		case i == len(s.places) || s.places[i] != end:
			return write(end - at)
		case len(pending) >= copies.ChunkBytes:
			return write(end - end%copies.BlockSize - at)
		}
		return nil
	})
}

// cutTail moves the bytes after the segment's last batch to a file of their own.
func (s *plannedSegment) cutTail(logs directory, aside asideFile) {
	logs.edit(logs.fsys.Open, s.name, func(f fs.File) error {
		logs.fill(aside.name(), f, s.size, s.oldSize)
		logs.do(func() error { return f.Truncate(s.size) })
		return logs.err()
	})
}

// contents describes the result of a recovery by hand, or a backup.
type contents struct {
	history *history
	// isOwn is set if the history is a part of the node's former log. Otherwise it replaces all files.
	isOwn     bool
	committed int64
	election  quorumstate.Election
	static    []int32 // the voters of a static quorum; nil for a dynamic one

	// A rebuild adds a batch of election.Epoch with these voters and control records, and then
	// one with these values.
	voters   []int32
	controls []log.ControlRecord
	values   [][]byte
	// snapshot, if set, writes a snapshot that takes the place of the history.
	snapshot func(node.SnapshotWriter) error
}

// now returns the timestamp of new batches.
var now = func() int64 { return time.Now().UnixMilli() }

// write makes a node's directory hold the contents. The caller keeps the node from starting meanwhile.
func (c *contents) write(d directory, r *replica) {
	logs, to := d.sub(metadata.LogDir), c.history
	election, err := quorumstate.Encode(c.election, 1, nil)
	if c.static != nil {
		election, err = quorumstate.Encode(c.election, 0, c.static)
	}
	d.check(err)
	if !c.isOwn {
		r.intact = intact{}
		logs.remove(logs.list()...)
	}
	if c.snapshot != nil {
		to = new(history)
	}
	r.replaceLog(d, to, election)
	if c.election.Floor == (quorumstate.Floor{}) {
		for _, f := range asideFiles(logs.list()) {
			logs.remove(f.name())
		}
	}
	if !c.isOwn { // the node no longer has the log of the voter that it was copied from
		d.remove(smallfile.CopyMarkFile)
	}
	d.do(func() error { return c.complete(r) })
	logs.put(resultFile, fmt.Appendln(nil, r.end.end, c.election.Epoch, r.last.Incarnation))
	if r.knowsFloors() {
		r.saveState(d, election)
	} else { // the next recovery must not take the second copy for a sign that it does
		d.remove(smallfile.StateFile)
	}
}

// complete adds the new records to a log that holds the history, and updates r.end. Opening the log also writes the derived
// files, which Kafka needs.
func (c *contents) complete(r *replica) error {
	r.config.PadBytes, r.config.NoLookups = 0, true
	l, _, err := log.Open(r.fsys, r.logDir, r.config)
	if err != nil {
		return err
	}
	if c.snapshot != nil {
		err = c.writeSnapshot(r.fsys, r.logDir, l)
	}
	if err == nil && c.voters != nil {
		r.end.epoch = c.election.Epoch
		_, err = l.AppendLeaderChange(c.election.Epoch, c.voters[0], c.voters, nil, now(), c.controls...)
	}
	if err == nil && c.values != nil {
		_, err = l.AppendData(c.election.Epoch, c.values, now())
	}
	if err != nil {
		return errors.Join(err, l.Abandon())
	}
	r.end.end = l.EndOffset()
	if err := l.Close(); err != nil {
		return err
	}
	return driver.WriteCommitted(r.fsys, r.logDir, c.committed)
}

// writeSnapshot starts the log at a snapshot that ends after the history, in an epoch of its own.
// No old log can continue there, so every node that has one must load the snapshot.
func (c *contents) writeSnapshot(fsys fs.FS, dir string, l *log.Log) error {
	id := snapshot.ID{End: c.history.end().end + 1, Epoch: c.election.Epoch - 1}
	w, err := snapshot.Create(fsys, dir, id, now(), c.controls...)
	if err != nil {
		return err
	}
	if err = c.snapshot(w); err == nil {
		err = w.Freeze()
	}
	if err != nil {
		return errors.Join(err, w.Abort())
	}
	return l.ResetTo(id.End, id.Epoch, log.StartDigest(id.End, id.Epoch))
}
