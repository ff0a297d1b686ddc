package log

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// Open reads each segment up to its first bad batch. This file decides what that batch is:
//
//	where it is, or what it looks like                                  verdict
//	in a segment before the last, or below what is known to be flushed  corrupt
//	only padding follows                                                the end of the log
//	only its epoch is wrong                                             corrupt
//	a valid batch follows, with no unwritten sector between them        corrupt
//	it has its full length, and no unwritten sector (isWhole)           to be cut off, but marked as Whole
//	anything else                                                       a torn write, to be cut off
//
// The rule behind the table: a crash can only leave whole sectors unwritten, and only those that were not flushed. Other
// damage may be in acknowledged records. If it is in the last batch alone, [Open] still cuts it, as Kafka does. So the
// check function of [OpenChecked] sees the mark first, and a node refuses such a log and repairs it.

// scanBytes is how much of a segment is read at once, in bytes.
const scanBytes = 1 << 20

// scanSegment adds the batches of a segment to the log, up to the first bad one, and returns the part of
// the file to cut off.
func (l *Log) scanSegment(seg *segment, last bool) (Recovered, error) {
	size, err := seg.file.Size()
	if err != nil {
		return Recovered{}, fmt.Errorf("size of %s: %w", seg.name, err)
	}
	bad, err := l.scanBatches(seg, size)
	if bad == nil || err != nil {
		return Recovered{}, err
	}
	corrupt := &CorruptError{File: seg.name, Pos: seg.size, Offset: l.end, Reason: bad.Reason}
	if n := len(l.segments); n > 1 && seg.size == 0 && strings.HasPrefix(bad.Reason, "epoch ") {
		// Checksums do not cover epochs, so either batch may be the damaged one.
		corrupt.Reason += " at the end of " + l.segments[n-2].name
	}
	switch {
	case !last:
		corrupt.Reason += "; another segment follows"
		return Recovered{}, corrupt
	case l.end < l.known():
		corrupt.Reason += fmt.Sprintf("; the log was flushed up to offset %d", l.known())
		return Recovered{}, corrupt
	}
	rest := make([]byte, size-seg.size)
	if err := readFull(seg.file, rest, seg.size); err != nil {
		return Recovered{}, fmt.Errorf("read %s: %w", seg.name, err)
	}
	if IsPadding(rest) {
		seg.padded = size
		return Recovered{}, nil
	}
	if b, reason, _ := parse(rest); reason == "" && b.Base == l.end {
		// A lost write cannot leave a batch whose only defect is its epoch, which the checksum does not cover.
		corrupt.Reason += "; its checksum is valid"
		return Recovered{}, corrupt
	}
	if later := findBatch(rest, l.end, l.lastEpoch()); later > 0 && !lostSector(rest, later, seg.size, l.end) {
		corrupt.Reason += fmt.Sprintf("; a valid batch follows at byte %d", seg.size+int64(later))
		return Recovered{}, corrupt
	}
	return Recovered{
		CutBytes: size - seg.size, File: seg.name, Pos: seg.size, Reason: bad.Reason, Whole: isWhole(rest, seg.size, l.end),
	}, nil
}

// isWhole reports whether the bad bytes after the end of the log begin with a batch that was written completely. The log
// ends at file position pos and offset end.
func isWhole(rest []byte, pos, end int64) bool {
	if hasWrongLength(rest, end) {
		return true
	}
	if _, reason, incomplete := parse(rest); reason == "" || incomplete { // it has another offset, or the file ends in it
		// The checksum does not cover the base offset. If that begins with padding or zeros, its sector was not written.
		return reason == "" && rest[0] != padByte && !lostSector(rest, 1, pos, end)
	}
	// Its checksum or its header is wrong. If its offset and length are right, look for a part that was never written.
	size := lengthOverhead + int64(binary.BigEndian.Uint32(rest[posLength:]))
	if int64(binary.BigEndian.Uint64(rest)) != end || size < HeaderSize || size > int64(len(rest)) {
		return false
	}
	return rest[size-1] != padByte && !lostSector(rest[:size], int(size), pos, end)
}

// hasWrongLength reports whether the bytes after the end of the log are its next batch, except for the length. The checksum
// does not cover that, and a torn write cannot change it alone.
func hasWrongLength(rest []byte, end int64) bool {
	size := len(rest)
	for size > 0 && rest[size-1] == padByte {
		size--
	}
	if size < HeaderSize || size > MaxBatchBytes+lengthOverhead {
		return false
	}
	// Take all bytes before the padding for one batch, and see whether its checksum then matches.
	corrected := bytes.Clone(rest[:size])
	binary.BigEndian.PutUint32(corrected[posLength:], uint32(size-lengthOverhead))
	b, reason, _ := parse(corrected)
	return reason == "" && b.Base == end
}

