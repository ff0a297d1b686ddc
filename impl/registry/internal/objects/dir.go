package objects

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Dir is an image store in a directory, which processes and machines may share. Objects appear atomically: each is
// written under a temporary name, flushed and linked to its key, and then the directory is flushed.
type Dir struct {
	root string
	link func(from, to string) error
}

// partial is the subdirectory for objects that are being written.
const partial = ".partial"

// NewDir returns a store, and creates its directory if needed.
func NewDir(root string) (*Dir, error) {
	if err := os.MkdirAll(filepath.Join(root, partial), 0o750); err != nil {
		return nil, err
	}
	return &Dir{root: root, link: os.Link}, nil
}

// path returns the file for a key, which must not lead outside the root.
func (d *Dir) path(key string) (string, error) {
	bad := func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-._/", r))
	}
	if !fs.ValidPath(key) || key == "." || strings.HasPrefix(key, ".") || strings.ContainsFunc(key, bad) {
		return "", fmt.Errorf("invalid object key %q", key)
	}
	return filepath.Join(d.root, filepath.FromSlash(key)), nil
}

// Put implements [Store].
func (d *Dir) Put(ctx context.Context, key string, r io.Reader) error {
	name, err := d.path(key)
	if err != nil {
		return err
	}
	tmp := filepath.Join(d.root, partial, rand.Text())
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	defer os.Remove(tmp)
	err = copyFlushed(f, Until(ctx, r))
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", key, err)
	}
	if err := d.mkdir(filepath.Dir(name)); err != nil {
		return err
	}
	// Unlike a rename, a link fails if the name exists, even if another process just took it.
	err = d.link(tmp, name)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		err = renameNew(tmp, name, filepath.Join(d.root, partial, "of-"+strings.ReplaceAll(key, "/", "_")))
	}
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s: %w", key, ErrExist)
	} else if err != nil {
		return err
	}
	return syncDir(filepath.Dir(name))
}

// renameNew replaces link on file systems without links, such as some network shares. It locks the name by creating
// a directory, which only one process can do.
func renameNew(from, to, guard string) error {
	for tries := 0; ; tries++ {
		err := os.Mkdir(guard, 0o750)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrExist) || tries == 500 {
			return fmt.Errorf("lock %s against other writers: %v", to, err) // not ErrExist, since the object may not exist
		}
		time.Sleep(10 * time.Millisecond)
	}
	defer os.Remove(guard)
	if _, err := os.Lstat(to); err == nil {
		return fs.ErrExist
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Rename(from, to)
}

// writeBackBytes is the number of bytes after which the file is written back. Dirty pages would otherwise delay
// flushes of other files on the disk, such as a journal.
const writeBackBytes = 1 << 20

func copyFlushed(f *os.File, r io.Reader) error {
	for at := int64(0); ; {
		n, err := io.CopyN(f, r, writeBackBytes)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if n < writeBackBytes {
			return f.Sync()
		}
		if err := writeBack(f, at, n); err != nil {
			return err
		}
		at += n
	}
}

// mkdir durably creates the directories of a key.
func (d *Dir) mkdir(dir string) error {
	if _, err := os.Stat(dir); err == nil || dir == d.root {
		return err
	}
	parent := filepath.Dir(dir)
	if err := d.mkdir(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncDir(parent)
}

func syncDir(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}

// Get implements [Store].
func (d *Dir) Get(_ context.Context, key string) (io.ReadCloser, error) {
	name, err := d.path(key)
	if err != nil {
		return nil, err
	}
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", key, ErrNotExist)
	}
	return f, err
}

// List implements [Store].
func (d *Dir) List(ctx context.Context, prefix string) (all []Object, err error) {
	err = filepath.WalkDir(d.root, func(name string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // deleted meanwhile
		}
		if err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		key, err := filepath.Rel(d.root, name)
		if err != nil {
			return err
		}
		key = filepath.ToSlash(key)
		if e.IsDir() {
			if key == partial {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasPrefix(key, prefix) {
			return nil
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		all = append(all, Object{Key: key, Size: info.Size(), Time: info.ModTime()})
		return nil
	})
	slices.SortFunc(all, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return all, err
}

// Sweep removes unfinished objects that are older than age.
func (d *Dir) Sweep(_ context.Context, age time.Duration) error {
	entries, err := os.ReadDir(filepath.Join(d.root, partial))
	for _, e := range entries {
		if info, e2 := e.Info(); e2 == nil && time.Since(info.ModTime()) >= age {
			err = errors.Join(err, os.Remove(filepath.Join(d.root, partial, e.Name())))
		}
	}
	return err
}

// Delete implements [Store].
func (d *Dir) Delete(_ context.Context, key string) error {
	name, err := d.path(key)
	if err != nil {
		return err
	}
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return syncDir(filepath.Dir(name))
}
