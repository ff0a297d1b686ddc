package recovery

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/metadata"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/impl/quorumstate"
	"github.com/quorate/quorate/impl/snapshot"
)

// replica is the intact part of one copy of the log. It keeps its files open, so that it can still read them if a
// running node deletes them.
type replica struct {
	dir, logDir string // dir is the path that the caller gave; logDir holds the segments
	meta        metaprops.Properties
	election    quorumstate.Election
	hasElection bool
	backup      bool // the copy is a backup, not its node's latest state
	// last is what a start would know of the node's last run. It is nil if the copy is not a node's directory, or after lastErr.
	last    *lastrun.Run
	lastErr error
	// lostEnd is set if the log may have reached beyond claimed.
	lostEnd bool
	// aside are the files that repairs have taken out of the log, and cutOff has their intact data.
	aside  []asideFile
	cutOff []*replica
	// barred is set if the copy has the directory of barEarlierRepair.
	barred bool
	// unread is a failure to read a segment or snapshot that may well be intact.
	unread error
	// runs are sequences of consecutive batches, in the order of their offsets.
	runs      [][]batch
	zero      *snapshot.Reader
	snapshots []*snapshot.Reader // without the zero checkpoint, oldest first
	// The copy's log once reached the position claimed, and was known to be committed below the offset committed.
	claimed   position
	committed int64
	// traced is the end offset that the segments and snapshots alone show, and lastSnapshot the last of those by its name.
	traced       int64
	lastSnapshot position
	// segmentsEnd is the offset after the last intact batch of the last segment, or that segment's first offset.
	segmentsEnd int64
	// tailBytes is the number of bytes that follow there, if they are damaged.
	tailBytes int64
	// snapshotVoters are those of the last snapshot whose header is intact.
	snapshotVoters []log.Voter
	// segments are the files that could be opened, and segmentSizes has their lengths by name.
	segments     []*segment
	segmentSizes map[string]int64
	// damagedTail is set if the last segment ends with bytes that no crash explains, and damagedZero if the zero checkpoint
	// is not intact.
	damagedTail, damagedZero bool
	// lastSegment may end with unflushed writes. It is empty if the copy does not record how far it was flushed.
	lastSegment string
	damage      []string
	notes       []string
	files       []io.Closer
	history     *history
}

type segment struct {
	fs.File
	name string
}

// batch locates an intact batch.
type batch struct {
	position
	base    int64
	time    int64
	segment *segment
	at      int64
	size    int32
	control *control // nil for data
}

// control holds the control records of a batch.
type control struct {
	change *log.LeaderChange
	voters []log.Voter
}

func (b *batch) opensEpoch() bool { return b.control != nil && b.control.change != nil }

// recovers reports whether a recovery wrote the batch. Such a batch has no granting voters, whereas an elected
// leader has at least its own vote.
func (b *batch) recovers() bool { return b.opensEpoch() && len(b.control.change.Granting) == 0 }

// readReplica reads dir, which is a log directory or contains one. An error means that the copy cannot be examined
// at all; damage is recorded in the result.
func readReplica(fsys fs.FS, dir string) (*replica, error) {
	r, err := readLog(fsys, dir, nil)
	if err != nil {
		return nil, err
	}
	if r.hasFloor() || r.mayHaveLostFloor() { // otherwise the log has superseded what was cut off
		if err := r.readAside(fsys); err != nil {
			r.close()
			return nil, err
		}
	}
	return r, nil
}

// readLog is readReplica without the files that were set aside. last is nil unless the caller has read it already.
func readLog(fsys fs.FS, dir string, last *lastrun.Run) (*replica, error) {
	r := &replica{dir: dir, logDir: path.Join(dir, metadata.LogDir), meta: metaprops.Properties{NodeID: metaprops.NoNode}}
	r.last, r.segmentSizes = last, map[string]int64{}
	parent := dir
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	switch {
	case slices.Contains(names, metadata.LogDir):
		if names, err = fsys.List(r.logDir); err != nil {
			return nil, err
		}
	case slices.ContainsFunc(names, isLogFile):
		r.logDir, parent = dir, path.Join(dir, "..")
	default:
		names = nil
	}
	if meta, err := metaprops.Read(fsys, parent); err == nil {
		r.meta = meta
	} else if !errors.Is(err, fs.ErrNotExist) {
		r.damaged("%v", err)
	}
	r.backup, r.aside = slices.Contains(names, backupFile), asideFiles(names)
	if slices.Contains(names, smallfile.StateFile) {
		_, notDirectory := fsys.List(path.Join(r.logDir, smallfile.StateFile))
		r.barred = notDirectory == nil
	}
	// On a running node, this read order ensures that the offsets are no newer than the log, and the epoch no
	// older.
	if len(names) > 0 {
		r.readOffsets(fsys, names)
	}
	for _, name := range names {
		var err error
		if id, ok := snapshot.ParseFileName(name); ok {
			err = r.readSnapshot(fsys, id)
		} else if base, ok := segmentBase(name); ok {
			err = r.readSegment(fsys, path.Join(r.logDir, name), base)
		}
		if err := r.noteFailure(err); err != nil {
			r.close()
			return nil, err
		}
	}
	if r.last == nil {
		r.readLastRun(fsys)
	}
	r.readElection(fsys)
	r.dropWrongEpochs()
	r.boundEnd()
	return r, nil
}

