package contract

// Fields collects the description of a state.
type Fields []Field

// Add adds a field, if it is to be shown.
func (f *Fields) Add(path, value string, show bool) {
	if show {
		*f = append(*f, Field{path, value})
	}
}
