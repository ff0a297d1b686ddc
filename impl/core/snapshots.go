package core

import (
	"errors"

	"github.com/quorate/quorate/internal/shared/event"
)

// Snapshots (KIP-630). The state machine takes a snapshot at a committed offset, and the log start may then advance
// to the end of that snapshot. This file has the local actions. The transfer is in snapshot_leader.go and
// snapshot_follower.go.
//
// Invariants:
//
//   - A stored snapshot covers only records that are committed and flushed, and ends at a record of the log or at its start.
//   - A log that does not start at 0 starts at the end of a stored snapshot. So every committed record is in one of the two.

// Reasons why a snapshot may not be taken.
var (
	ErrSnapshotOld         = errors.New("snapshot must end after the log start and all existing snapshots")
	ErrSnapshotUncommitted = errors.New("snapshot ends above the high watermark")
	ErrSnapshotUnflushed   = errors.New("snapshot ends above the flushed offset")
	ErrSnapshotEpoch       = errors.New("snapshot epoch differs from the epoch of its last record")
)

// MayTakeSnapshot returns nil if the state machine may take the snapshot, and otherwise an error with the reason.
// The caller must check that the snapshot ends at a batch boundary. (KafkaMetadataLog.createNewSnapshot; Kafka does
// not require the flush: docs/divergence.md)
func (r *Replica) MayTakeSnapshot(id SnapshotID) error {
	l := &r.log
	switch {
	case id.End <= max(l.start, l.latest().End):
		return ErrSnapshotOld
	case id.End > r.hw:
		return ErrSnapshotUncommitted
	case id.End > l.flushed:
		return ErrSnapshotUnflushed
	case !l.contains(id):
		return ErrSnapshotEpoch
	}
	return nil
}

// HoldsSnapshot reports whether the replica stores a snapshot.
func (r *Replica) HoldsSnapshot(id SnapshotID) bool { return r.log.holds(id) }

// ResizeSnapshot sets the size of a stored snapshot whose file was rewritten. No byte of the former file may have
// been sent in this epoch.
func (r *Replica) ResizeSnapshot(s Snapshot) {
	for i, held := range r.log.snapshots {
		if held.ID == s.ID {
			r.log.snapshots[i] = s
		}
	}
}

// takeSnapshots registers the snapshots that the state machine has written. A snapshot that was begun before this
// replica became leader waits until the high watermark is known again.
func (r *Replica) takeSnapshots() {
	kept := r.written[:0]
	for _, s := range r.written {
		switch err := r.MayTakeSnapshot(s.ID); {
		case err == nil && s.Size > 0:
			r.takeSnapshot(s)
		case err == ErrSnapshotUncommitted && s.ID.End <= r.highestHW:
			kept = append(kept, s)
		case !r.log.holds(s.ID): // it can never be taken, and its file is not that of a stored snapshot
			r.op(OpDeleteSnapshot).SnapshotID = s.ID
		}
	}
	r.written = kept
}

// takeSnapshot implements the TakeSnapshot action, which adds a snapshot to the stored snapshots.
func (r *Replica) takeSnapshot(s Snapshot) {
	r.assert(s.ID.End <= r.hw && s.ID.End <= r.log.flushed, "took a snapshot of uncommitted or unflushed records")
	r.log.snapshots = append(r.log.snapshots, s)
	r.recording.snapshot = s.ID
	r.finish(actTakeSnapshot, event.Args{Snapshot: s.ID.event()}, nil, nil)
}

// advanceLogStart is the action AdvanceLogStart: it drops the log and the snapshots before a snapshot
// (KafkaMetadataLog.deleteBeforeSnapshot).
func (r *Replica) advanceLogStart(in *Input) {
	id, l := in.SnapshotID, &r.log
	if !l.holds(id) || id.End <= l.start {
		return
	}
	r.assert(id.End <= r.highestHW, "the log start passed the high watermark")
	r.assert(id.End <= l.flushed, "the log start passed the flushed offset")
	l.advanceStart(id)
	r.history.forget(id.End)
	r.op(OpAdvanceLogStart).SnapshotID = id
	r.finish(actAdvanceLogStart, event.Args{Snapshot: id.event()}, nil, nil)
}

func (id SnapshotID) event() event.SnapshotID {
	return event.SnapshotID{End: int64(id.End), Epoch: int32(id.Epoch)}
}

// latest returns the latest stored snapshot, or NoSnapshot.
func (l *logState) latest() SnapshotID {
	if len(l.snapshots) == 0 {
		return NoSnapshot
	}
	return l.snapshots[len(l.snapshots)-1].ID
}

// startEpoch is the epoch of the record before the log start, 0 if there is none.
func (l *logState) startEpoch() Epoch {
	if l.start == 0 || len(l.snapshots) == 0 {
		return 0
	}
	return l.snapshots[0].ID.Epoch
}

func (l *logState) holds(id SnapshotID) bool { return l.size(id) > 0 }

// size returns the size of a snapshot in bytes, or 0 if the snapshot is not stored.
func (l *logState) size(id SnapshotID) int64 {
	for _, s := range l.snapshots {
		if s.ID == id {
			return s.Size
		}
	}
	return 0
}

// contains reports whether the log is consistent with a snapshot: the log has the snapshot's last record, or begins
// after that record.
func (l *logState) contains(id SnapshotID) bool {
	if id.End <= l.start {
		return id.End > 0 && id.End == l.start && id.Epoch == l.startEpoch()
	}
	if id.End > l.end {
		return false
	}
	i := len(l.epochs)
	for i > 0 && l.epochs[i-1].Start >= id.End {
		i--
	}
	return i > 0 && l.epochs[i-1].Epoch == id.Epoch
}

// belowLog reports whether a fetch position must be answered with a snapshot, because the log cannot show whether
// it diverges. That is so below the log start, at the log start with a different epoch, and in an epoch before the
// first snapshot (ReplicatedLog.validateOffsetAndEpoch). A replica with an empty log gets the latest snapshot even
// if the log begins at 0.
func (l *logState) belowLog(offset Offset, epoch Epoch) bool {
	if len(l.snapshots) == 0 {
		return false
	}
	first := l.snapshots[0].ID
	isBeforeStart := offset < l.start || epoch < first.Epoch
	differsAtStart := offset == l.start && epoch != first.Epoch
	return offset == 0 || isBeforeStart || differsAtStart
}

// advanceStart drops the log below a stored snapshot, and moves the start of the first remaining epoch to the new
// log start.
func (l *logState) advanceStart(id SnapshotID) {
	l.start = id.End
	for len(l.snapshots) > 0 && l.snapshots[0].ID.End < id.End {
		l.snapshots = l.snapshots[1:]
	}
	for len(l.epochs) > 1 && l.epochs[1].Start <= id.End {
		l.epochs = l.epochs[1:]
	}
	switch {
	case l.end == id.End:
		l.epochs = l.epochs[:0]
	case l.epochs[0].Start < id.End:
		l.epochs[0].Start = id.End
	}
}

// reset makes the log empty at the end of a snapshot. Flushes in progress do not apply to it.
func (l *logState) reset(s Snapshot) {
	l.start, l.end = s.ID.End, s.ID.End
	l.flushed = s.ID.End
	l.epochs = l.epochs[:0]
	l.snapshots = append(l.snapshots[:0], s)
	l.truncating = false
	l.truncFlush = l.lastFlush + 1 // makes flushed ignore all flushes so far
}
