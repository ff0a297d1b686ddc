package mpi

import "time"

// World is all ranks that were started together. One goroutine at a time may use it.
type World interface {
	Rank() int
	Size() int
	// Exchange implements checker.Cluster.
	Exchange(send [][]byte) ([][]byte, error)
	// AwaitAll reports whether all ranks call it within the time; 0 is no limit. It may be called
	// once, also while other ranks wait in Exchange.
	AwaitAll(limit time.Duration) bool
	// Close ends the use of MPI. All ranks call it, once all output is written. If it does not
	// finish, it ends the process with the exit code.
	Close(code int)
	// Abort ends all ranks with an exit code.
	Abort(code int)
}