// noteFailure records the error of reading a file as damage, or returns it if the fault is with this process.
func (r *replica) noteFailure(err error) error {
	if err == nil || errors.Is(err, fs.ErrPermission) || isShortage(err) {
		return err
	}
	if mayPass(err) && !fs.IsUnreadable(err) {
		r.unread = err
	}
	r.damaged("%v", err)
	return nil
}

func segmentBase(name string) (int64, bool) {
	stem, ok := strings.CutSuffix(name, ".log")
	base, err := strconv.ParseUint(stem, 10, 63)
	return int64(base), ok && err == nil && len(stem) == 20
}

func isLogFile(name string) bool {
	_, isSegment := segmentBase(name)
	_, isSnapshot := snapshot.ParseFileName(name)
	return isSegment || isSnapshot
}

func (r *replica) damaged(format string, args ...any) {
	r.damage = append(r.damage, fmt.Sprintf(format, args...))
}

func (r *replica) close() {
	for _, f := range r.files {
		f.Close()
	}
	for _, part := range r.cutOff {
		part.close()
	}
}

func (r *replica) claim(p position) {
	r.claimed.end, r.claimed.epoch = max(r.claimed.end, p.end), max(r.claimed.epoch, p.epoch)
	r.traced = max(r.traced, p.end)
}

func (r *replica) readOffsets(fsys fs.FS, names []string) {
	flushed, err := log.ReadFlushed(fsys, r.logDir)
	if err != nil {
		r.damaged("%v", err)
	}
	hasRecoveryPoint := err == nil && flushed > 0 && slices.Contains(names, log.PointFile)
	for _, name := range names {
		if _, ok := segmentBase(name); ok && hasRecoveryPoint {
			r.lastSegment = path.Join(r.logDir, name)
		}
	}
	committed, err := driver.ReadCommitted(fsys, r.logDir)
	if err != nil {
		r.damaged("%v", err)
	}
	r.committed = int64(committed)
	r.claimed.end = max(flushed, r.committed)
}

func (r *replica) readSnapshot(fsys fs.FS, id snapshot.ID) error {
	r.claim(position{end: id.End, epoch: id.Epoch})
	r.committed = max(r.committed, id.End)
	r.lastSnapshot, r.damagedZero = position{end: id.End, epoch: id.Epoch}, r.damagedZero || id.End == 0
	s, err := snapshot.Open(fsys, r.logDir, id)
	if err != nil {
		return err
	}
	r.files, r.snapshotVoters = append(r.files, s), s.Voters()
	if err := s.Verify(); err != nil {
		return err
	}
	if id.End == 0 {
		r.zero, r.damagedZero = s, false
	} else {
		r.snapshots = append(r.snapshots, s)
	}
	return nil
}

