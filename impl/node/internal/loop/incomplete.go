package loop

import "github.com/quorate/quorate/impl/core"

// A machine may store snapshots that lack its state, and complete one only when a replica asks for it. Until then
// the leader answers with empty chunks. The replica asks again, and both count that as contact.
//
// Invariant: no byte of a file is read for a replica before its snapshot is complete. The new file may have the size and most of
// the batches of the former one, so a mixture of both could pass every checksum.

// isComplete reports whether a snapshot's file is final. It may be called outside a step.
func (l *Loop) isComplete(id core.SnapshotID) bool {
	if l.cfg.Incomplete == nil {
		return true
	}
	_, ok := l.completed.Load(id)
	return ok
}

// withholdIncomplete makes a FetchSnapshot request ask for no bytes, unless its snapshot is known to be complete.
func (st *stepper) withholdIncomplete(m *core.Message) {
	if m.Kind != core.FetchSnapshot || st.isComplete(m.SnapshotID) {
		return
	}
	m.MaxBytes = 0
	s := st.replica.State()
	if s.Role == core.Leader && s.Epoch == m.Epoch && st.replica.HoldsSnapshot(m.SnapshotID) {
		select {
		case st.cfg.Incomplete <- m.SnapshotID:
		default: // another snapshot is being completed
		}
	}
}

// Completed lets the leader send a snapshot, whose file now has the given size. It reports whether the replica has
// dropped that snapshot in the meantime.
func (l *Loop) Completed(s core.Snapshot) (dropped bool) {
	l.ask(func(st *stepper) {
		st.replica.ResizeSnapshot(s)
		l.completed.Store(s.ID, nil)
		for id := range l.completed.Range {
			if !st.replica.HoldsSnapshot(id.(core.SnapshotID)) {
				l.completed.Delete(id)
			}
		}
		dropped = !st.replica.HoldsSnapshot(s.ID)
	})
	return dropped
}
