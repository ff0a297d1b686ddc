package kraft

// Mutation is a named bug that overrides one rule of the protocol. The checker must catch it with the named
// property in the named model.
type Mutation struct {
	ID string
	// Title describes the bug, and Source says where it was reported.
	Title, Source string
	// Story describes the failure.
	Story    string
	Override func(*Rules)
	// Model is the smallest model that catches the mutation, and Property is the property that catches it. A
	// Sometimes property catches a mutation by never being reached.
	Model, Property string
	// Steps is the pinned length of the shortest counterexample, or 0 if a Sometimes property catches the mutation.
	Steps int
	// Action is the first action at which the behaviour differs from the unmutated protocol. Guard refuses the
	// action there or, if Guard is NoGuard, the action has a different effect.
	Action ActionID
	Guard  Guard
}
