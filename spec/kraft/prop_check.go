package kraft

import "github.com/quorate/quorate/checker/contract"

// This file evaluates the properties. prop_derived.go calls each formula, and reports a violated one as a bit.

// ViolatedBy returns the invariants that one replica violates.
func ViolatedBy(r *Replica, g *Ghost) contract.PropSet {
	bad := violatedByReplica(r, g)
	for _, s := range r.Snapshots.All() {
		bad = bad.Or(violatedBySnapshot(r, s, g))
	}
	return bad
}

// Move is one action of one replica, as properties see it.
type Move struct {
	Action   ActionID
	Old, Now *Replica
	// Received is the handled message, or nil if there is none or it is unknown. Only goals read it.
	Received *Msg
	Sent     []Msg
}

// Violated returns the properties of steps that the move violates.
func (m *Move) Violated() (bad contract.PropSet) {
	if m.Action.replacesDisk() {
		return bad // a lost disk is checked by its consequences
	}
	for i := range m.Sent {
		bad = bad.Or(violatedBySent(m.Action, m.Old, m.Now, &m.Sent[i]))
	}
	return bad.Or(violatedByStep(m.Action, m.Old, m.Now))
}

// Reached returns the goals that the move reaches.
func (m *Move) Reached() contract.PropSet {
	var sent *Msg
	if len(m.Sent) > 0 {
		sent = &m.Sent[0]
	}
	return reachedByStep(m.Action, m.Old, m.Now, m.Received, sent)
}
