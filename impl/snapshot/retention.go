package snapshot

import "github.com/quorate/quorate/impl/log"

// Retention limits the log and snapshots that are kept (KafkaMetadataLog.maybeClean). The latest
// snapshot is always kept.
type Retention struct {
	// MaxBytes of log and snapshots: older ones are dropped while there are more
	// (metadata.max.retention.bytes). Less than 0: no limit. Only whole segments are
	// deleted, so they must be smaller than this.
	MaxBytes int64
	// MaxMs: a snapshot whose last record is older, in milliseconds, is dropped
	// (metadata.max.retention.ms). Less than 0: no limit.
	MaxMs int64
}

// Stored is a snapshot as Retention sees it.
type Stored struct {
	ID ID
	// Size in bytes.
	Size int64
	// LastTimestamp is that of the last record that it covers, in milliseconds since
	// 1970.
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
	// MaxBytes of records since the last snapshot (metadata.log.max.record.bytes.between.snapshots). 0 disables the
	// limit.
	MaxBytes int64
	// MaxIntervalMs since the last snapshot, if there are new records (metadata.log.max.snapshot.interval.ms). 0
	// disables the limit.
	MaxIntervalMs int64
}

// Due reports whether it is time for a snapshot, by the bytes of committed records since
// the last one and the milliseconds since then.
func (p Policy) Due(bytes, ms int64) bool {
	if bytes <= 0 {
		return false
	}
	return p.MaxBytes > 0 && bytes >= p.MaxBytes || p.MaxIntervalMs > 0 && ms >= p.MaxIntervalMs
}
