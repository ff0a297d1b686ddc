package command

import (
	"os"
	"runtime"
	"sync"
)

// ballast is never written, so it takes no memory. It counts as live heap, which keeps the garbage
// collector from running every few megabytes while the heap is small. A higher GOGC would do that
// too, but multiply the heap of a large search.
var ballast struct {
	sync.Mutex
	bytes []byte
}

// The garbage that may gather between two collections, beyond the size of the live heap. The hundreds of small
// searches of a suite allocate much and keep little.
const (
	smallBallast   = 16 << 20
	defaultBallast = 48 << 20
	suiteBallast   = 160 << 20
)

func collectLessOften(size int) {
	ballast.Lock()
	defer ballast.Unlock()
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" && len(ballast.bytes) < size {
		ballast.bytes = make([]byte, size)
	}
}

// SaveMemory makes the garbage collector run more often. [Program.Main] spends 48 MB to run it less often than in other
// Go programs, and after this call 16 MB.
func SaveMemory() {
	ballast.Lock()
	defer ballast.Unlock()
	if len(ballast.bytes) > smallBallast {
		ballast.bytes = make([]byte, smallBallast)
		runtime.GC()
	}
}
