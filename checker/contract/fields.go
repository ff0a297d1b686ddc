package contract

// Fields collects the description of a state.
type Fields []Field

// Add appends a field if show is true.
func (f *Fields) Add(path, value string, show bool) {
	if show {
		*f = append(*f, Field{path, value})
	}
}
