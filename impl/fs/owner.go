package fs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
)

var inherits atomic.Bool

// InheritOwners makes a process that runs as root give the files and directories that [OS] and [Create] create to the
// owner of their directory. A program that runs as that user can then take the directory back.
//
// That user can plant links in the directory. So an owner is only changed through a descriptor of the intended file,
// and no file is created or truncated through a symbolic link there.
func InheritOwners() { inherits.Store(os.Geteuid() == 0) }

// foreignDir is an open directory that belongs to a user other than root.
type foreignDir struct {
	*os.Root
	uid, gid int
}

// openForeign opens a directory if new files must get its owner. Otherwise it returns nil.
func openForeign(dir string) *foreignDir {
	if !inherits.Load() {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil // the caller's own operation reports it
	}
	if info, err := root.Stat("."); err == nil {
		if uid, gid, _ := ownerOf(info); uid != 0 {
			return &foreignDir{root, uid, gid}
		}
	}
	root.Close()
	return nil
}

var errLink = errors.New("is a link in another user's directory, and root does not write through it")

// open opens an entry, unless it is a symbolic link or a special file.
func (d *foreignDir) open(name string, flag int) (*os.File, os.FileInfo, error) {
	entry, err := d.Lstat(name)
	if err != nil {
		return nil, nil, err
	} else if !entry.IsDir() && !entry.Mode().IsRegular() {
		return nil, nil, errLink
	}
	f, err := d.OpenFile(name, flag, 0)
	if err != nil {
		return nil, nil, err
	}
	opened, err := f.Stat()
	if err == nil && !os.SameFile(entry, opened) {
		err = errLink
	}
	if err != nil {
		f.Close()
		return nil, nil, err
	}
	return f, opened, nil
}

// adopt gives an entry that belongs to root to the directory's owner. It skips a file with several names, which may
// be a hard link to a file elsewhere.
func (d *foreignDir) adopt(name string) error {
	f, info, err := d.open(name, os.O_RDONLY)
	if errors.Is(err, errLink) || errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	if uid, _, links := ownerOf(info); uid != 0 || !info.IsDir() && links > 1 {
		return nil
	}
	return f.Chown(d.uid, d.gid)
}

// Create opens a file for reading and writing, and creates it if it is missing. With truncate, it empties the file.
func Create(name string, truncate bool) (*os.File, error) {
	flag := os.O_RDWR | os.O_CREATE
	d := openForeign(filepath.Dir(name))
	if d == nil {
		if truncate {
			flag |= os.O_TRUNC
		}
		return os.OpenFile(name, flag, 0o640)
	}
	defer d.Close()
	base := filepath.Base(name)
	f, err := d.OpenFile(base, flag|os.O_EXCL, 0o640)
	if err == nil {
		f.Chown(d.uid, d.gid) // the file is usable without this, and AdoptFiles reports the failure
		return f, nil
	}
	if errors.Is(err, os.ErrExist) {
		if f, _, err = d.open(base, os.O_RDWR); err == nil && truncate {
			if err = f.Truncate(0); err != nil {
				f.Close()
			}
		}
	}
	if err != nil {
		if inner := new(os.PathError); errors.As(err, &inner) {
			err = inner.Err
		}
		return nil, &os.PathError{Op: "open", Path: name, Err: err}
	}
	return f, nil
}

func mkdir(dir string) error {
	if err := os.Mkdir(dir, 0o750); err != nil {
		return err
	}
	if d := openForeign(filepath.Dir(filepath.Clean(dir))); d != nil {
		defer d.Close()
		d.adopt(filepath.Base(dir)) // as in Create
	}
	return nil
}

// AdoptFiles gives the named entries of dir that belong to root to the owner of dir, with the entries of those that
// are directories. It does nothing without [InheritOwners].
func AdoptFiles(dir string, names ...string) error {
	d := openForeign(dir)
	if d == nil {
		return nil
	}
	defer d.Close()
	for _, name := range names {
		if err := d.adopt(name); err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
		f, info, err := d.open(name, os.O_RDONLY)
		if err != nil {
			continue
		}
		children, _ := f.Readdirnames(0) // a file has none
		f.Close()
		if !info.IsDir() {
			continue
		}
		for _, child := range children {
			if err := d.adopt(filepath.Join(name, child)); err != nil {
				return fmt.Errorf("%s: %w", dir, err)
			}
		}
	}
	return nil
}
