// Package disk wraps the file system of a node. It times each operation, so that a slow or hung disk is noticed, and it
// repeats operations that fail for lack of descriptors or space.
package disk

import (
	"errors"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/impl/fs"
)

// IsShortage reports whether an operation has failed for lack of descriptors or space, and may succeed later.
func IsShortage(err error) bool { return lacksDescriptors(err) || LacksSpace(err) }

func lacksDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// LacksSpace reports whether an operation has failed because the disk is full.
func LacksSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// The delay before an operation is repeated doubles between these limits.
const firstRetry, lastRetry = 5 * time.Millisecond, 100 * time.Millisecond

// FS is a watched file system.
type FS struct {
	inner    fs.FS
	patience time.Duration
	stopping func() bool

	mu      sync.Mutex
	pending []*operation // oldest first; guarded by mu
	flushes [3]Timing    // the latest flushes of a segment or a vote, oldest first; guarded by mu
}

// Timing describes an operation.
type Timing struct {
	// What is the operation and its file.
	What  string
	Began time.Time
	// Took is the duration, which is 0 while the operation is pending.
	Took time.Duration
}

type operation struct {
	verb, name string
	began      time.Time
	shortage   error // why it is being repeated, or nil
}

// New wraps a file system. An operation that meets a shortage is repeated for at most patience, or until stopping returns
// true.
func New(inner fs.FS, patience time.Duration, stopping func() bool) *FS {
	return &FS{inner: inner, patience: patience, stopping: stopping}
}

// Shortage returns the error of an operation that is being repeated, or nil.
func (d *FS) Shortage() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, op := range d.pending {
		if op.shortage != nil {
			return op.shortage
		}
	}
	return nil
}

// Oldest returns the pending operation that began first. It ignores snapshots, which take as long as they are large.
func (d *FS) Oldest() (t Timing, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, op := range d.pending {
		if op.shortage == nil && !strings.Contains(path.Base(op.name), ".checkpoint") {
			return Timing{What: op.verb + " " + op.name, Began: op.began}, true
		}
	}
	return t, false
}

// Flushes returns the latest flushes of the log and the vote, oldest first.
func (d *FS) Flushes() []Timing {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.flushes[:])
}

// do runs an operation, and repeats it while mayRepeat accepts its error.
func (d *FS) do(verb, name string, mayRepeat func(error) bool, attempt func() error) error {
	op := &operation{verb: verb, name: name, began: time.Now()}
	d.mu.Lock()
	d.pending = append(d.pending, op)
	d.mu.Unlock()
	err := attempt()
	var failed time.Time // the first attempt may have hung for long, without any shortage
	for delay := firstRetry; err != nil && mayRepeat(err); delay = min(2*delay, lastRetry) {
		if failed.IsZero() {
			failed = time.Now()
		}
		if time.Since(failed) >= d.patience || d.stopping() {
			break
		}
		d.mu.Lock()
		op.shortage = err
		d.mu.Unlock()
		time.Sleep(delay)
		err = attempt()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending = slices.DeleteFunc(d.pending, func(other *operation) bool { return other == op })
	isVote := strings.HasSuffix(name, "quorum-state.tmp") // without a leader, the log is not flushed
	if verb == flush && (isVote || strings.HasSuffix(name, ".log")) {
		copy(d.flushes[:], d.flushes[1:])
		d.flushes[len(d.flushes)-1] = Timing{What: name, Began: op.began, Took: time.Since(op.began)}
	}
	return err
}

const flush = "flush"

// repeatable returns the errors for which an operation on a file is repeated. The node's own snapshot does not wait for
// space: it gives back what it has used, which the log may need, and starts again later.
func repeatable(name string) func(error) bool {
	if strings.HasSuffix(name, "-local.checkpoint.part") {
		return lacksDescriptors
	}
	return IsShortage
}

func never(error) bool { return false }

func (d *FS) open(name string, open func(string) (fs.File, error)) (fs.File, error) {
	var f fs.File
	if err := d.do("open", name, repeatable(name), func() (err error) { f, err = open(name); return err }); err != nil {
		return nil, err
	}
	return &file{File: f, disk: d, name: name}, nil
}

// Create implements [fs.FS].
func (d *FS) Create(name string) (fs.File, error) { return d.open(name, d.inner.Create) }

// Open implements [fs.FS].
func (d *FS) Open(name string) (fs.File, error) { return d.open(name, d.inner.Open) }

// OpenRead implements the optional method of [fs.OpenRead].
func (d *FS) OpenRead(name string) (fs.File, error) {
	return d.open(name, func(name string) (fs.File, error) { return fs.OpenRead(d.inner, name) })
}

// OpenUncached implements the optional method of [fs.OpenUncached].
func (d *FS) OpenUncached(name string) (fs.File, error) {
	return d.open(name, func(name string) (fs.File, error) { return fs.OpenUncached(d.inner, name) })
}

// Rename implements [fs.FS].
func (d *FS) Rename(from, to string) error {
	return d.do("rename", from, repeatable(from), func() error { return d.inner.Rename(from, to) })
}

// Remove implements [fs.FS].
func (d *FS) Remove(name string) error {
	return d.do("remove", name, never, func() error { return d.inner.Remove(name) })
}

// List implements [fs.FS].
func (d *FS) List(dir string) (names []string, err error) {
	err = d.do("list", dir, lacksDescriptors, func() (err error) { names, err = d.inner.List(dir); return err })
	return names, err
}

// Mkdir implements [fs.FS].
func (d *FS) Mkdir(dir string) error {
	return d.do("create", dir, IsShortage, func() error { return d.inner.Mkdir(dir) })
}

// SyncDir implements [fs.FS]. It is repeated only if the directory could not be opened, so that no flush has failed.
func (d *FS) SyncDir(dir string) error {
	return d.do(flush, dir, lacksDescriptors, func() error { return d.inner.SyncDir(dir) })
}

type file struct {
	fs.File
	disk *FS
	name string
}

func (f *file) ReadAt(b []byte, at int64) (n int, err error) {
	err = f.disk.do("read", f.name, never, func() (err error) { n, err = f.File.ReadAt(b, at); return err })
	return n, err
}

func (f *file) Truncate(size int64) error {
	return f.disk.do("truncate", f.name, never, func() error { return f.File.Truncate(size) })
}

func (f *file) WriteAt(b []byte, at int64) (n int, err error) {
	err = f.disk.do("write", f.name, repeatable(f.name), func() (err error) { n, err = f.File.WriteAt(b, at); return err })
	return n, err
}

// Sync is never repeated: the kernel may have dropped the data that it could not write.
func (f *file) Sync() error { return f.disk.do(flush, f.name, never, f.File.Sync) }

func (f *file) Uncache(from, size int64) { fs.Uncache(f.File, from, size) }
