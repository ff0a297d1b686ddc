package mpi

import "time"

// World is the set of ranks that were started together. It is not safe for concurrent use.
type World interface {
	Rank() int
	Size() int
	// Exchange implements checker.Cluster.
	Exchange(send [][]byte) ([][]byte, error)
	// AwaitAll reports whether all ranks call it within the time limit. A limit of 0 waits forever. It may be
	// called only once, but other ranks may be waiting in Exchange at that time.
	AwaitAll(limit time.Duration) bool
	// Close finalizes MPI. All ranks must call it after writing their output. If finalizing hangs, Close exits the
	// process with the given code.
	Close(code int)
	// Abort ends all ranks with an exit code.
	Abort(code int)
}
