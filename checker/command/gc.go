package command

import "os"

// ballast is never written, so it takes no memory. It counts as live heap, which keeps the garbage
// collector from running every few megabytes while the heap is small. A higher GOGC would do that
// too, but multiply the heap of a large search.
var ballast []byte

func collectLessOften() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" && ballast == nil {
		ballast = make([]byte, 48<<20)
	}
}
