package store

// Fault is an error that the machine or a limit of the engine causes, as opposed to an error in the model. Workers
// panic with it.
type Fault struct{ Cause error }

func (e *Fault) Error() string { return e.Cause.Error() }

func (e *Fault) Unwrap() error { return e.Cause }
