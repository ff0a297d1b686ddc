package catchup

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// DefaultBudget returns the bytes of log that suffice for any link that is faster than the writes.
// While a snapshot is in transit, such writes add less than its size to the log that followed it.
// While the replica reads that backlog, they add less than the same again. The constant is two
// batches of the largest size.
func DefaultBudget(snapshotBytes, bytesBetweenSnapshots int64) int64 {
	return 2*(snapshotBytes+min(bytesBetweenSnapshots, 1<<60)) + 16<<20
}

// Log is what [Retain] needs to know of a log.
type Log interface {
	StartOffset() int64
	BytesFrom(offset int64) int64
}

// Decision is the result of [Retain].
type Decision struct {
	// Start is the snapshot at whose end the log should start. Zero: the start stays.
	Start snapshot.ID
	// HeldFor is the replica for which more is kept than retention allows, or NoReplica. While
	// there is one, new snapshots should be postponed: each would take space and free none.
	HeldFor core.ReplicaID
	// OverBudget are the replicas that lose the log that they need.
	OverBudget []core.ReplicaID
}

// Retain limits retention, which would start the log at the end of the snapshot due, so that
// replicas keep what they need, unless the log would then exceed budget bytes. The snapshots and
// the needs are in ascending order.
func Retain(l Log, snapshots []snapshot.ID, due snapshot.ID, needs []Need, budget int64) Decision {
	d := Decision{Start: due, HeldFor: core.NoReplica}
	start := l.StartOffset()
	for _, need := range needs {
		offset := int64(need.Offset)
		if offset < start || offset >= due.End {
			continue
		}
		var keep snapshot.ID
		for _, id := range snapshots {
			if id.End > start && id.End <= offset {
				keep = id
			}
		}
		if l.BytesFrom(max(start, keep.End)) <= budget {
			d.Start, d.HeldFor = keep, need.Replica
			break
		}
		d.OverBudget = append(d.OverBudget, need.Replica)
	}
	return d
}
