package log

import "slices"

// This file compares the last batch of another log with this one. It reads no file, so damage since a batch was checked does
// not change a result.

// ChecksumBefore returns the CRC of the batch of an epoch that ends at an offset, or 0 if the log has no such batch.
func (l *Log) ChecksumBefore(end int64, epoch int32) uint32 {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if own, found := l.batchBefore(end); found && own.end == end && own.epoch == epoch {
		return own.checksum
	}
	return 0
}

// Contradicts reports whether a batch cannot be of this log's history. In one history, one leader has written all batches of an
// epoch, so any two logs agree on where the epoch begins, and on the batches of it that both have.
func (l *Log) Contradicts(end int64, epoch int32, checksum uint32) bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	own, found := l.batchBefore(end)
	if !found {
		return false
	}
	if own.epoch == epoch {
		return own != batchID{end, epoch, checksum}
	}
	beginsLater := func(e EpochStart) bool { return e.Epoch == epoch && e.StartOffset >= end }
	return slices.ContainsFunc(l.epochs, beginsLater)
}

// batchID identifies a batch, also among the logs of several clusters.
type batchID struct {
	end      int64
	epoch    int32
	checksum uint32
}

// batchBefore returns the batch that holds the record before an offset.
func (l *Log) batchBefore(offset int64) (b batchID, found bool) {
	if offset > 0 && offset == l.start.offset && offset == l.beforeStart.end {
		return l.beforeStart, true
	}
	if offset <= l.start.offset || offset > l.end {
		return b, false
	}
	last := offset - 1
	s := l.segmentOf(last)
	i := l.segments[s].find(last)
	return batchID{l.batchEnd(s, i), l.epochsFrom(last)[0].Epoch, l.segments[s].checksums[i]}, true
}
