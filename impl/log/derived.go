package log

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"sort"
	"strconv"

	"github.com/quorate/quorate/impl/fs"
)

// Two small files follow from the batches: leader-epoch-checkpoint, which Kafka needs, and recovery-point. Each is written
// after the batches that it describes are durable. So at Open they are evidence of how far the log must reach (known), and of
// the batches' epochs, which no checksum covers (checkEpochs).

const (
	epochFile    = "leader-epoch-checkpoint"
	metadataFile = "partition.metadata"
	pointFile    = PointFile
)

// PointFile is the name of the recovery point file. It exists in every log that this package has opened, and not in
// a log that only Kafka has used.
const PointFile = "recovery-point"

// renderEpochs returns the content of leader-epoch-checkpoint: the version, the number of entries, and the entries
// (LeaderEpochCheckpointFile).
func renderEpochs(epochs []EpochStart) []byte {
	b := fmt.Appendf(nil, "0\n%d\n", len(epochs))
	for _, e := range epochs {
		b = fmt.Appendf(b, "%d %d\n", e.Epoch, e.StartOffset)
	}
	return b
}

// recoveryPoint is the file that records the offset below which the log was flushed. It holds 20 digits, a space,
// the CRC-32C of the digits in hexadecimal, and a newline. It is overwritten in place, which is atomic because it
// fits in one sector. Kafka ignores the file.
type recoveryPoint struct {
	name    string
	file    fs.File
	offset  int64 // the offset in the file, or -1 if there is no file
	written int64 // the value of Log.written at the last save
}

const pointSize = 20 + 1 + 8 + 1

func renderPoint(offset int64) []byte {
	digits := fmt.Appendf(nil, "%020d", offset)
	return fmt.Appendf(digits, " %08x\n", crc32.Checksum(digits, castagnoli))
}

func parsePoint(b []byte) (offset int64, ok bool) {
	if len(b) != pointSize {
		return 0, false
	}
	offset, err := strconv.ParseInt(string(b[:20]), 10, 64)
	return offset, err == nil && string(renderPoint(offset)) == string(b)
}

// save is like write, but also resets the byte count that triggers the next save.
func (p *recoveryPoint) save(offset, written int64) error {
	p.written = written
	return p.write(offset)
}

// write writes the file durably.
func (p *recoveryPoint) write(offset int64) error {
	if _, err := p.file.WriteAt(renderPoint(offset), 0); err != nil {
		return err
	}
	if err := p.file.Sync(); err != nil {
		return err
	}
	p.offset = offset
	return nil
}

// parseEpochs is the inverse of renderEpochs; ok is false for anything else.
func parseEpochs(b []byte) (epochs []EpochStart, ok bool) {
	lines := bytes.Split(b, []byte("\n"))
	for _, line := range lines[min(2, len(lines)):] {
		var e EpochStart
		if _, err := fmt.Sscanf(string(line), "%d %d", &e.Epoch, &e.StartOffset); err == nil {
			epochs = append(epochs, e)
		}
	}
	return epochs, bytes.Equal(renderEpochs(epochs), b)
}

// startBelow returns the epochs that start below an offset.
func startBelow(epochs []EpochStart, offset int64) []EpochStart {
	return epochs[:sort.Search(len(epochs), func(i int) bool { return epochs[i].StartOffset >= offset })]
}

