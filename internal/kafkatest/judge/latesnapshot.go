package judge

// This file recognizes Kafka's bug with a snapshot that is finished too late.

import (
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/spec/kraft"
)

// checkLateSnapshot reports a snapshot that ends below the log start. It is a known bug only if the state machine has
// just finished it.
func (j *Judge) checkLateSnapshot(r *replica, call *peer.Call) {
	seen := r.seen.Outdated
	if seen != r.late && seen.End > 0 {
		if !r.Kafka || call.Op != peer.Snapshot && call.Op != peer.TrySnapshot {
			j.reject(r, "snapshot below the log start", "it keeps a snapshot that ends at offset %d. In the specification: %s", seen.End, j.describe(r))
		}
		j.known(r, LateSnapshot, "node %v finishes a snapshot that ends at offset %d, after it has installed one that ends at %d", r.key, seen.End, r.LogStart)
	}
	r.late = seen
}

// checkLateSnapshotInFetch ends the judging if a leader answers a fetch wrongly, because it takes the epoch of a late
// snapshot for the epoch before its log start.
func (j *Judge) checkLateSnapshotInFetch(r *replica, m *kraft.Msg) {
	if r.late.End == 0 || r.Role != kraft.Leader || m.Epoch != r.Election.Epoch {
		return
	}
	epoch := kraft.Epoch(r.late.Epoch)
	below := m.Offset < r.LogStart || m.Offset == r.LogStart && m.LastEpoch != epoch || m.LastEpoch < epoch
	if below != kraft.BelowLog(&r.Replica, m) && below == j.redirects() {
		j.known(r, MisjudgedFetch, "node %v answers a fetch at offset %d after epoch %d as if its record %d had epoch %d instead of %d",
			r.key, m.Offset, m.LastEpoch, r.LogStart-1, epoch, r.Snapshots.First().Epoch)
		j.damage = MisjudgedFetch
		panic(rejection{})
	}
}
