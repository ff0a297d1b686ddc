package kraft

// Mutation is a bug put back into the protocol: one rule overridden. The checker
// must catch it by the named property in the named model.
type Mutation struct {
	ID string
	// Title describes the bug, and Source says where it was reported.
	Title, Source string
	// Story describes the failure.
	Story    string
	Override func(*Rules)
	// Model is the smallest model that catches it, and Property the property that does. A Sometimes property
	// catches it by never being reached.
	Model, Property string
	// Steps is the length of the shortest counterexample, pinned; 0 if a Sometimes
	// property catches.
	Steps int
	// Action is where the behaviour first leaves the clean protocol: refused by
	// Guard, or, if Guard is NoGuard, with another effect.
	Action ActionID
	Guard  Guard
}
