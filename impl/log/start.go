package log

import (
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"sort"

	"github.com/quorate/quorate/impl/fs"
)

// startFile is the file that records the log start. It holds "start" or "reset", the offset, the epoch of the
// preceding record, the digest at the offset, and a CRC-32C of all that text. The file does not exist while the log
// starts at 0. Kafka ignores it, and starts the log at its first segment after a restart.
const startFile = "log-start"

// logStart is the content of the log-start file.
type logStart struct {
	offset int64
	// epoch is the epoch of the record before offset, or 0 at offset 0.
	epoch int32
	// digest is the chained digest at offset.
	digest uint64
	// reset means that the segments are obsolete. The log is empty, and restarts at offset.
	reset bool
}

func (s logStart) render() []byte {
	word := "start"
	if s.reset {
		word = "reset"
	}
	b := fmt.Appendf(nil, "%s %d %d %016x", word, s.offset, s.epoch, s.digest)
	return fmt.Appendf(b, " %08x\n", crc32.Checksum(b, castagnoli))
}

func parseStart(b []byte) (s logStart, ok bool) {
	var word string
	if _, err := fmt.Sscanf(string(b), "%s %d %d %x", &word, &s.offset, &s.epoch, &s.digest); err != nil {
		return logStart{}, false
	}
	s.reset = word == "reset"
	return s, s.offset > 0 && s.epoch >= 0 && string(s.render()) == string(b)
}

// StartDigest returns a digest for a log that starts at an offset where the digest of the earlier records is
// unknown. The epoch is the epoch of the preceding record.
func StartDigest(offset int64, epoch int32) uint64 {
	return chain(0, logStart{offset: offset, epoch: epoch}.render())
}

// readStart reads the log-start file into l.start.
func (l *Log) readStart() error {
	name := path.Join(l.dir, startFile)
	b, err := fs.ReadFile(l.fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var ok bool
	if l.start, ok = parseStart(b); !ok {
		return &CorruptError{File: name, Offset: -1, Reason: fmt.Sprintf("%q is not a valid log start with a checksum", b)}
	}
	return nil
}

func (l *Log) writeStart(s logStart) error {
	return fs.WriteFile(l.fsys, path.Join(l.dir, startFile), s.render())
}

// StartOffset returns the offset of the first record: 0, or the offset set by AdvanceStart or ResetTo. It persists
// across restarts.
func (l *Log) StartOffset() int64 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.start.offset
}

// StartEpoch returns the epoch of the record before StartOffset, or 0 if StartOffset is 0.
func (l *Log) StartEpoch() int32 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.start.epoch
}

// IsBoundary reports whether an offset is the start of a batch or the end of the log. A snapshot must end at such a
// boundary, or a follower that installs it would fetch part of a batch (KAFKA-14619).
func (l *Log) IsBoundary(offset int64) bool {
	_, ok := l.DigestAt(offset)
	return ok
}

// EpochOf returns the epoch of the record at an offset, which may also be the last record before the log start. It
// returns false for any other offset outside the log.
func (l *Log) EpochOf(offset int64) (int32, bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.epochOf(offset)
}

func (l *Log) epochOf(offset int64) (int32, bool) {
	if offset == l.start.offset-1 && offset >= 0 {
		return l.start.epoch, true
	}
	if offset < l.start.offset || offset >= l.end {
		return 0, false
	}
	return l.epochsFrom(offset)[0].Epoch, true
}

// AdvanceStart moves the log start up to an offset; epoch is the epoch of the preceding record. The caller must
// ensure that a durable snapshot covers the earlier records. The new start is durable when AdvanceStart returns,
// but nothing is deleted yet (see DeleteOld). An offset at or below the current start has no effect. Errors:
// ErrOffset (no batch of that epoch ends at the offset), ErrFailed.
func (l *Log) AdvanceStart(offset int64, epoch int32) error {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	next, err := l.nextStart(offset, epoch)
	if err != nil || next == l.start {
		return err
	}
	// Flush the record before the new start first, or a crash could leave a log that ends before it starts.
	if err := l.flush(); err != nil {
		return err
	}
	if err := l.writeStart(next); err != nil {
		return l.fail("write "+startFile, err)
	}
	l.mu.Lock()
	l.start = next
	l.epochs = l.collapse(l.epochs)
	saved := l.collapse(l.saved)
	l.newEpochs = !slices.Equal(l.epochs, saved)
	l.mu.Unlock()
	if err := fs.WriteFile(l.fsys, path.Join(l.dir, epochFile), renderEpochs(saved)); err != nil {
		return l.fail("write checkpoint", err)
	}
	l.saved = saved
	return nil
}

// nextStart returns the log start for an offset, or the current start if the offset is not above it.
func (l *Log) nextStart(offset int64, epoch int32) (logStart, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.err != nil || offset <= l.start.offset {
		return l.start, l.err
	}
	digest, ok := l.digestAt(offset)
	if !ok {
		return l.start, fmt.Errorf("set the log start to %d, but the log holds %d to %d: %w", offset, l.start.offset, l.end, ErrOffset)
	}
	if have, _ := l.epochOf(offset - 1); have != epoch {
		return l.start, fmt.Errorf("set the log start to %d with previous epoch %d, but that record has epoch %d: %w", offset, epoch, have, ErrOffset)
	}
	if l.start.offset > 0 && l.start.digest == StartDigest(l.start.offset, l.start.epoch) {
		// The digest at the current start is unknown, so the next one is unknown too. That must still be detectable
		// after a restart.
		digest = StartDigest(offset, epoch)
	}
	return logStart{offset: offset, epoch: epoch, digest: digest}, nil
}

