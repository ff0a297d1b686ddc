// Package cputime reports the CPU time of this process.
package cputime

import (
	"syscall"
	"time"
)

// Used returns the user and system time of all threads, or 0 if unavailable.
func Used() time.Duration {
	var created, ended, kernel, user syscall.Filetime
	self, err := syscall.GetCurrentProcess()
	if err != nil || syscall.GetProcessTimes(self, &created, &ended, &kernel, &user) != nil {
		return 0
	}
	return 100 * time.Duration(ticks(kernel)+ticks(user))
}

// ticks returns a duration in units of 100 ns. Filetime.Nanoseconds would treat the value as a date.
func ticks(t syscall.Filetime) int64 { return int64(t.HighDateTime)<<32 | int64(t.LowDateTime) }
