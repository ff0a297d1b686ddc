package simhost

import (
	"errors"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
)

// access is a kind of use of a disk.
type access int

const (
	reads access = iota
	changes
	grows
	flushes
)

// failingShare is the inverse of the share of operations that a FailingDisk fails.
const failingShare = 8

// useDisk calls op with the disk that holds a name, subject to the computer's faults.
func (p *Process) useDisk(name string, how access, op func(*fs.Double) error) error {
	w, c := p.w, p.computer
	w.mu.Lock()
	defer w.mu.Unlock()
	if strings.HasPrefix(name, SharedDir) && !p.dead {
		return op(w.Shared)
	}
	if how == flushes && !p.dead {
		usual := w.hardware.Flush
		if c.has(SlowDisk) {
			usual *= slowFactor
		}
		p.sleep(w.about(usual))
	}
	if how != reads {
		p.awaitResume()
		p.countEffect()
	}
	switch {
	case p.dead:
		return errKilled
	case how == grows && c.has(FullDisk):
		p.diskErrs++
		return &os.PathError{Op: "write", Path: name, Err: syscall.ENOSPC}
	case how != reads && c.has(FailingDisk) && w.random.IntN(failingShare) == 0:
		p.diskErrs++
		c.disk.Fail(failOrTear)
		defer c.disk.Fail(nil)
	}
	return op(c.disk)
}

func failOrTear(op fs.Op) fs.Fault {
	if op.Len > fs.SectorSize {
		return fs.TornWrite
	}
	return fs.Error
}

// HadDiskError reports whether a fault has failed one of the process's operations.
func (p *Process) HadDiskError() bool {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	return p.diskErrs > 0
}

// files is the file system of a process.
type files struct{ p *Process }

func (f files) open(name string, how access, open func(*fs.Double, string) (fs.File, error)) (fs.File, error) {
	opened := &file{p: f.p, name: name}
	err := f.p.useDisk(name, how, func(d *fs.Double) (err error) {
		opened.inner, err = open(d, name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return opened, nil
}

func (f files) Create(name string) (fs.File, error) { return f.open(name, grows, (*fs.Double).Create) }

func (f files) Open(name string) (fs.File, error) { return f.open(name, reads, (*fs.Double).Open) }

func (f files) Rename(from, to string) error {
	return f.p.useDisk(from, changes, func(d *fs.Double) error { return d.Rename(from, to) })
}

func (f files) Remove(name string) error {
	return f.p.useDisk(name, changes, func(d *fs.Double) error {
		if children, _ := d.List(name); len(children) > 0 {
			return &os.PathError{Op: "remove", Path: name, Err: syscall.ENOTEMPTY}
		}
		return d.Remove(name)
	})
}

func (f files) List(dir string) (names []string, err error) {
	err = f.p.useDisk(dir, reads, func(d *fs.Double) error {
		names, err = d.List(dir)
		return err
	})
	return names, err
}

func (f files) Mkdir(dir string) error {
	return f.p.useDisk(dir, grows, func(d *fs.Double) error { return d.Mkdir(dir) })
}

func (f files) SyncDir(dir string) error {
	return f.p.useDisk(dir, flushes, func(d *fs.Double) error { return d.SyncDir(dir) })
}

type file struct {
	p      *Process
	name   string
	inner  fs.File
	closed atomic.Bool
}

// use calls op, unless the file was closed before. As with os.File, Close does not fail a call in progress.
func (f *file) use(how access, op func() error) error {
	if f.closed.Load() {
		return &os.PathError{Op: "use", Path: f.name, Err: os.ErrClosed}
	}
	return f.p.useDisk(f.name, how, func(*fs.Double) error { return op() })
}

func (f *file) ReadAt(b []byte, at int64) (n int, err error) {
	err = f.use(reads, func() error {
		n, err = f.inner.ReadAt(b, at)
		return err
	})
	return n, err
}

func (f *file) WriteAt(b []byte, at int64) (n int, err error) {
	how := changes
	if size, _ := f.inner.Size(); at+int64(len(b)) > size {
		how = grows
	}
	err = f.use(how, func() error {
		n, err = f.inner.WriteAt(b, at)
		return err
	})
	return n, err
}

func (f *file) Size() (int64, error) { return f.inner.Size() }

func (f *file) Truncate(size int64) error {
	return f.use(changes, func() error { return f.inner.Truncate(size) })
}

func (f *file) Sync() error { return f.use(flushes, f.inner.Sync) }

func (f *file) Close() error {
	f.closed.Store(true)
	return nil
}

// Copy durably copies a file or a tree from one file system to another.
func Copy(to fs.FS, target string, from fs.FS, source string) error {
	children, notDir := from.List(source)
	if notDir != nil {
		content, err := fs.ReadFile(from, source)
		if err != nil {
			return err
		}
		return fs.WriteFile(to, target, content)
	}
	err := fs.MkdirAll(to, target)
	for _, child := range children {
		err = errors.Join(err, Copy(to, path.Join(target, child), from, path.Join(source, child)))
	}
	return err
}
