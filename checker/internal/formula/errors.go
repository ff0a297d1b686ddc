package formula

import "fmt"

// PredicateError reports a predicate that fails to evaluate in some state. It is an error in the query, not in
// the model.
type PredicateError struct{ Cause error }

func (e *PredicateError) Error() string { return fmt.Sprintf("predicate: %v", e.Cause) }

func (e *PredicateError) Unwrap() error { return e.Cause }
