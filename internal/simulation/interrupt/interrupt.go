// Package interrupt tests a step on files with an I/O error, a kill and a power failure at each of its operations. Unlike
// package crashtest, it also fails the operations that only open, list or measure, and suits steps with hundreds of operations.
package interrupt

import (
	"fmt"
	"math/rand/v2"
	"os"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// Case is a step that can be repeated.
type Case struct {
	Disk *fs.Double
	Step func(fs.FS) error
	// Outcome describes a disk. Allowed returns an error unless an interruption may leave it. Both get a copy.
	Outcome func(*fs.Double) string
	Allowed func(*fs.Double) error
}

type fault string

const (
	ioError   fault = "I/O error"
	kill      fault = "kill"
	powerLoss fault = "power failure"
	// series is a power failure, and a fault at a random place in each of the next attempts.
	series fault = "series of faults"
)

// Each interrupts the step at each operation in each way. Repeating the step must then end like an undisturbed one. Below the
// level of a release, it takes a seeded sample of the operations.
func Each(t *testing.T, c Case) {
	c.Disk.FlushAll()
	undisturbed := c.Disk.Clone()
	counted := &faultyFS{FS: undisturbed}
	require.NoError(t, c.Step(counted))
	want, operations := c.Outcome(undisturbed.Crash(fs.KeepNone)), int(counted.operations.Load())
	sample := 2
	if testlevel.AtLeast(testlevel.Release) {
		sample = operations
	} else if testlevel.AtLeast(testlevel.Merge) {
		sample = min(25, operations)
	}
	random := rand.New(rand.NewPCG(1, uint64(operations)))
	for _, how := range []fault{ioError, kill, powerLoss, series} {
		for _, at := range random.Perm(operations)[:sample] {
			where := fmt.Sprintf("%s at operation %d", how, at+1)
			d, done := c.attempt(t, c.Disk.Clone(), how, at+1, where)
			for i := 0; how == series && i < 3 && !done; i++ {
				next := []fault{ioError, kill, powerLoss}[random.IntN(3)]
				d, done = c.attempt(t, d, next, 1+random.IntN(operations), where)
			}
			if !done {
				require.NoError(t, c.Step(d), where)
			}
			require.Equal(t, want, c.Outcome(d), where)
		}
	}
	t.Logf("interrupted %d of %d operations in 4 ways", sample, operations)
}

// attempt takes the step with one fault. It returns the disk that is left, and whether the step has reported success.
func (c Case) attempt(t *testing.T, d *fs.Double, how fault, at int, where string) (left *fs.Double, done bool) {
	done = c.Step(&faultyFS{FS: d, at: int64(at), lasts: how != ioError}) == nil && how == ioError
	if how == powerLoss || how == series {
		d = d.Crash(fs.KeepRandom(uint64(at)))
	}
	require.NoError(t, c.Allowed(d.Clone()), where)
	return d, done
}

// faultyFS fails one operation, or all from that one on.
type faultyFS struct {
	fs.FS
	operations atomic.Int64
	at         int64
	lasts      bool
}

func (f *faultyFS) do(op, name string, operation func() error) error {
	if n := f.operations.Add(1); n == f.at || n > f.at && f.lasts {
		return &os.PathError{Op: op, Path: name, Err: syscall.EIO}
	}
	return operation()
}

func (f *faultyFS) open(name string, open func(string) (fs.File, error)) (file fs.File, err error) {
	if err := f.do("open", name, func() error { file, err = open(name); return err }); err != nil {
		return nil, err
	}
	return faultyFile{file, f, name}, nil
}

func (f *faultyFS) Create(name string) (fs.File, error) { return f.open(name, f.FS.Create) }

func (f *faultyFS) Open(name string) (fs.File, error) { return f.open(name, f.FS.Open) }

func (f *faultyFS) List(dir string) (names []string, err error) {
	err = f.do("open", dir, func() error { names, err = f.FS.List(dir); return err })
	return names, err
}

func (f *faultyFS) Rename(from, to string) error {
	return f.do("rename", from, func() error { return f.FS.Rename(from, to) })
}

func (f *faultyFS) Remove(name string) error {
	return f.do("remove", name, func() error { return f.FS.Remove(name) })
}

func (f *faultyFS) Mkdir(dir string) error {
	return f.do("mkdir", dir, func() error { return f.FS.Mkdir(dir) })
}

func (f *faultyFS) SyncDir(dir string) error {
	return f.do("sync", dir, func() error { return f.FS.SyncDir(dir) })
}

type faultyFile struct {
	fs.File
	fsys *faultyFS
	name string
}

func (f faultyFile) ReadAt(b []byte, at int64) (n int, err error) {
	err = f.fsys.do("read", f.name, func() error { n, err = f.File.ReadAt(b, at); return err })
	return n, err
}

func (f faultyFile) WriteAt(b []byte, at int64) (n int, err error) {
	err = f.fsys.do("write", f.name, func() error { n, err = f.File.WriteAt(b, at); return err })
	return n, err
}

func (f faultyFile) Size() (size int64, err error) {
	err = f.fsys.do("stat", f.name, func() error { size, err = f.File.Size(); return err })
	return size, err
}

func (f faultyFile) Truncate(size int64) error {
	return f.fsys.do("truncate", f.name, func() error { return f.File.Truncate(size) })
}

func (f faultyFile) Sync() error { return f.fsys.do("sync", f.name, f.File.Sync) }
