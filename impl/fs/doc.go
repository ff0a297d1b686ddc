// Package fs defines the small file system interface through which a replica does all its disk I/O.
//
// Read [FS] and [File] first. [OS] is the real file system. [Double] is an in-memory disk for tests and for the
// simulator:
//
//	write, truncate ──► what the process sees ──Sync──────► what is on disk
//	create, rename, … ──► names it sees      ──SyncDir───► names on disk
//	                                │
//	                             Crash: any subset of the unflushed operations
//
// A Double numbers its operations, so that a test can crash or fail at each of them. It can lose unflushed data,
// and so can test flushes. Killing a real process cannot, since the page cache survives.
//
// The package has no cache, no retry and no locking between processes.
package fs
