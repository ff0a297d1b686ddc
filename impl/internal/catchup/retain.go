package catchup

import (
	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/snapshot"
)

// DefaultBudget returns a log size in bytes that lets a replica catch up over any link that is faster than the
// writes. During the snapshot transfer, the writes add less than the snapshot's size to the log after the snapshot.
// While the replica reads that backlog, they add less than the backlog's size. The constant term allows for two
// maximum-size batches.
func DefaultBudget(snapshotBytes, bytesBetweenSnapshots int64) int64 {
	return 2*(snapshotBytes+min(bytesBetweenSnapshots, 1<<60)) + 16<<20
}

// Log is the view of a log that [Retain] needs.
type Log interface {
	StartOffset() int64
	BytesFrom(offset int64) int64
}

// Decision is the result of [Retain].
type Decision struct {
	// Start is the snapshot at whose end the log should start, or zero to keep the current start.
	Start snapshot.ID
	// HeldFor is the replica for which the log is kept beyond its retention, or NoReplica. While it is set, new
	// snapshots should be postponed, because they would use space without freeing any.
	HeldFor core.ReplicaID
	// OverBudget lists the replicas whose needed records are deleted because of the budget.
	OverBudget []core.ReplicaID
}

// Retain chooses the new log start. Retention alone would choose the end of the snapshot due. Retain keeps earlier
// records that replicas need, unless the log would then exceed budget bytes. snapshots and needs must be in
// ascending order.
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
