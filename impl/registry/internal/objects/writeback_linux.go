package objects

import (
	"os"
	"syscall"
)

// writeBack writes part of a file to the disk, and waits for that. It is not a flush: the file's name, size and
// extents may still be lost. So it needs no file system commit, which would delay other writers.
func writeBack(f *os.File, at, n int64) error {
	const writeAndWait = 1 | 2 | 4 // SYNC_FILE_RANGE_WAIT_BEFORE, _WRITE and _WAIT_AFTER
	err := syscall.SyncFileRange(int(f.Fd()), at, n, writeAndWait)
	if err == syscall.ENOSYS || err == syscall.EINVAL || err == syscall.ESPIPE {
		return f.Sync() // not all file systems support it
	}
	return err
}
