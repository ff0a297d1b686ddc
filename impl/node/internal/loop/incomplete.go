package loop

import (
	"maps"

	"github.com/quorate/quorate/impl/core"
)

// A machine may store snapshots that lack its state, and complete one only when a replica asks for it. Until then
// the leader answers with empty chunks. The replica asks again, and both count that as contact.

// withholdIncomplete makes a FetchSnapshot request ask for no bytes, unless its snapshot is known to be complete.
func (st *stepper) withholdIncomplete(m *core.Message) {
	if m.Kind != core.FetchSnapshot || st.cfg.Incomplete == nil || st.complete[m.SnapshotID] {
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
		if st.complete == nil {
			st.complete = map[core.SnapshotID]bool{}
		}
		st.replica.ResizeSnapshot(s)
		st.complete[s.ID] = true
		maps.DeleteFunc(st.complete, func(id core.SnapshotID, _ bool) bool { return !st.replica.HoldsSnapshot(id) })
		dropped = !st.complete[s.ID]
	})
	return dropped
}
