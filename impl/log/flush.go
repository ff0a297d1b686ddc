package log

import (
	"cmp"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
)

// A flush notes where the log ends, releases l.mu while it waits for the disk, and then raises the flushed end to the noted
// offset. Appends go on meanwhile, and need the next flush. The batches are durable before leader-epoch-checkpoint or the
// recovery point mentions them. A failed flush is never repeated, since the kernel may have dropped the pages.

// Flush makes all earlier appends and truncations durable, together with the names of new segments and
// leader-epoch-checkpoint. It usually costs one fsync, and more only after a new segment, a new epoch, a
// truncation, or RecoveryPointBytes. It does nothing if nothing changed. Error: ErrFailed.
func (l *Log) Flush() error {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	return l.flush()
}

// flush implements Flush. The caller must hold l.flushing.
func (l *Log) flush() error {
	l.mu.Lock()
	seg, err := l.active(), l.err
	end, written := l.end, l.written
	truncated, newName := l.truncated, l.newName
	var epochs []EpochStart
	newEpochs := l.newEpochs
	if newEpochs {
		epochs = slices.Clone(l.epochs)
	}
	// It is safe to clear these flags now, because a failed flush makes the whole log fail.
	l.newName, l.newEpochs = false, false
	changed := truncated || newName || newEpochs || end != l.flushed
	l.mu.Unlock()

	if err != nil || !changed {
		return err
	}
	if newEpochs {
		err = l.syncWithEpochs(seg, newName, epochs)
	} else {
		err = l.syncSegment(seg, newName)
	}
	if err != nil {
		return err
	}
	// Also save the recovery point for a new segment, or the loss of its file would go unnoticed.
	pointDue := newName || written-l.point.written >= l.cfg.RecoveryPointBytes
	if pointDue && !l.cfg.DeferRecoveryPoint {
		l.saving.Lock()
		defer l.saving.Unlock() // unlock after l.flushed is raised, or SaveRecoveryPoint would save a lower offset
		if err := l.point.save(end, written); err != nil {
			return l.fail("write "+l.point.name, err)
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.flushed, seg.fresh = end, false
	if truncated { // no further truncation has happened, since that needs l.flushing
		l.truncated = false
	}
	return nil
}

// syncSegment flushes a segment, and its name if that is new. Either may become durable first.
func (l *Log) syncSegment(seg *segment, newName bool) error {
	if !newName {
		return l.syncContent(seg)
	}
	if !l.cfg.DeferRecoveryPoint { // only that option lets flushes overlap
		if err := l.syncContent(seg); err != nil {
			return err
		}
		return l.syncNames()
	}
	named := make(chan error, 1)
	go func() { named <- l.syncNames() }()
	err := l.syncContent(seg)
	return cmp.Or(err, <-named)
}

func (l *Log) syncContent(seg *segment) error {
	if err := seg.file.Sync(); err != nil {
		return l.fail("flush "+seg.name, err)
	}
	return nil
}

func (l *Log) syncNames() error {
	if err := l.fsys.SyncDir(l.dir); err != nil {
		return l.fail("flush "+l.dir, err)
	}
	return nil
}

// syncWithEpochs flushes a segment, and then replaces leader-epoch-checkpoint, which must list only durable batches.
func (l *Log) syncWithEpochs(seg *segment, newName bool, epochs []EpochStart) error {
	syncBatches := func() error { return l.syncSegment(seg, newName) }
	if l.cfg.DeferRecoveryPoint {
		return l.writeEpochsAfter(epochs, syncBatches)
	}
	if err := syncBatches(); err != nil {
		return err
	}
	return l.writeEpochsAfter(epochs, nil)
}

// writeEpochsAfter replaces leader-epoch-checkpoint. first, if not nil, runs while the temporary file is written, and must
// succeed before the rename.
func (l *Log) writeEpochsAfter(epochs []EpochStart, first func() error) error {
	l.listing.Lock()
	defer l.listing.Unlock()
	if err := fs.WriteFileAfter(l.fsys, path.Join(l.dir, epochFile), renderEpochs(epochs), first); err != nil {
		return l.fail("write checkpoint", err)
	}
	l.saved = epochs
	return nil
}

// SaveRecoveryPoint durably raises the recovery point to the flushed end, so that the next Open does not mistake
// damage below it for a torn write. It may run concurrently with all other methods, and does not delay appends or
// flushes. Error: ErrFailed.
func (l *Log) SaveRecoveryPoint() error {
	l.saving.Lock()
	defer l.saving.Unlock()
	l.mu.RLock()
	flushed, err := l.flushed, l.err
	l.mu.RUnlock()
	if err != nil || flushed <= l.point.offset {
		return err
	}
	if err := l.point.write(flushed); err != nil {
		return l.fail("write "+l.point.name, err)
	}
	return nil
}
