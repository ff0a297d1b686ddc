package log

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"sort"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// Kafka's .index and .timeindex files. This package never looks anything up in them. It writes them, with the bytes that Kafka
// would, so that Kafka can take the directory over. They follow from the batches, so a wrong or missing one loses nothing.

// sparse is the content of Kafka's index files for a segment. A batch gets an entry if more than
// Config.IndexIntervalBytes were written since the last entry (LogSegment.append, LogSegment.recover).
type sparse struct {
	offsets []offsetEntry
	times   []timeEntry
	lastPos int64 // position of the batch of the last entry, 0 if there is none

	// maxTime is the largest timestamp so far, or -1 if there is no batch. maxAt is the last offset of the first
	// batch with that timestamp.
	maxTime int64
	maxAt   uint32

	firstTime int64 // timestamp of the first batch
	batches   bool  // the segment has at least one batch
	onDisk    bool  // the files exist
}

// offsetEntry is an 8-byte entry of the .index file: a batch's last offset, relative to the segment's base, and its
// byte position.
type offsetEntry struct{ rel, pos uint32 }

// timeEntry is a 12-byte entry of the .timeindex file: the largest timestamp so far, in milliseconds since 1970,
// and the last offset of the first batch with that timestamp, relative to the segment's base.
type timeEntry struct {
	time int64
	rel  uint32
}

const (
	indexSuffix     = ".index"
	timeIndexSuffix = ".timeindex"
	offsetEntrySize = 4 + 4
	timeEntrySize   = 8 + 4
)

// add records a batch at a position.
func (x *sparse) add(timestamp int64, last uint32, pos, interval int64) {
	if pos == 0 {
		x.maxTime, x.firstTime, x.batches = -1, timestamp, true
	}
	if timestamp > x.maxTime {
		x.maxTime, x.maxAt = timestamp, last
	}
	if pos-x.lastPos > interval {
		x.offsets = append(x.offsets, offsetEntry{rel: last, pos: uint32(pos)})
		x.times = x.withTime()
		x.lastPos = pos
	}
}

// withTime returns the time index entries, plus a final entry for the largest timestamp so far. A rolled segment's
// index ends with such an entry.
func (x *sparse) withTime() []timeEntry {
	last := int64(-1)
	if n := len(x.times); n > 0 {
		last = x.times[n-1].time
	}
	if x.maxTime > last && x.batches {
		return append(x.times, timeEntry{time: x.maxTime, rel: x.maxAt})
	}
	return x.times
}

// cut removes the entries after a position, and returns the position from which batches must be read
// again to find the largest timestamp.
func (x *sparse) cut(size int64) (from int64) {
	n := sort.Search(len(x.offsets), func(i int) bool { return int64(x.offsets[i].pos) >= size })
	x.offsets = x.offsets[:n]
	x.lastPos, x.maxTime = 0, -1
	kept := 0
	if n > 0 {
		last := x.offsets[n-1]
		x.lastPos = int64(last.pos)
		kept = sort.Search(len(x.times), func(i int) bool { return x.times[i].rel > last.rel })
	}
	x.times = x.times[:kept]
	if kept > 0 {
		x.maxTime, x.maxAt = x.times[kept-1].time, x.times[kept-1].rel
	}
	return x.lastPos
}

func renderOffsets(entries []offsetEntry) []byte {
	b := make([]byte, 0, len(entries)*offsetEntrySize)
	for _, e := range entries {
		b = binary.BigEndian.AppendUint32(b, e.rel)
		b = binary.BigEndian.AppendUint32(b, e.pos)
	}
	return b
}

func renderTimes(entries []timeEntry) []byte {
	b := make([]byte, 0, len(entries)*timeEntrySize)
	for _, e := range entries {
		b = binary.BigEndian.AppendUint64(b, uint64(e.time))
		b = binary.BigEndian.AppendUint32(b, e.rel)
	}
	return b
}

// files returns the names of the files that a segment may have.
func (s *segment) files() []string {
	return []string{s.name, s.indexName(indexSuffix), s.indexName(timeIndexSuffix)}
}

func (s *segment) indexName(suffix string) string {
	return strings.TrimSuffix(s.name, segmentSuffix) + suffix
}

// writeIndex writes the index files of a segment, unless they are already correct. It does not flush them: they are
// derived from the batches, and both Open and Kafka rebuild them if they are wrong.
func (l *Log) writeIndex(seg *segment) error {
	for _, f := range []struct {
		name    string
		content []byte
	}{
		{seg.indexName(indexSuffix), renderOffsets(seg.sparse.offsets)},
		{seg.indexName(timeIndexSuffix), renderTimes(seg.sparse.withTime())},
	} {
		if err := l.writeIfOther(f.name, f.content); err != nil {
			return err
		}
	}
	seg.sparse.onDisk = true
	return nil
}

func (l *Log) writeIfOther(name string, content []byte) error {
	have, err := fs.ReadFile(l.fsys, name)
	if err == nil && string(have) == string(content) {
		return nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !fs.IsUnreadable(err) {
		return err
	}
	f, err := l.fsys.Create(name)
	if err != nil {
		return fmt.Errorf("create %s: %w", name, err)
	}
	_, err = f.WriteAt(content, 0)
	return errors.Join(err, f.Close())
}

// removeIndex removes the index files of a segment that is being truncated.
func (l *Log) removeIndex(seg *segment) error {
	if !seg.sparse.onDisk {
		return nil
	}
	seg.sparse.onDisk = false
	for _, name := range seg.files()[1:] {
		if err := l.fsys.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// cutIndex removes the index entries of batches that were truncated. The largest timestamp may have been in one of them, so it
// reads the headers of the batches after the last remaining entry.
func (s *segment) cutIndex() error {
	if s.size == 0 {
		s.sparse = sparse{onDisk: s.sparse.onDisk}
		return nil
	}
	var head [HeaderSize]byte
	x := &s.sparse
	first := s.at(x.cut(s.size))
	for i := first; i < len(s.index); i++ {
		if err := readFull(s.file, head[:], int64(s.index[i].pos)); err != nil {
			return err
		}
		if time := int64(binary.BigEndian.Uint64(head[posMaxTime:])); time > x.maxTime {
			x.maxTime, x.maxAt = time, s.index[i].rel+binary.BigEndian.Uint32(head[posLastDelta:])
		}
	}
	return nil
}

// at returns the index of the batch that starts at a position.
func (s *segment) at(pos int64) int {
	return sort.Search(len(s.index), func(i int) bool { return int64(s.index[i].pos) >= pos })
}

// leftovers removes orphaned files: segments that an earlier process was deleting, and indexes without a segment.
func (l *Log) leftovers(names []string) error {
	for _, name := range names {
		if !l.isLeftover(name) {
			continue
		}
		if err := l.fsys.Remove(path.Join(l.dir, name)); err != nil {
			return err
		}
	}
	return nil
}

func (l *Log) isLeftover(name string) bool {
	name, isDeleted := strings.CutSuffix(name, deletedSuffix)
	suffix := path.Ext(name)
	isIndex := suffix == indexSuffix || suffix == timeIndexSuffix
	if isDeleted {
		return isIndex || suffix == segmentSuffix
	}
	return isIndex && !l.hasSegment(strings.TrimSuffix(name, suffix)+segmentSuffix)
}

func (l *Log) hasSegment(name string) bool {
	for _, list := range [][]*segment{l.old, l.segments} {
		for _, seg := range list {
			if path.Base(seg.name) == name {
				return true
			}
		}
	}
	return false
}
