package fs

import (
	"errors"
	"io"
	"io/fs"
	"syscall"
)

// errTooLarge is wrapped by the error for a small file that has grown beyond its limit.
var errTooLarge = errors.New("the limit for this kind of file")

// IsUnreadable reports whether an error means that a file's content cannot be had: the disk cannot read a part of it, its
// inode is damaged, or it is far too large for its kind.
func IsUnreadable(err error) bool {
	var failed *fs.PathError
	if !errors.As(err, &failed) {
		return errors.Is(err, errTooLarge)
	}
	failsChecksum := errors.Is(failed, syscall.EBADMSG)
	return failed.Op == "read" && errors.Is(failed, syscall.EIO) || (failed.Op == "read" || failed.Op == "open") && failsChecksum
}

// OpenUncached is like [OpenRead], but the file's reads come from the device if the file system has a method OpenUncached.
func OpenUncached(fsys FS, name string) (File, error) {
	if u, ok := fsys.(interface {
		OpenUncached(name string) (File, error)
	}); ok {
		return u.OpenUncached(name)
	}
	return OpenRead(fsys, name)
}

// Uncache asks the system to drop a part of a file from its cache, or all of it if size is 0. It may keep pages that reach
// beyond the part, so only [OpenUncached] ensures that a read comes from the device.
func Uncache(f File, from, size int64) {
	if cached, ok := f.(interface{ Uncache(from, size int64) }); ok {
		cached.Uncache(from, size)
	}
}

// ReadView is a view of a file system for code that only reads, but would open files for writing and flush directories. A missing
// directory is empty. A read that the disk fails is repeated, since only an error that repeats is damage.
type ReadView struct{ FS }

// Open implements [FS].
func (v ReadView) Open(name string) (File, error) {
	f, err := OpenRead(v.FS, name)
	if err != nil {
		return nil, err
	}
	return retryingFile{f}, nil
}

// List implements [FS].
func (v ReadView) List(dir string) ([]string, error) {
	names, err := v.FS.List(dir)
	if errors.Is(err, ErrNotExist) {
		return nil, nil
	}
	return names, err
}

// SyncDir implements [FS].
func (ReadView) SyncDir(string) error { return nil }

type retryingFile struct{ File }

func (f retryingFile) ReadAt(b []byte, at int64) (int, error) { return ReadAt(f.File, b, at) }

// ReadAt reads from a file, and repeats a read that the disk fails. Only an error that repeats is damage, so every reader that
// may report damage uses it.
func ReadAt(f io.ReaderAt, b []byte, at int64) (int, error) {
	n, err := f.ReadAt(b, at)
	if _, hasRepeated := f.(retryingFile); hasRepeated || !IsUnreadable(err) {
		return n, err
	}
	return f.ReadAt(b, at)
}
