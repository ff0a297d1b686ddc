package loop

import (
	"maps"

	"github.com/quorate/quorate/impl/core"
)

// A machine may store snapshots that lack its state, and complete one only when a replica asks for it. Until then
// the leader answers with empty chunks. The replica asks again, and both count that as contact.

// withholdIncomplete makes a FetchSnapshot request ask for no bytes, unless its snapshot is known to be complete.
func (l *stepper) withholdIncomplete(m *core.Message) {
	if m.Kind != core.FetchSnapshot || l.cfg.Incomplete == nil || l.complete[m.SnapshotID] {
		return
	}
	m.MaxBytes = 0
	s := l.replica.State()
	if s.Role == core.Leader && s.Epoch == m.Epoch && l.replica.HoldsSnapshot(m.SnapshotID) {
		select {
		case l.cfg.Incomplete <- m.SnapshotID:
		default: // another snapshot is being completed
		}
	}
}

// Completed lets the leader send a snapshot, whose file now has the given size. It reports whether the replica has
// dropped that snapshot in the meantime.
func (n *Loop) Completed(s core.Snapshot) (dropped bool) {
	n.ask(func(l *stepper) {
		if l.complete == nil {
			l.complete = map[core.SnapshotID]bool{}
		}
		l.replica.ResizeSnapshot(s)
		l.complete[s.ID] = true
		maps.DeleteFunc(l.complete, func(id core.SnapshotID, _ bool) bool { return !l.replica.HoldsSnapshot(id) })
		dropped = !l.complete[s.ID]
	})
	return dropped
}
