package order

// This file has the error for a trace that no specification could accept.

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/traces/event/ndjson"
)

// MalformedError reports a malformed trace, with the position and the cause.
type MalformedError struct {
	Name string
	Line int64 // 0 if the error concerns the whole file
	Err  error
}

func (e *MalformedError) Error() string {
	if _, ok := errors.AsType[*ndjson.FileError](e.Err); ok {
		return e.Err.Error() // Err already includes the position
	}
	if e.Line == 0 {
		return fmt.Sprintf("%s: %v", e.Name, e.Err)
	}
	return fmt.Sprintf("%s:%d: %v", e.Name, e.Line, e.Err)
}

// Unwrap returns the underlying error.
func (e *MalformedError) Unwrap() error { return e.Err }
