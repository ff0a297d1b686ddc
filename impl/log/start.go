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

// The log start moves up to a snapshot's end in three steps: log-start is written (SaveStart), the log uses the new start
// (UseSavedStart), and the segments below it are deleted (DeleteOld). AdvanceStart is the first two.
//
// Invariants: the start is never above the flushed end, and no segment is deleted before a start above it is durable. So after
// any crash, the log has all records from the start that Open reads.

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
		return &CorruptError{File: name, Offset: -1, Reason: fmt.Sprintf("its %d bytes are not a valid log start with a checksum", len(b))}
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
	l.mu.RLock()
	next, err := l.nextStart(offset, epoch)
	unchanged := next == l.start
	l.mu.RUnlock()
	if err != nil || unchanged {
		return err
	}
	if err := l.Flush(); err != nil {
		return err
	}
	if err := l.SaveStart(offset, epoch); err != nil {
		return err
	}
	l.UseSavedStart(offset)
	return l.trimEpochs()
}

// SaveStart is the durable part of AdvanceStart, for an offset up to which the log is flushed. It delays no append,
// flush or read. The log keeps its old start until [Log.UseSavedStart] or the next Open, but can no longer be truncated
// below the new one. Errors: ErrOffset, ErrFailed.
func (l *Log) SaveStart(offset int64, epoch int32) error {
	l.trimming.Lock()
	defer l.trimming.Unlock()
	next, err := l.reserveStart(offset, epoch)
	if err != nil || next.offset == 0 {
		return err
	}
	if err := l.writeStart(next); err != nil {
		return l.fail("write "+startFile, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.durable = true
	return nil
}

// pendingStart is a log start that SaveStart has written, or is writing.
type pendingStart struct {
	logStart
	durable bool
}

// reserveStart keeps truncations above a new log start. It returns the zero value if there is nothing to write.
func (l *Log) reserveStart(offset int64, epoch int32) (logStart, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next, err := l.nextStart(offset, epoch)
	if err != nil || offset <= max(l.start.offset, l.pending.offset) {
		return logStart{}, err
	}
	if offset > l.flushed { // a crash could leave a log that ends before it starts
		return logStart{}, fmt.Errorf("set the log start to %d, but the log is flushed only up to %d: %w", offset, l.flushed, ErrOffset)
	}
	l.pending = pendingStart{logStart: next}
	return next, nil
}

// UseSavedStart moves the log to the start that SaveStart has saved, without touching the disk. It does nothing, and
// returns false, if no start at or above offset is saved.
func (l *Log) UseSavedStart(offset int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.pending.durable || l.pending.offset < offset {
		return false
	}
	l.beforeStart, _ = l.batchBefore(l.pending.offset)
	l.start = l.pending.logStart
	l.epochs = l.collapse(l.epochs)
	return true
}

// trimEpochs removes the epochs below the log start from leader-epoch-checkpoint, as Kafka does. Open does not
// depend on that.
func (l *Log) trimEpochs() error {
	l.listing.Lock()
	defer l.listing.Unlock()
	l.mu.RLock()
	saved, err := l.collapse(l.saved), l.err
	l.mu.RUnlock()
	if err != nil || slices.Equal(saved, l.saved) {
		return err
	}
	if err := fs.WriteFile(l.fsys, path.Join(l.dir, epochFile), renderEpochs(saved)); err != nil {
		return l.fail("write checkpoint", err)
	}
	l.saved = saved
	return nil
}

// nextStart returns the log start for an offset, or the current start if the offset is not above it. The caller must
// hold l.mu.
func (l *Log) nextStart(offset int64, epoch int32) (logStart, error) {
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
// It delays no append or flush. Error: ErrFailed.
func (l *Log) DeleteOld() (n int, bytes int64, err error) {
	l.trimming.Lock()
	defer l.trimming.Unlock()
	if err := l.trimEpochs(); err != nil {
		return 0, 0, err
	}
	old, nextIsFresh := l.detachOld()
	if len(old) > 0 && nextIsFresh { // or a crash could leave no segment at all
		if err := l.syncNames(); err != nil {
			return 0, 0, err
		}
	}
	for _, seg := range old {
		n, bytes = n+1, bytes+seg.size
		if err := l.remove(seg); err != nil {
			return n, bytes, l.fail("remove "+seg.name, err)
		}
	}
	return n, bytes, nil
}

// detachOld takes the segments below the start out of the log, and reports whether the first remaining one is fresh.
func (l *Log) detachOld() (old []*segment, nextIsFresh bool) {
	l.reading.Lock()
	defer l.reading.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	old = l.old
	for len(l.segments) > 1 && l.segments[1].base <= l.start.offset {
		old, l.segments = append(old, l.segments[0]), l.segments[1:]
	}
	l.old = nil
	return old, l.segments[0].fresh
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
