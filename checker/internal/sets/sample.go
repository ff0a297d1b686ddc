package sets

// This file gives access to single states of a finished search, so that the ordinary engine can test them.

import "math/rand/v2"

// Contains reports whether the search has found a state.
func (s *Search) Contains(state State) bool {
	h, ok := s.keys.homes[s.outlines.keyOf(&state)]
	if !ok {
		return false
	}
	state = s.renamer.renamedState(h.renaming, state)
	return s.forest.Contains(h.entry.set, s.space.tupleOf(&state))
}

// Keys returns the number of sets.
func (s *Search) Keys() int { return len(s.keys.entries) }

// Draw returns a random state of set i, after a complete search. Each edge of a node is equally likely, whatever lies below it,
// which favours the unusual states.
func (s *Search) Draw(i int, random *rand.Rand) State {
	e := s.keys.entries[i]
	state := s.space.stateOf(e.key, s.forest.Pick(e.set, random.IntN))
	return s.renamer.renamedState(renaming(random.IntN(len(s.renamer.renamings))), state)
}
