package story_test

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/conformance/story"
	"github.com/quorate/quorate/spec/kraft"
)

// snapshotDisk holds the snapshots on a machine's disk. Each part is one byte.
type snapshotDisk struct {
	held     []core.Snapshot
	start    kraft.Offset
	received kraft.Log // contents of the snapshot being received
	verify   *core.Op  // a requested verification without a result yet
}

func specSnapshot(id core.SnapshotID) kraft.Snapshot {
	return kraft.Snapshot{End: kraft.Offset(id.End), Epoch: kraft.Epoch(id.Epoch)}
}

func (m *machine) snapshots() story.Snapshots {
	st := m.core.State()
	return story.Snapshots{
		LogStart: kraft.Offset(st.LogStart), Latest: specSnapshot(st.Snapshot), Fetching: specSnapshot(st.Fetching), Position: st.Position,
	}
}

// carryOutSnapshot performs a snapshot operation of the replica.
func (m *machine) carryOutSnapshot(op *core.Op) {
	d := &m.disks
	switch op.Kind {
	case core.OpReceiveSnapshot:
		d.received = m.incoming.records
	case core.OpVerifySnapshot:
		v := *op
		d.verify = &v
	case core.OpAbandonSnapshot:
		d.verify = nil
	case core.OpInstallSnapshot:
		d.held = []core.Snapshot{{ID: op.SnapshotID, Size: story.SnapshotParts}}
		d.start = kraft.Offset(op.SnapshotID.End)
		m.log, m.disk = d.received, d.received
	case core.OpAdvanceLogStart:
		d.start = kraft.Offset(op.SnapshotID.End)
		d.held = slices.DeleteFunc(d.held, func(s core.Snapshot) bool { return s.ID.End < op.SnapshotID.End })
	}
}

// Snapshot implements story.Cast.
func (s *coreCast) Snapshot(id kraft.ID, end kraft.Offset) error {
	m := s.at(id)
	name := core.SnapshotID{End: core.Offset(end)}
	if end > 0 && end <= m.log.End() {
		name.Epoch = core.Epoch(m.log.At(end - 1).Epoch)
	}
	if err := m.core.MayTakeSnapshot(name); err != nil {
		return fmt.Errorf("%s may not take a snapshot that ends at %d", id, end)
	}
	m.disks.held = append(m.disks.held, core.Snapshot{ID: name, Size: story.SnapshotParts})
	s.step(m, core.Input{Kind: core.InputSnapshotTaken, SnapshotID: name, Size: story.SnapshotParts})
	s.calm()
	return nil
}

// AdvanceLogStart implements story.Cast.
func (s *coreCast) AdvanceLogStart(id kraft.ID, to kraft.Offset) error {
	m := s.at(id)
	for _, held := range m.disks.held {
		if held.ID.End == core.Offset(to) && to > m.disks.start {
			s.step(m, core.Input{Kind: core.InputAdvanceLogStart, SnapshotID: held.ID})
			s.calm()
			return nil
		}
	}
	return fmt.Errorf("%s holds no snapshot that ends at %d, or its log starts there", id, to)
}

// Verified implements story.Cast.
func (s *coreCast) Verified(id kraft.ID, good bool) error {
	m := s.at(id)
	v := m.disks.verify
	if v == nil {
		return fmt.Errorf("%s is not verifying a snapshot", id)
	}
	m.disks.verify = nil
	in := core.Input{Kind: core.InputSnapshotVerified, SnapshotID: v.SnapshotID, Transfer: v.Transfer}
	if !good {
		in.Error = core.InvalidRequest
	}
	s.step(m, in)
	s.calm()
	return nil
}
