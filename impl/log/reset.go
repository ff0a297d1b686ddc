package log

import "fmt"

// A reset is made atomic by a mark in log-start. Once the mark is durable, all segments count as deleted, and Open finishes the
// work. Without it, a crash could leave old segments beside the new one, and nothing would tell them apart.

// ResetTo empties the log, so that it restarts at the end of an installed snapshot. The arguments are the
// snapshot's end offset, the epoch of its last record, and the digest of the log up to there, or StartDigest if
// that is unknown. A crash leaves either the old or the new log. Errors: ErrOffset (end is not above 0, epoch is
// negative), ErrFailed.
func (l *Log) ResetTo(end int64, epoch int32, digest uint64) error {
	l.trimming.Lock()
	defer l.trimming.Unlock()
	defer l.lockContents()()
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
			l.segments = doomed // the list must not be empty, although the log has failed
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
	l.start, l.pending, l.beforeStart = start, pendingStart{}, batchID{}
	l.end, l.flushed = start.offset, start.offset
	l.digest = start.digest
	l.segments = nil
	l.epochs = l.collapse(nil)
	l.truncated, l.newName = false, false
	l.newEpochs = true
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
