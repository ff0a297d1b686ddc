package sets

import "math/rand/v2"

// Contains reports whether the search has found a state.
func (s *Search) Contains(state State) bool {
	h, ok := s.homes[s.keyOf(&state)]
	if !ok {
		return false
	}
	state = s.renamedState(h.renaming, state)
	return s.forest.Contains(h.entry.set, s.tupleOf(&state))
}

// Keys returns the number of sets.
func (s *Search) Keys() int { return len(s.entries) }

// Draw returns a random state of set i, after a complete search. Each edge of a node is equally likely, whatever lies below it,
// which favours the unusual states.
func (s *Search) Draw(i int, random *rand.Rand) State {
	e := s.entries[i]
	state := s.stateOf(e.key, s.forest.Pick(e.set, random.IntN))
	return s.renamedState(renaming(random.IntN(len(s.renamings))), state)
}