// readEpochs reads leader-epoch-checkpoint into l.saved. A missing or unreadable file is not an error, since it can
// be rebuilt from the batches.
func (l *Log) readEpochs() error {
	b, err := fs.ReadFile(l.fsys, path.Join(l.dir, epochFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	saved, ok := parseEpochs(b)
	if ok {
		l.saved = saved
	}
	l.readable, l.unreadable = ok, !ok
	return nil
}

// known returns an offset below which all records are known to have been flushed. It relies on the write order:
// Flush updates the recovery point and leader-epoch-checkpoint after the batches, and TruncateTo updates them
// first. Without a recovery point, the files come from Kafka, which writes the checkpoint first.
func (l *Log) known() int64 {
	if l.point.offset < 0 {
		return l.start.offset
	}
	known := max(l.point.offset, l.start.offset)
	if n := len(l.saved); n > 0 {
		last := l.saved[n-1].StartOffset
		// The entry for the start of the log may belong to an epoch without records.
		if last > l.start.offset || l.start.offset == 0 {
			known = max(known, last+1) // the epoch's first record was flushed
		}
	}
	return known
}

// checkEpochs compares the batches' epochs with leader-epoch-checkpoint, since a batch's checksum does not cover
// its epoch. The file must list every epoch that starts below the recovery point, and no epoch that the batches
// lack.
func (l *Log) checkEpochs() error {
	l.newEpochs = l.unreadable || !slices.Equal(l.epochs, l.saved)
	if !l.readable || l.point.offset < 0 || l.start.reset {
		return nil
	}
	epochs, saved := l.began(l.epochs), l.began(l.collapse(l.saved))
	for i := 0; i < max(len(epochs), len(saved)); i++ {
		switch {
		case i >= len(saved):
			if e := epochs[i]; e.StartOffset < l.point.offset {
				return l.CorruptAt(e.StartOffset, fmt.Sprintf("epoch %d starts here, but is missing from %s", e.Epoch, epochFile))
			}
		case i >= len(epochs):
			e := saved[i]
			return l.CorruptAt(e.StartOffset, fmt.Sprintf("epoch %d does not start here, but is listed in %s", e.Epoch, epochFile))
		case epochs[i] != saved[i]:
			e, s := epochs[i], saved[i]
			return l.CorruptAt(min(e.StartOffset, s.StartOffset),
				fmt.Sprintf("epoch %d starts at offset %d, but %s has epoch %d at offset %d; one of the two files is damaged",
					e.Epoch, e.StartOffset, epochFile, s.Epoch, s.StartOffset))
		}
	}
	return nil
}

// began returns the epochs without the epoch of the record before the log start, which may have no records in the
// log.
func (l *Log) began(epochs []EpochStart) []EpochStart {
	if l.start.offset > 0 && len(epochs) > 0 && epochs[0] == (EpochStart{Epoch: l.start.epoch, StartOffset: l.start.offset}) {
		return epochs[1:]
	}
	return epochs
}

// CorruptAt returns an error with the file and position of the batch that holds an offset.
func (l *Log) CorruptAt(offset int64, reason string) *CorruptError {
	e := &CorruptError{File: l.dir, Offset: offset, Reason: reason}
	if s := l.segmentOf(offset); s >= 0 {
		seg := l.segments[s]
		e.File, e.Pos = seg.name, seg.size
		if seg.entryBefore(offset) >= 0 && offset < l.end {
			e.Pos = seg.positionOf(offset)
		}
	}
	return e
}

// EndsTooEarly returns the error for a log that is shorter than it must be, for the given reason. The error names
// the damage that ended the scan, if any. It is meant for the check function of [OpenChecked].
func (l *Log) EndsTooEarly(reason string) *CorruptError {
	if l.found.CutBytes > 0 {
		return &CorruptError{File: l.found.File, Pos: l.found.Pos, Offset: l.end, Reason: l.found.Reason + "; " + reason}
	}
	e := l.CorruptAt(l.end, "the log ends here, but "+reason)
	if len(l.segments) == 0 {
		e.File, e.Reason = path.Join(l.dir, segmentName(l.end)), "the segment is missing, but "+reason
	}
	return e
}

// writeDerived updates the files that are derived from the batches.
func (l *Log) writeDerived() error {
	if l.newEpochs {
		if err := fs.WriteFile(l.fsys, path.Join(l.dir, epochFile), renderEpochs(l.epochs)); err != nil {
			return err
		}
		l.newEpochs = false
	}
	l.saved = slices.Clone(l.epochs)
	if err := fs.WriteFile(l.fsys, l.point.name, renderPoint(l.end)); err != nil {
		return err
	}
	l.point.offset = l.end
	var err error
	l.point.file, err = l.fsys.Open(l.point.name)
	return err
}
