package fs

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"syscall"
)

// Every implementation wraps these errors. Test for them with errors.Is.
var (
	// ErrNotExist means that a file or directory is missing.
	ErrNotExist = fs.ErrNotExist
	// ErrExist means that the directory already exists.
	ErrExist = fs.ErrExist
	// ErrPermission means that the process lacks a permission.
	ErrPermission = fs.ErrPermission
)

// FS is a file system. Paths use forward slashes. Only [File.Sync] and SyncDir make changes durable, and both are
// needed: a crash can lose a flushed file if its directory was not flushed. A node calls the methods of an FS, and of
// its files, from several goroutines at once.
type FS interface {
	// Create opens a file for reading and writing, truncating it if it exists.
	Create(name string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Rename renames a file within its directory, replacing any file with the new name. After a crash, that name
	// refers to either the old or the new file.
	Rename(from, to string) error
	// Remove removes a file.
	Remove(name string) error
	// List returns the names in a directory, sorted.
	List(dir string) ([]string, error)
	// Mkdir makes a directory; its parent must exist.
	Mkdir(dir string) error
	// SyncDir makes the names in a directory durable.
	SyncDir(dir string) error
}

// File is an open file. It has no current position: every access specifies a byte offset.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Size returns the length in bytes.
	Size() (int64, error)
	// Truncate changes the length; added bytes read as zeros.
	Truncate(size int64) error
	// Sync makes the file's content and length durable, but not its name. After a failure, the writes since the
	// last successful Sync are in an unknown state, even if a later Sync succeeds. The caller must then stop using
	// the file.
	Sync() error
}

// OpenRead opens an existing file for reading. If the file system has an OpenRead method, this also works for
// read-only files, such as Kafka's snapshots.
func OpenRead(fsys FS, name string) (File, error) {
	if r, ok := fsys.(interface {
		OpenRead(name string) (File, error)
	}); ok {
		return r.OpenRead(name)
	}
	return fsys.Open(name)
}

// maxFile is the size limit for files that are read whole. An index has 10 MiB; the other files have a few lines.
const maxFile = 16 << 20

// ReadFile returns the content of a file, which may be read-only.
func ReadFile(fsys FS, name string) ([]byte, error) {
	f, err := OpenRead(fsys, name)
	if err != nil {
		return nil, err
	}
	return readAndClose(f, name)
}

// ReadUncached is [ReadFile] with [OpenUncached].
func ReadUncached(fsys FS, name string) ([]byte, error) {
	f, err := OpenUncached(fsys, name)
	if err != nil {
		return nil, err
	}
	return readAndClose(f, name)
}

func readAndClose(f File, name string) ([]byte, error) {
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return nil, fmt.Errorf("size of %s: %w", name, err)
	}
	if size > maxFile {
		return nil, fmt.Errorf("%s has %d bytes, but %w is %d", name, size, errTooLarge, maxFile)
	}
	b := make([]byte, size)
	if n, err := ReadAt(f, b, 0); err != nil && !(errors.Is(err, io.EOF) && n == len(b)) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return b, nil
}

// WriteFile replaces a file atomically and durably: a crash at any moment leaves either the old or the new content.
// It writes name.tmp, flushes it, renames it and flushes the directory, as Kafka does
// (Utils.atomicMoveWithFallback, CheckpointFile.write).
func WriteFile(fsys FS, name string, content []byte) error {
	tmp := name + ".tmp"
	if err := writeNew(fsys, tmp, content); err != nil {
		return err
	}
	return renameDurably(fsys, tmp, name)
}

// WriteFileAfter has the effect of calling first and, if that succeeds, [WriteFile]. It saves the time of one flush by
// writing name.tmp while first runs in another goroutine. The rename waits for both, so a crash leaves the same files
// as without the overlap, except for name.tmp. It never returns before first has. A nil first does nothing.
func WriteFileAfter(fsys FS, name string, content []byte, first func() error) error {
	if first == nil {
		return WriteFile(fsys, name, content)
	}
	done := make(chan error, 1)
	go func() { done <- first() }()
	tmp := name + ".tmp"
	tmpErr := writeNew(fsys, tmp, content)
	firstErr := <-done
	if firstErr != nil && tmpErr != nil {
		return fmt.Errorf("%w; %w", firstErr, tmpErr) // either may have caused the other
	}
	if err := cmp.Or(firstErr, tmpErr); err != nil {
		return err
	}
	return renameDurably(fsys, tmp, name)
}

func renameDurably(fsys FS, tmp, name string) error {
	if err := fsys.Rename(tmp, name); err != nil {
		return fmt.Errorf("rename %s: %w", tmp, err)
	}
	if err := fsys.SyncDir(path.Dir(name)); err != nil {
		return fmt.Errorf("flush directory of %s: %w", name, err)
	}
	return nil
}

// About adds an operation and a file name to an error, unless the error already has them, as operating system
// errors do.
func About(op, name string, err error) error {
	var says *fs.PathError
	if errors.As(err, &says) && says.Path == name {
		return err
	}
	return fmt.Errorf("%s %s: %w", op, name, err)
}

func writeNew(fsys FS, name string, content []byte) error {
	f, err := fsys.Create(name)
	if err != nil {
		return About("create", name, err)
	}
	defer f.Close()
	if _, err := f.WriteAt(content, 0); err != nil {
		return About("write", name, err)
	}
	if err := f.Sync(); err != nil {
		return About("flush", name, err)
	}
	return nil
}

// MkdirAll creates a directory and any missing parents, and makes each name durable before creating anything below
// it. It also flushes the name of an existing directory, whose creator may have been killed before flushing it.
func MkdirAll(fsys FS, dir string) error {
	var missing []string
	at := path.Clean(dir)
	for {
		_, err := fsys.List(at)
		if err == nil {
			break
		}
		if !errors.Is(err, ErrNotExist) || path.Dir(at) == at {
			return fmt.Errorf("list %s: %w", at, err)
		}
		missing = append(missing, at)
		at = path.Dir(at)
	}
	// A process that cannot read the parent directory cannot have created anything in it.
	if err := fsys.SyncDir(path.Dir(at)); err != nil && !errors.Is(err, ErrPermission) {
		return fmt.Errorf("flush directory %s: %w", path.Dir(at), err)
	}
	for _, made := range slices.Backward(missing) {
		if err := fsys.Mkdir(made); err != nil && !errors.Is(err, ErrExist) { // another process may have created it
			return fmt.Errorf("make %s: %w", made, err)
		}
		if err := fsys.SyncDir(path.Dir(made)); err != nil {
			return fmt.Errorf("flush directory %s: %w", path.Dir(made), err)
		}
	}
	return nil
}

// RemoveAll removes a file or a directory with its contents, if it exists. It does not flush.
func RemoveAll(fsys FS, name string) error {
	err := fsys.Remove(name)
	if err == nil || errors.Is(err, ErrNotExist) {
		return nil
	}
	// Any other error of the operating system than "not empty" may concern a symbolic link, which must not be followed.
	if errors.As(err, new(syscall.Errno)) && !errors.Is(err, ErrExist) {
		return err
	}
	children, err := fsys.List(name)
	if IsInconclusive(err) {
		return err
	}
	for _, child := range children {
		if err := RemoveAll(fsys, path.Join(name, child)); err != nil {
			return err
		}
	}
	return fsys.Remove(name)
}
