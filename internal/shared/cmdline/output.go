package cmdline

import (
	"fmt"
	"io"
	"sync/atomic"
)

// Output is a program's standard output. It remembers the first write that failed, so that commands need not check
// each print.
type Output struct {
	io.Writer
	failed atomic.Pointer[error]
}

// Write implements io.Writer.
func (o *Output) Write(b []byte) (int, error) {
	n, err := o.Writer.Write(b)
	if err != nil {
		lost := fmt.Errorf("the output is incomplete: %w", err)
		o.failed.CompareAndSwap(nil, &lost)
	}
	return n, err
}

// Unwrap returns the writer below o.
func (o *Output) Unwrap() io.Writer { return o.Writer }

// Err returns an error if a write has failed.
func (o *Output) Err() error {
	if err := o.failed.Load(); err != nil {
		return *err
	}
	return nil
}
