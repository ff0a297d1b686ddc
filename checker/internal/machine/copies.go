package machine

// This file gives each user's function a private copy of the state, without allocating.

import "github.com/quorate/quorate/checker/internal/value"

// stateCopies holds the decoded states of a worker. A user's function never gets parent or fresh.
type stateCopies struct {
	parent State // the state whose steps are taken
	fresh  State // equals parent, but has its slices in the spare memory if usesSpare is set
	work   State // the copy of fresh that an action changes
	// These copies leave work intact. They are for the function that chooses arguments, and for the functions of a step.
	chooserCopy, beforeCopy, afterCopy State

	assign func(to, from State) // that of the definition, which saves a load
	deep   bool                 // the state has slices or maps, so that assign is not enough
	flat   bool                 // its slices hold no further slices or maps

	// The slices of a flat state lie together in spare, so that one copy of its bytes undoes an action's writes.
	spare      value.Spare
	usesSpare  bool
	shortSpare bool          // usesSpare is set, and the bytes fit into one assignment
	buffers    value.Buffers // replace the spare memory if the state is not flat; may be nil

	// The repeats of a call with a loop over a Go map copy these, in place of parent and of the successor.
	mirroredParent, mirroredSuccessor mirror

	workConsumed bool // a bound has got work instead of a copy, and may have changed it
}

// The roles of a worker's states, for value.Scratch.
const (
	parentRole = iota
	workRole
	sourceRole
	otherRole
	afterRole
)

// prepareCopies must follow each change of the parent.
func (w *Worker) prepareCopies() {
	w.scratch.Mark()
	w.mirroredParent.isCurrent = false
	w.assign(w.fresh, w.parent)
	w.usesSpare = w.flat && w.spare.Attach(&w.scratch, w.codec, w.fresh)
	w.shortSpare = w.usesSpare && w.spare.Short
	w.buffers.Attach()
}

// resetWork makes work a copy of the state.
func (w *Worker) resetWork() State {
	w.assign(w.work, w.fresh)
	if w.usesSpare {
		w.spare.Restore()
	} else if w.deep {
		w.copyTo(w.work, workRole)
	}
	return w.work
}

// detachWork completes the copy of the state for an action, which must not keep any part of it.
func (w *Worker) detachWork() {
	switch {
	case w.usesSpare:
		w.spare.Restore()
	case w.buffers != nil:
		w.buffers.Restore()
	default:
		w.copyTo(w.work, workRole)
	}
}

// copyTo makes s a deep copy of parent, in the memory of a role.
func (w *Worker) copyTo(s State, role int) State {
	if w.scratch.Reseed && w.d.holdsMaps {
		return w.copyMirrored(s, role, &w.mirroredParent, func() State { return w.parent })
	}
	w.assign(s, w.parent)
	if w.deep {
		w.scratch.Role = role
		w.scratch.Detach(w.codec, s)
	}
	return s
}

// mirror is a copy of a state whose Go maps have their entries in the reverse order, and in their first slots.
type mirror struct {
	state     State
	isCurrent bool
	scratch   value.Scratch
}

// copyMirrored makes s a deep copy of a mirror, in the memory of a role. It first updates the mirror from the original if needed.
func (w *Worker) copyMirrored(s State, role int, m *mirror, original func() State) State {
	if !m.isCurrent {
		if m.state == nil {
			m.state, m.scratch.Reverse = w.d.newState(), true
		}
		m.scratch.Reset()
		w.assign(m.state, original())
		m.scratch.Detach(w.d.codec, m.state)
		m.isCurrent = true
	}
	w.assign(s, m.state)
	w.scratch.Role = role
	w.scratch.Detach(w.codec, s)
	return s
}

// before returns a copy of the state that leaves work intact.
func (w *Worker) before() State { return w.copyTo(w.beforeCopy, otherRole) }

// successor returns a private copy of the state after a step.
func (w *Worker) successor(s *Step) State {
	if w.scratch.Reseed && w.d.holdsMaps {
		return w.copyMirrored(w.afterCopy, afterRole, &w.mirroredSuccessor, func() State { return w.plainSuccessor(s) })
	}
	return w.plainSuccessor(s)
}

// plainSuccessor is successor without a mirror.
func (w *Worker) plainSuccessor(s *Step) State {
	if w.workConsumed || w.scratch.Normalized || w.deep && w.d.codec.Unordered() { // Decoding also sorts collections and makes nil maps.
		w.scratch.Role = afterRole
		w.scratch.Decode(s.State, w.codec, w.afterCopy)
		return w.afterCopy
	}
	w.assign(w.afterCopy, w.work)
	if w.deep {
		w.scratch.Detach(w.codec, w.afterCopy)
	}
	return w.afterCopy
}
