//go:build unix

package peer

import (
	"os"
	"runtime"
	"syscall"
)

func peakRSS(s *os.ProcessState) int64 {
	u, ok := s.SysUsage().(*syscall.Rusage)
	if !ok {
		return 0
	}
	if runtime.GOOS == "darwin" || runtime.GOOS == "ios" {
		return int64(u.Maxrss) // this system reports bytes
	}
	return int64(u.Maxrss) << 10
}