// scanBatches adds batches to the log until the end of the file or a bad one.
func (l *Log) scanBatches(seg *segment, size int64) (*BatchError, error) {
	buf := make([]byte, min(scanBytes, size))
	for seg.size < size {
		chunk := buf[:min(int64(len(buf)), size-seg.size)]
		if err := readFull(seg.file, chunk, seg.size); err != nil {
			return nil, fmt.Errorf("read %s: %w", seg.name, err)
		}
		more := seg.size+int64(len(chunk)) < size
		it := NewBatchesAt(chunk, l.end, l.lastEpoch())
		for it.Next() {
			if reason := l.checkStart(it.Batch()); reason != "" {
				return &BatchError{Offset: l.end, Reason: reason}, nil
			}
			l.add(seg, it.Batch())
			if err := l.noteVoters(it.Batch()); err != nil {
				return nil, err
			}
		}
		switch {
		case it.err == nil:
		case more && it.err.Incomplete && it.pos > 0: // the next chunk begins with the batch that this one has cut
		case more && it.err.Incomplete: // a batch larger than the buffer
			buf = make([]byte, min(2*int64(len(buf)), size))
		default:
			return it.err, nil
		}
	}
	return nil, nil
}

// checkStart checks that the log starts at a batch boundary, and that the epoch there matches log-start.
func (l *Log) checkStart(b Batch) string {
	switch start := l.start; {
	case b.Base < start.offset && b.End > start.offset:
		return fmt.Sprintf("the log starts at offset %d, inside a batch that extends to %d", start.offset, b.End)
	case b.End == start.offset && b.Epoch != start.epoch:
		return fmt.Sprintf("batch of epoch %d, but the log starts after a record of epoch %d", b.Epoch, start.epoch)
	}
	return ""
}

func readFull(f fs.File, b []byte, pos int64) error {
	n, err := fs.ReadAt(f, b, pos)
	if n < len(b) {
		return fmt.Errorf("%d of %d bytes at %d: %w", n, len(b), pos, err)
	}
	return nil
}

// findBatch searches b, after its first byte, for a valid batch that could follow a log with the given end offset.
// It returns that batch's position, or 0 if there is none.
func findBatch(b []byte, end int64, epoch int32) int {
	const smallestRecord = 7 // bytes, which bounds how many offsets the bytes before a position can hold
	for at := posMagic + 1; at < len(b); at++ {
		next := bytes.IndexByte(b[at:], magic)
		if next < 0 {
			return 0
		}
		at += next
		pos := at - posMagic
		base := int64(binary.BigEndian.Uint64(b[pos:]))
		if base < end || base-end > int64(pos)/smallestRecord {
			continue
		}
		batch, reason, _ := parse(b[pos:])
		if reason == "" && batch.Epoch >= epoch {
			return pos
		}
	}
	return 0
}

// IsLostWrite reports whether a crash explains the bad bytes of a segment between two file positions, provided that
// they were not flushed. The batch before them ends at the offset end, and a valid batch follows them.
func IsLostWrite(segment fs.File, from, to, end int64) bool {
	b := make([]byte, to-from+HeaderSize)
	return readFull(segment, b, from) == nil && lostSector(b, int(to-from), from, end)
}

// IsTornTail reports whether a crash explains the bad bytes of a segment from a file position to its end, provided that they
// were not flushed. The batch before them ends at the offset end.
func IsTornTail(segment fs.File, from, size, end int64) bool {
	rest := make([]byte, min(size-from, MaxBatchBytes+lengthOverhead))
	if readFull(segment, rest, from) != nil {
		return false
	}
	b, reason, _ := parse(rest)
	hasWrongEpoch := reason == "" && b.Base == end
	return !hasWrongEpoch && !isWhole(rest, from, end)
}

// lostSector reports whether an unwritten sector explains the n bad bytes between the end of the log and a later
// valid batch. The log ends at file position pos and offset end, and b holds the file from pos on. Sectors are
// written atomically, so a sector that was never written reads as all zeros or all padding where the log must have
// other bytes.
func lostSector(b []byte, n int, pos, end int64) bool {
	for at := 0; at < n; {
		next := at + fs.SectorSize - int((pos+int64(at))%fs.SectorSize)
		// If the sector also holds the start of the valid batch, those bytes are the leading zeros of its offset.
		sector := b[at:min(next, len(b))]
		// The first sector may have only the next batch's first bytes, which are zeros even if it was written.
		mustHaveData := at > 0 || headNotZero(next, end)
		if IsPadding(sector) || allZero(sector) && mustHaveData {
			return true
		}
		at = next
	}
	return false
}

// headNotZero reports whether the first n bytes of a batch with the given base offset include a nonzero byte. The
// length field is never zero.
func headNotZero(n int, base int64) bool {
	var head [posLength]byte
	binary.BigEndian.PutUint64(head[:], uint64(base))
	return n >= posEpoch || !allZero(head[:min(n, len(head))])
}

func allZero(b []byte) bool { return filledWith(b, 0) }
