package log

import (
	"fmt"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
)

// TruncateTo keeps only the batches whose last offset is less than the given one. It returns the new end of the
// log: the given offset, or the base of the batch that holds it. The truncation is not durable, and appends are
// refused, until Flush. A crash before then may leave any end between the old and the new. Errors: ErrOffset (below
// the start), ErrFailed.
//
// Whole segments are removed durably, last first, so that no crash leaves a gap. Before anything else, TruncateTo
// durably lowers the recovery point and then updates leader-epoch-checkpoint, so neither file ever covers records
// that a crash may lose.
func (l *Log) TruncateTo(offset int64) (int64, error) {
	defer l.lockContents()()
	if l.err != nil {
		return l.end, l.err
	}
	if start := max(l.start.offset, l.pending.offset); offset < start {
		return l.end, fmt.Errorf("truncate to %d, but the log starts at %d: %w", offset, start, ErrOffset)
	}
	if offset >= l.end {
		return l.end, nil
	}
	s := l.segmentOf(offset)
	seg := l.segments[s]
	i := seg.find(offset)
	end := seg.base + int64(seg.index[i].rel)

	// First the files that describe the batches.
	if l.point.offset > end {
		if err := l.point.save(end, l.written); err != nil {
			return l.end, l.failLocked("write "+l.point.name, err)
		}
	}
	if kept := l.below(l.saved, end); !slices.Equal(kept, l.saved) {
		if err := fs.WriteFile(l.fsys, path.Join(l.dir, epochFile), renderEpochs(kept)); err != nil {
			return l.end, l.failLocked("write checkpoint", err)
		}
		l.saved = kept
	}

	// Then the batches.
	if err := l.removeSegments(s + 1); err != nil {
		return l.end, err
	}
	if err := l.removeIndex(seg); err != nil {
		return l.end, l.failLocked("remove index of "+seg.name, err)
	}
	size := int64(seg.index[i].pos)
	if err := seg.cut(size); err != nil {
		return l.end, l.failLocked("truncate "+seg.name, err)
	}

	// Then the memory.
	l.digest = seg.digestBefore(i)
	seg.index, seg.checksums = seg.index[:i], seg.checksums[:i]
	seg.size = size
	if err := seg.cutIndex(); err != nil {
		return l.end, l.failLocked("read "+seg.name, err)
	}
	l.end = end
	l.flushed = min(l.flushed, end)
	l.truncated = true
	l.epochs = l.below(l.epochs, end)
	l.newEpochs = !slices.Equal(l.epochs, l.saved)
	return end, nil
}

// BatchStart returns the base of the batch that holds an offset, which is where TruncateTo cuts. An offset outside
// the log is returned unchanged.
func (l *Log) BatchStart(offset int64) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if offset <= l.start.offset || offset >= l.end {
		return offset
	}
	seg := l.segments[l.segmentOf(offset)]
	return seg.base + int64(seg.index[seg.find(offset)].rel)
}

// removeSegments removes all segments but the first n.
func (l *Log) removeSegments(n int) error {
	for len(l.segments) > n {
		seg := l.active()
		if err := l.removeIndex(seg); err != nil {
			return l.failLocked("remove index of "+seg.name, err)
		}
		seg.file.Close()
		if err := l.fsys.Remove(seg.name); err != nil {
			return l.failLocked("remove "+seg.name, err)
		}
		if err := l.fsys.SyncDir(l.dir); err != nil {
			return l.failLocked("flush "+l.dir, err)
		}
		l.segments = l.segments[:len(l.segments)-1]
		l.newName = false // the directory was just flushed
	}
	return nil
}
