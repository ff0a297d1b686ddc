//go:build linux || darwin

package store

import (
	"os"
	"syscall"
)

const Locks = true

// TryLock tries to lock f without blocking, and reports whether it succeeded. The lock lasts until f is closed or
// the process ends.
func TryLock(f *os.File) bool {
	return syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil
}
