package step

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// This file compares snapshots. The specification measures a transfer in parts and a trace measures it in bytes. In
// both, the position and the size are plain counts.

func NameOf(s kraft.Snapshot) event.SnapshotID {
	return event.SnapshotID{End: int64(s.End), Epoch: int32(s.Epoch)}
}

// snapshotMessage compares the snapshot fields of a message.
func (v *Verifier) snapshotMessage(c *Comparison, at string, m *kraft.Msg, e *event.Message) {
	sameAt(c, at, ".snapshot", NameOf(m.Snapshot), e.Snapshot)
	sameAt(c, at, ".position", m.Position, e.Position)
	if !v.RecordsOmitted(e) {
		sameAt(c, at, ".bytes", m.Bytes, e.Bytes)
	}
	sameAt(c, at, ".size", m.Size, e.Size)
}

// snapshotState compares the snapshot fields of the observed state.
func snapshotState(c *Comparison, r *kraft.Replica, s *event.State) {
	if s.Has&event.HasLogStart != 0 {
		Same(c, "state.logStart", int64(r.LogStart), s.LogStart)
	}
	if s.Has&event.HasSnapshot != 0 {
		Same(c, "state.snapshot", NameOf(r.Snapshots.Latest()), s.Snapshot)
	}
	if s.Has&event.HasFetching != 0 {
		f := &r.Fetching
		Same(c, "state.fetching", event.Fetching{Snapshot: NameOf(f.Snapshot), Position: f.Position}, s.Fetching)
	}
}

// snapshotArgs returns the parameters of a snapshot action, and the snapshot that the event should name.
func snapshotArgs(a kraft.ActionID, base *kraft.Replica, e *event.Event, sends []event.Message) (args kraft.Args, name event.SnapshotID) {
	id := e.Args.Snapshot
	switch a {
	case kraft.ActionTakeSnapshot:
		if e.Action == "" {
			id = snapshotSeen(e)
			name = e.Args.Snapshot
		} else if id.End > 0 && id.End <= int64(base.Log.End()) {
			name = event.SnapshotID{End: id.End, Epoch: int32(base.Log.At(kraft.Offset(id.End) - 1).Epoch)}
		}
		args.Count = id.End
	case kraft.ActionAdvanceLogStart:
		if e.Action == "" {
			id.End = e.State.LogStart
			name = e.Args.Snapshot
		} else {
			for _, held := range base.Snapshots.All() {
				if int64(held.End) == id.End {
					name = NameOf(held)
				}
			}
		}
		args.Count = id.End
	case kraft.ActionInstallSnapshot:
		if e.Action != "" {
			name = NameOf(base.Fetching.Snapshot)
		}
	case kraft.ActionHandleFetchSnapshotRequest:
		if len(sends) > 0 {
			args.Count, args.Size = sends[0].Bytes, sends[0].Size
		}
	}
	return args, name
}

// snapshotSeen returns the replica's snapshot according to an event.
func snapshotSeen(e *event.Event) event.SnapshotID {
	if e.Durable != nil && e.Durable.Snapshot.End > 0 {
		return e.Durable.Snapshot
	}
	return e.State.Snapshot
}

// abandoned applies an event after abandoning a snapshot transfer, if the event shows that the transfer was
// abandoned. Abandoning a transfer has no event of its own.
func (v *Verifier) abandoned(w *View, n int, base *kraft.Replica, e *event.Event) {
	if e.State.Has&event.HasFetching == 0 || e.State.Fetching != (event.Fetching{}) {
		return
	}
	after := *base
	if !v.Act(kraft.ActionAbandonSnapshot, &after, nil, kraft.Args{}) {
		return
	}
	was := len(v.Outcomes)
	v.attemptOne(w, n, &after, e, &Comparison{})
	v.Precede(was, Hidden{Action: kraft.ActionAbandonSnapshot, After: after})
}

// interrupted infers from a restart the disk steps that the previous process took but did not record before it was
// killed: taking or installing a snapshot, and moving the log start.
func (v *Verifier) interrupted(base *kraft.Replica, e *event.Event) []Hidden {
	var steps []Hidden
	at := *base
	take := func(a kraft.ActionID, args kraft.Args) {
		next := at
		if v.Act(a, &next, nil, args) {
			steps = append(steps, Hidden{Action: a, After: next})
			at = next
		}
	}
	if id := e.State.Snapshot; e.State.Has&event.HasSnapshot != 0 && id.End > int64(at.Snapshots.Latest().End) {
		if NameOf(at.Fetching.Snapshot) == id {
			take(kraft.ActionInstallSnapshot, kraft.Args{})
		} else {
			take(kraft.ActionTakeSnapshot, kraft.Args{Count: id.End})
		}
	}
	if e.State.Has&event.HasLogStart != 0 && e.State.LogStart > int64(at.LogStart) {
		take(kraft.ActionAdvanceLogStart, kraft.Args{Count: e.State.LogStart})
	}
	return slices.Clip(steps)
}

// sameSize compares the snapshot size in a response with the one that the process reported before. The size is
// fixed from the first chunk with bytes. Until then, a leader may still complete the snapshot.
func sameSize(c *Comparison, w *View, n int, e *event.Event, m *event.Message) {
	if size, said := w.Sizes[SizeOf{n, e.Inc, m.Snapshot}]; said && size != m.Size {
		Same(c, "send.size", size, m.Size)
	}
}