// readSegment adds the intact batches of a segment to runs. After damage it searches for the next
// intact batch.
func (r *replica) readSegment(fsys fs.FS, name string, next int64) error {
	r.claim(position{end: next})
	r.damagedTail, r.segmentsEnd, r.tailBytes = true, next, 0
	f, err := fs.OpenRead(fsys, name)
	if err != nil {
		return err
	}
	r.files, f = append(r.files, f), tolerantFile{f}
	size, err := f.Size()
	if err != nil {
		return fs.About("read", name, err)
	}
	seg := &segment{f, name}
	r.segments, r.segmentSizes[path.Base(name)] = append(r.segments, seg), size
	in := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, 2*log.MaxBatchBytes))+log.HeaderSize)
	good := int64(0) // the end of the last intact batch
	for at := int64(0); at < size; {
		// The checksum does not cover the base offset, so check the offset against the previous batch.
		b, err := peekBatch(in, size-at, next, next+at-good)
		if err != nil {
			return fs.About("read", name, err)
		}
		step := max(1, int(b.size))
		if b.size > 0 {
			if at > good {
				mayBeUnflushed := name == r.lastSegment && next >= r.claimed.end && len(r.damage) == 0
				if mayBeUnflushed && log.IsLostWrite(f, good, at, next) {
					break // the node would cut its log here too
				}
				r.damaged("%s: bytes %d to %d, which held offsets %d to %d, are damaged", name, good, at, next, b.base)
			}
			b.segment, b.at = seg, at
			r.add(b)
			next, good, r.segmentsEnd = b.end, at+int64(b.size), b.end
		}
		in.Discard(step)
		at += int64(step)
	}
	if tail := make([]byte, min(size-good, 1<<20)); len(tail) > 0 {
		if _, err := f.ReadAt(tail, good); err != nil || !log.IsPadding(tail) {
			r.notes = append(r.notes, fmt.Sprintf("%s: the last %d bytes, after offset %d, are not a whole batch: an unfinished write, or damage", name, size-good, next))
			r.damagedTail = !log.IsTornTail(f, good, size, next)
			if r.damagedTail {
				r.tailBytes = size - good
			}
			return nil
		}
	}
	r.damagedTail = false
	return nil
}

// peekBatch returns the batch at the reader's position if it is intact and its base offset is
// between least and most. Otherwise the size of the result is 0.
func peekBatch(in *bufio.Reader, left, least, most int64) (batch, error) {
	if left < log.HeaderSize {
		return batch{}, nil
	}
	head, err := in.Peek(log.HeaderSize)
	if err != nil {
		return batch{}, err
	}
	base, size := int64(binary.BigEndian.Uint64(head)), 12+int64(binary.BigEndian.Uint32(head[8:]))
	if base < least || base > most || head[16] != 2 || size > min(left, log.MaxBatchBytes) {
		return batch{}, nil
	}
	raw, err := in.Peek(int(size))
	if err != nil {
		return batch{}, err
	}
	it := log.NewBatches(raw)
	if !it.Next() {
		return batch{}, nil
	}
	found := it.Batch()
	b := batch{position: positionOf(found), base: base, time: found.Timestamp, size: int32(size)}
	if found.Control {
		b.control = new(control)
		if change, err := found.LeaderChange(); err == nil {
			b.control.change = &change
		}
		err = found.Controls(func(_ log.Record, voters []log.Voter) error {
			if voters != nil {
				b.control.voters = voters
			}
			return nil
		})
	}
	return b, err
}

func positionOf(b log.Batch) position {
	return position{end: b.End, epoch: b.Epoch, checksum: binary.BigEndian.Uint32(b.Bytes[17:])}
}

func (r *replica) add(b batch) {
	last := len(r.runs) - 1
	if last < 0 || r.runs[last][len(r.runs[last])-1].end != b.base {
		r.runs, last = append(r.runs, nil), last+1
	}
	r.runs[last] = append(r.runs[last], b)
}

// dropWrongEpochs removes batches with an impossible epoch, which the checksum does not cover. If two adjacent
// batches contradict each other, either may be wrong, so both are removed.
func (r *replica) dropWrongEpochs() {
	follows := func(a, b *batch) bool {
		return a.epoch == b.epoch && !b.opensEpoch() || a.epoch < b.epoch && b.opensEpoch()
	}
	runs := r.runs
	r.runs = nil
	for _, run := range runs {
		from := 0
		keep := func(to int) {
			if from < to {
				r.runs = append(r.runs, run[from:to])
				r.claim(run[to-1].position)
			}
			from = to + 1
		}
		for i := range run {
			b := &run[i]
			if b.epoch <= 0 || r.hasElection && b.epoch > r.election.Epoch ||
				i > 0 && !follows(&run[i-1], b) || i+1 < len(run) && !follows(b, &run[i+1]) {
				if i == 0 || from < i {
					r.damaged("%s: the epoch at offset %d contradicts the next batch, the previous batch, or %s", b.segment.name, b.base, quorumstate.FileName)
				}
				r.claim(position{end: b.end})
				keep(i)
			}
		}
		keep(len(run))
	}
}

// epoch returns the highest epoch that the copy has seen.
func (r *replica) epoch() int32 { return max(r.claimed.epoch, r.election.Epoch) }
