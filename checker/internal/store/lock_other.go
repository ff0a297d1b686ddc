//go:build !linux && !darwin

package store

import "os"

// Locks reports whether file locks can detect a live process. Without them, stale directories are not removed.
const Locks = false

func TryLock(*os.File) bool { return true }
