//go:build !exact

package simhost

// Exact reports whether this program has the edited runtime of package programs. Without it, goroutines are not delayed at
// locks and channels, all clocks agree, and goroutines and timers are not counted.
const Exact = false

// owner marks the goroutines and timers of a process.
type owner struct{}

func newOwner(clockError *int64, reached func(pc uintptr)) *owner { return nil }

func swapOwner(*owner) *owner { return nil }

func owned(*owner) (goroutines, timers int) { return 0, 0 }
