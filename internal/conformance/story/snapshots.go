package story

import (
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
)

// SnapshotParts is the number of parts in which a snapshot is transferred.
const SnapshotParts = 2

// Snapshots is the printed snapshot state of a replica.
type Snapshots struct {
	LogStart kraft.Offset
	Latest   kraft.Snapshot
	// Fetching is the snapshot being received, and Position the amount received.
	Fetching kraft.Snapshot
	Position int64
}

func (s Snapshots) text() string {
	text := ""
	if s.LogStart > 0 {
		text += fmt.Sprintf(" log start %d", s.LogStart)
	}
	if s.Latest.End > 0 {
		text += " snapshot " + s.Latest.String()
	}
	if s.Fetching.End > 0 {
		text += fmt.Sprintf(" fetching %s, has %d of %d parts", s.Fetching, s.Position, SnapshotParts)
	}
	return text
}

func (s *specCast) snapshots(r *kraft.Replica) Snapshots {
	return Snapshots{
		LogStart: r.LogStart, Latest: r.Snapshots.Latest(), Fetching: r.Fetching.Snapshot, Position: r.Fetching.Position,
	}
}

// Snapshot implements Cast.
func (s *specCast) Snapshot(id kraft.ID, end kraft.Offset) error {
	return s.command(kraft.ActionTakeSnapshot, id, int64(end), fmt.Sprintf("may not take a snapshot that ends at %d", end))
}

// AdvanceLogStart implements Cast.
func (s *specCast) AdvanceLogStart(id kraft.ID, to kraft.Offset) error {
	return s.command(kraft.ActionAdvanceLogStart, id, int64(to), fmt.Sprintf("holds no snapshot that ends at %d, or its log starts there", to))
}

// Verified implements Cast.
func (s *specCast) Verified(id kraft.ID, good bool) error {
	a := kraft.ActionInstallSnapshot
	if !good {
		a = kraft.ActionAbandonSnapshot
	}
	if s.at(id).Fetching.Position != SnapshotParts || !s.take(a, id, nil, kraft.Args{}) {
		return fmt.Errorf("%s is not verifying a snapshot", id)
	}
	s.calm()
	return nil
}

// handleFetchSnapshot responds with the next part of the snapshot.
func (s *specCast) handleFetchSnapshot(id kraft.ID, m kraft.Msg) {
	if !s.take(kraft.ActionHandleFetchSnapshotRequest, id, &m, kraft.Args{Count: 1, Size: SnapshotParts}) {
		s.take(kraft.ActionHandleFetchSnapshotRequest, id, &m, kraft.Args{Size: SnapshotParts})
	}
}
