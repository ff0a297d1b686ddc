package log

import (
	"encoding/binary"
	"sort"

	"github.com/quorate/quorate/impl/fs"
)

// The log's index in memory. Segments are consecutive: each begins at the offset where the previous one ends. Within a segment,
// entries ascend in offset and position, and the batches fill the file from 0 to size.

// segment is one file of batches, with an index of them in memory.
type segment struct {
	base  int64  // offset of its first record
	start uint64 // digest at base
	name  string
	file  fs.File
	size  int64 // total size of its batches
	index []entry
	// checksums has the CRC of each batch of index. As a field of entry, it would be padded to eight bytes.
	checksums []uint32
	// isThinned is set once index lacks a batch, which needs [Config].NoLookups. It always has the first and the last.
	isThinned bool
	// padded is the position where the padding ends. The segment has padding only if padded exceeds size.
	padded int64
	// fresh is set until the name of a new segment is durable.
	fresh bool

	sparse sparse // the contents of Kafka's index files
}

// entry is a batch in a segment. The batch ends where the next one starts.
type entry struct {
	rel    uint32 // base offset of the batch - base of the segment
	pos    uint32
	digest uint64 // the digest at the end of the batch
}

// find returns the index of the batch that holds an offset of the segment.
func (s *segment) find(offset int64) int {
	if s.isThinned {
		panic("a lookup in a log with Config.NoLookups")
	}
	return s.entryBefore(offset)
}

// entryBefore returns the last entry that begins at or before an offset, or -1.
func (s *segment) entryBefore(offset int64) int {
	rel := offset - s.base
	return sort.Search(len(s.index), func(i int) bool { return int64(s.index[i].rel) > rel }) - 1
}

// positionOf returns where the batch that holds an offset of the segment begins. If a header between the entries of a thinned index
// cannot be read, it returns an earlier batch.
func (s *segment) positionOf(offset int64) int64 {
	pos := int64(s.index[s.entryBefore(offset)].pos)
	var head [HeaderSize]byte
	for s.isThinned && readFull(s.file, head[:], pos) == nil {
		last := int64(binary.BigEndian.Uint64(head[:])) + int64(binary.BigEndian.Uint32(head[posLastDelta:]))
		if offset <= last {
			break
		}
		pos += lengthOverhead + int64(binary.BigEndian.Uint32(head[posLength:]))
	}
	return pos
}

// thinnedBytes is the distance between the entries of a thinned index.
const thinnedBytes = 64 << 10

// thin drops the last entry before another is added, unless it is far from the one before it.
func (s *segment) thin() {
	if n := len(s.index); n >= 2 && s.index[n-1].pos-s.index[n-2].pos < thinnedBytes {
		s.index, s.checksums, s.isThinned = s.index[:n-1], s.checksums[:n-1], true
	}
}

// endPos returns where batch i ends in the file.
func (s *segment) endPos(i int) int64 {
	if i+1 < len(s.index) {
		return int64(s.index[i+1].pos)
	}
	return s.size
}

// digestBefore returns the digest at the start of batch i.
func (s *segment) digestBefore(i int) uint64 {
	if i == 0 {
		return s.start
	}
	return s.index[i-1].digest
}

// add indexes a batch that was written at the end of the segment.
func (s *segment) add(b Batch, digest uint64, interval int64) {
	s.sparse.add(b.Timestamp, uint32(b.End-1-s.base), s.size, interval)
	s.index = append(s.index, entry{rel: uint32(b.Base - s.base), pos: uint32(s.size), digest: digest})
	s.checksums = append(s.checksums, binary.BigEndian.Uint32(b.Bytes[posCRC:]))
	s.size += int64(len(b.Bytes))
}

// segmentOf returns the index of the segment that holds an offset.
func (l *Log) segmentOf(offset int64) int {
	return sort.Search(len(l.segments), func(i int) bool { return l.segments[i].base > offset }) - 1
}

// batchEnd returns the offset after batch i of segment s.
func (l *Log) batchEnd(s, i int) int64 {
	seg := l.segments[s]
	switch {
	case i+1 < len(seg.index):
		return seg.base + int64(seg.index[i+1].rel)
	case s+1 < len(l.segments):
		return l.segments[s+1].base
	}
	return l.end
}

func (l *Log) active() *segment { return l.segments[len(l.segments)-1] }

// lockedActive is active for a caller without l.mu. Even the writer needs the lock, because DeleteOld shortens the list.
func (l *Log) lockedActive() *segment {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.active()
}

// SegmentInfo describes a segment for retention decisions.
type SegmentInfo struct {
	// Base is the offset of its first record.
	Base int64
	// Size is the segment's size in bytes.
	Size int64
}

// Segments returns the segments, oldest first.
func (l *Log) Segments() []SegmentInfo {
	l.mu.RLock()
	defer l.mu.RUnlock()
	all := make([]SegmentInfo, 0, len(l.old)+len(l.segments))
	for _, s := range append(l.old[:len(l.old):len(l.old)], l.segments...) {
		all = append(all, SegmentInfo{Base: s.base, Size: s.size})
	}
	return all
}
