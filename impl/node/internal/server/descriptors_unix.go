//go:build unix

package server

import (
	"math"
	"syscall"
)

// descriptorLimit returns how many connections the process can hold and still open its log's files.
func descriptorLimit() int {
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) != nil {
		return math.MaxInt32
	}
	n := int(min(uint64(files.Cur), math.MaxInt32))
	return n - min(n/4, 1024)
}