// collapse clamps epochs to the start of the log (LeaderEpochFileCache.truncateFromStart). The result
// always has an entry for the start, even if that epoch has no records.
func (l *Log) collapse(epochs []EpochStart) []EpochStart {
	if l.start.offset == 0 {
		return epochs
	}
	n := sort.Search(len(epochs), func(i int) bool { return epochs[i].StartOffset > l.start.offset })
	first := EpochStart{Epoch: l.start.epoch, StartOffset: l.start.offset}
	if n > 0 {
		first.Epoch = epochs[n-1].Epoch
	}
	return append([]EpochStart{first}, epochs[n:]...)
}

// below returns the epochs of a log that ends at an offset.
func (l *Log) below(epochs []EpochStart, end int64) []EpochStart {
	return l.collapse(startBelow(epochs, end))
}

// DeleteOld removes the segments that lie entirely below the log start, renaming them first as Kafka does. It
// returns their number and total size. A crash may restore some of them; the next DeleteOld then removes them.
// Error: ErrFailed.
func (l *Log) DeleteOld() (n int, bytes int64, err error) {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return 0, 0, l.err
	}
	kept := 0
	for kept+1 < len(l.segments) && l.segments[kept+1].base <= l.start.offset {
		kept++
	}
	old := append(l.old, l.segments[:kept]...)
	l.old, l.segments = nil, l.segments[kept:]
	l.mu.Unlock()
	for _, seg := range old {
		n, bytes = n+1, bytes+seg.size
		if err := l.remove(seg); err != nil {
			return n, bytes, l.fail("remove "+seg.name, err)
		}
	}
	return n, bytes, nil
}

// deletedSuffix marks a file that is being removed.
const deletedSuffix = ".deleted"

// remove removes the files of a segment.
func (l *Log) remove(seg *segment) error {
	if seg.file != nil {
		seg.file.Close()
		seg.file = nil
	}
	for _, name := range seg.files() {
		err := l.fsys.Rename(name, name+deletedSuffix)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if err := l.fsys.Remove(name + deletedSuffix); err != nil {
			return err
		}
	}
	return nil
}

// ResetTo empties the log, so that it restarts at the end of an installed snapshot. The arguments are the
// snapshot's end offset, the epoch of its last record, and the digest of the log up to there, or StartDigest if
// that is unknown. A crash leaves either the old or the new log. Errors: ErrOffset (end is not above 0, epoch is
// negative), ErrFailed.
func (l *Log) ResetTo(end int64, epoch int32, digest uint64) error {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.saving.Lock()
	defer l.saving.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return l.err
	}
	if end <= 0 || epoch < 0 {
		return fmt.Errorf("reset to %d, after a record of epoch %d: %w", end, epoch, ErrOffset)
	}
	begin := logStart{offset: end, epoch: epoch, digest: digest, reset: true}
	if err := l.writeStart(begin); err != nil {
		return l.failLocked("write "+startFile, err)
	}
	doomed := append(l.old, l.segments...)
	l.emptyAt(begin)
	l.old = doomed
	if err := l.finishReset(); err != nil {
		if len(l.segments) == 0 {
			l.segments = doomed // these segments are never used again
		}
		return l.failLocked("reset", err)
	}
	return nil
}

// resumeReset finishes a reset that an earlier process began. That process may have died between renaming log-start
// and flushing the directory, so nothing is removed until the rename is durable.
func (l *Log) resumeReset(names []string) error {
	if err := l.fsys.SyncDir(l.dir); err != nil {
		return fmt.Errorf("flush directory: %w", err)
	}
	if err := l.leftovers(names); err != nil {
		return err
	}
	return l.finishReset()
}

// emptyAt sets the in-memory state to an empty log with the given start.
func (l *Log) emptyAt(start logStart) {
	l.start, l.end, l.digest, l.flushed = start, start.offset, start.digest, start.offset
	l.segments, l.epochs = nil, l.collapse(nil)
	l.truncated, l.newName, l.newEpochs = false, false, true
}

// finishReset removes the old segments, l.old, and creates the new one. It clears the reset mark in
// log-start last, so that a crash until then repeats the reset. Nothing is appended before that.
func (l *Log) finishReset() error {
	for _, seg := range l.old {
		if err := l.remove(seg); err != nil {
			return err
		}
	}
	l.old = nil
	seg, err := l.create(l.end, l.digest)
	if err != nil {
		return err
	}
	l.segments = []*segment{seg}
	if l.point.file != nil {
		l.point.file.Close()
		l.point.file = nil
	}
	// This also flushes the directory, making the removal of the old segments and the new segment durable.
	if err := l.writeDerived(); err != nil {
		return err
	}
	l.start.reset = false
	return l.writeStart(l.start)
}
