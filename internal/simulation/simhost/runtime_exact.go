//go:build exact

package simhost

import "runtime"

// Exact reports whether this program has the edited runtime of package programs.
const Exact = true

// owner marks the goroutines and timers of a process.
type owner = runtime.Owner

func newOwner(clockError *int64, reached func(pc uintptr)) *owner {
	return &owner{ClockError: clockError, Reached: reached}
}

func swapOwner(o *owner) *owner { return runtime.SwapOwner(o) }

func owned(o *owner) (goroutines, timers int) { return runtime.Owned(o) }
