package snapshot

import "github.com/quorate/quorate/impl/log"

// Retention limits the log and snapshots that are kept (KafkaMetadataLog.maybeClean). The latest
// snapshot is always kept.
type Retention struct {
	// MaxBytes limits the total size of the log and snapshots; the oldest are deleted while it is exceeded
	// (metadata.max.retention.bytes). A negative value means no limit. Only whole segments are deleted, so segments
	// must be smaller than this limit.
	MaxBytes int64
	// MaxMs is the age in milliseconds of a snapshot's last record above which the snapshot is deleted
	// (metadata.max.retention.ms). A negative value means no limit.
	MaxMs int64
}

// Stored describes a snapshot for retention decisions.
type Stored struct {
	ID ID
	// Size is the snapshot's size in bytes.
	Size int64
	// LastTimestamp is the timestamp of the last record that the snapshot covers, in milliseconds since 1970.
	LastTimestamp int64
}

// Keep returns the oldest snapshot to keep, or false if nothing should be dropped. The log can then
// start at its end, and everything before it can be deleted. Snapshots and segments are given oldest
// first; now is in milliseconds since 1970.
func (r Retention) Keep(stored []Stored, segments []log.SegmentInfo, now int64) (ID, bool) {
	total := int64(0)
	for _, s := range stored {
		total += s.Size
	}
	for _, s := range segments {
		total += s.Size
	}
	first := 0
	for len(stored)-first >= 2 {
		oldest := stored[first]
		tooMany := r.MaxBytes >= 0 && total > r.MaxBytes
		tooOld := r.MaxMs >= 0 && now-oldest.LastTimestamp > r.MaxMs
		if !tooMany && !tooOld {
			break
		}
		first++
		total -= oldest.Size
		for len(segments) >= 2 && segments[1].Base <= stored[first].ID.End {
			total -= segments[0].Size
			segments = segments[1:]
		}
	}
	if first == 0 {
		return ID{}, false
	}
	return stored[first].ID, true
}

// Policy determines when a snapshot is due (SnapshotGenerator).
type Policy struct {
	// MaxBytes is the size of new records that triggers a snapshot
	// (metadata.log.max.record.bytes.between.snapshots). Zero disables the limit.
	MaxBytes int64
	// MaxIntervalMs is the time after which new records trigger a snapshot (metadata.log.max.snapshot.interval.ms).
	// Zero disables the limit.
	MaxIntervalMs int64
}

// Due reports whether a snapshot is due, given the bytes committed and the milliseconds elapsed since the last
// snapshot.
func (p Policy) Due(bytes, ms int64) bool {
	if bytes <= 0 {
		return false
	}
	return p.MaxBytes > 0 && bytes >= p.MaxBytes || p.MaxIntervalMs > 0 && ms >= p.MaxIntervalMs
}
