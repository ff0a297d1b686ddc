package fs

import (
	"errors"
	"io/fs"
	"syscall"
)

// IsUnreadable reports whether an error means that the disk cannot read a part of a file.
func IsUnreadable(err error) bool {
	var failed *fs.PathError
	if !errors.As(err, &failed) || failed.Op != "read" {
		return false
	}
	return errors.Is(failed, syscall.EIO) || errors.Is(failed, syscall.EBADMSG) // the latter from file systems with checksums
}

// Uncache makes the next read of a part of a file come from the disk, if the file system allows that.
func Uncache(f File, from, size int64) {
	if cached, ok := f.(interface{ Uncache(from, size int64) }); ok {
		cached.Uncache(from, size)
	}
}
