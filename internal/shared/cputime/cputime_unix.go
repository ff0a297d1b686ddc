//go:build unix

// Package cputime reports the CPU time of this process.
package cputime

import (
	"syscall"
	"time"
)

// Used returns the user and system time of all threads, or 0 if unavailable.
func Used() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
