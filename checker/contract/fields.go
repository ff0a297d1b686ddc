package contract

// Fields collects the description of a state.
type Fields []Field

// Add appends a field if show is true.
func (f *Fields) Add(path, value string, show bool) {
	if show {
		*f = append(*f, Field{path, value})
	}
}

// Variables may be implemented by a struct in the result of a specification's Env. Predicates can then use its variables
// like fields. A variable is computed only if a predicate uses it, and a field of the same name takes precedence.
type Variables interface {
	// VariableNames lists the names. It is also called on the zero value.
	VariableNames() []string
	// Variable returns the value for one of those names.
	Variable(name string) any
}
