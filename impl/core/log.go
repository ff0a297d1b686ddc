package core

import "slices"

// logState is the core's view of the log: offsets and epochs, but no bytes. That is enough to compare logs, because an epoch
// has one leader: two logs with a record of the same offset and epoch are equal up to that record.
//
// For example, the epochs (3 from 10) and (5 from 14) with the end 20 stand for the records 10 to 13 of epoch 3, and 14 to 19
// of epoch 5. A fetch at offset 16 with last epoch 4 diverges, and is told that epoch 3 ends at 14.
type logState struct {
	start, end Offset
	// flushed is the offset below which the log is known to be durable.
	flushed Offset
	// epochs ascend in epoch and in offset. The first begins at start, and each has a record.
	epochs []EpochStart
	// snapshots lists the stored snapshots in ascending order. If start is not 0, the first snapshot ends at start.
	snapshots []Snapshot
	// lastFlush is the latest requested flush. truncFlush is the flush that makes the latest truncation durable,
	// and truncating is set until truncFlush completes.
	lastFlush, truncFlush FlushID
	truncating            bool
}

// lastEpoch returns the epoch of the last record, even if only a snapshot covers that record, or 0 if there are no
// records (ReplicatedLog.lastFetchedEpoch).
func (l *logState) lastEpoch() Epoch {
	if len(l.epochs) == 0 {
		return l.startEpoch()
	}
	return l.epochs[len(l.epochs)-1].Epoch
}

// epochBefore returns the epoch of the record before an offset that is not below the log start.
func (l *logState) epochBefore(offset Offset) Epoch {
	for _, e := range slices.Backward(l.epochs) {
		if e.Start < offset {
			return e.Epoch
		}
	}
	return l.startEpoch()
}

// settled reports whether all appends and truncations are durable.
func (l *logState) settled() bool { return l.flushed == l.end && !l.truncating }

// endOffsetForEpoch returns the largest epoch in the log that is at most e, and its end offset
// (LeaderEpochFileCache.endOffsetFor, ReplicatedLog.endOffsetForEpoch). If e precedes the log, the result has the
// epoch of the snapshot at the log start, or e if there is no snapshot.
func (l *logState) endOffsetForEpoch(e Epoch) EpochEnd {
	i := len(l.epochs)
	for i > 0 && l.epochs[i-1].Epoch > e {
		i--
	}
	switch {
	case i == len(l.epochs): // e is the latest epoch or higher
		return EpochEnd{Epoch: l.lastEpoch(), End: l.end}
	case i == 0 && len(l.snapshots) > 0 && l.snapshots[0].ID.End == l.epochs[0].Start:
		return EpochEnd{Epoch: l.snapshots[0].ID.Epoch, End: l.epochs[0].Start}
	case i == 0: // below all
		return EpochEnd{Epoch: e, End: l.epochs[0].Start}
	}
	return EpochEnd{Epoch: l.epochs[i-1].Epoch, End: l.epochs[i].Start}
}

// diverges validates a fetch position against the log of the leader
// (ReplicatedLog.validateOffsetAndEpoch). Its result is valid only if the position is not below the log:
// see belowLog.
func (l *logState) diverges(offset Offset, epoch Epoch) (EpochEnd, bool) {
	if offset == 0 && l.start == 0 {
		return NoEpochEnd, false // an empty log is a prefix of any
	}
	if end := l.endOffsetForEpoch(epoch); end.Epoch != epoch || end.End < offset {
		return end, true
	}
	return NoEpochEnd, false
}

// truncationPoint returns the offset to which a follower truncates its log after a diverging response
// (ReplicatedLog.truncateToEndOffset). More rounds may be needed. A log is cut between batches: inBatch
// is how far the leader's end offset lies inside one. An epoch has one leader, and so the same batches
// in all logs; inBatch is 0 unless voters that had lost their disks led an epoch twice.
func (l *logState) truncationPoint(d EpochEnd, inBatch Offset) Offset {
	// Epoch 0 has no records. A leader that names it has none as early as this log's, so the end that it gives applies.
	local := EpochEnd{Epoch: 0, End: l.end}
	if d.Epoch != 0 {
		local = l.endOffsetForEpoch(d.Epoch)
	}
	if local.Epoch == d.Epoch && d.End < local.End {
		return d.End - inBatch
	}
	return local.End // this log's records of later epochs are not the leader's
}

// grow extends the log to end, with records of the given epoch.
func (l *logState) grow(epoch Epoch, end Offset) {
	if len(l.epochs) == 0 || epoch > l.lastEpoch() {
		l.epochs = append(l.epochs, EpochStart{Epoch: epoch, Start: l.end})
	}
	l.end = end
}

// cut truncates the log and removes the epochs that have no records left.
func (l *logState) cut(to Offset) {
	l.end = to
	l.flushed = min(l.flushed, to)
	for n := len(l.epochs); n > 0 && l.epochs[n-1].Start >= to; n-- {
		l.epochs = l.epochs[:n-1]
	}
}

// positionAt returns the position of the log below an offset that is not below the log start.
func (l *logState) positionAt(end Offset) Position {
	return Position{End: end, Epoch: l.epochBefore(end)}
}

// upToDate reports whether a log with the given end offset and last epoch is at least as up to date as this log.
func (l *logState) upToDate(offset Offset, lastEpoch Epoch) bool {
	return Position{End: offset, Epoch: lastEpoch}.Reaches(l.positionAt(l.end))
}
