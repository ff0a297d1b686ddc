package module

// This file names the guards of a module, so that a check can drop one.

// Guard numbers the guards of a module; 0 is none.
type Guard uint8

// Drop names one guard of one action that is treated as true, to test that a property detects it.
type Drop struct {
	Action uint8
	Guard  Guard
	// Refused, if not nil, receives the first guard that disables an action.
	Refused *Refusal

	refusals *refusalSet // if not nil, records every guard that disables an action
}

// Refusal is a guard that has refused an action.
type Refusal struct {
	Action uint8
	Guard  Guard
}

// refusalSet has an entry for each action and guard.
type refusalSet [256][256]bool

// Takes reports whether this is the dropped guard. A specification calls it when a guard is false.
func (d *Drop) Takes(action uint8, g Guard) bool {
	if d.refusals != nil {
		d.refusals[action][g] = true
	}
	if d.Refused != nil && d.Refused.Guard == 0 {
		*d.Refused = Refusal{action, g}
	}
	return d.Guard == g && d.Action == action
}
