package recovery

import (
	"sync/atomic"

	"github.com/quorate/quorate/impl/fs"
)

// examinedFS is the file system while Heal examines a directory. Many of those steps take a file that they cannot open for a
// missing one. So after a shortage of descriptors it fails every operation, and no such conclusion can change a file.
type examinedFS struct {
	fs.FS
	shortage atomic.Pointer[error]
	ended    atomic.Bool
}

// end lets all later operations pass, and returns the shortage, or nil.
func (e *examinedFS) end() error {
	e.ended.Store(true)
	if err := e.shortage.Load(); err != nil {
		return *err
	}
	return nil
}

func (e *examinedFS) do(operation func() error) error {
	if e.ended.Load() {
		return operation()
	}
	if err := e.shortage.Load(); err != nil {
		return *err
	}
	err := operation()
	if isShortage(err) {
		e.shortage.Store(&err)
	}
	return err
}

func (e *examinedFS) Create(name string) (f fs.File, err error) {
	err = e.do(func() error { f, err = e.FS.Create(name); return err })
	return f, err
}

func (e *examinedFS) Open(name string) (f fs.File, err error) {
	err = e.do(func() error { f, err = e.FS.Open(name); return err })
	return f, err
}

func (e *examinedFS) OpenRead(name string) (f fs.File, err error) {
	err = e.do(func() error { f, err = fs.OpenRead(e.FS, name); return err })
	return f, err
}

func (e *examinedFS) List(dir string) (names []string, err error) {
	err = e.do(func() error { names, err = e.FS.List(dir); return err })
	return names, err
}

func (e *examinedFS) Rename(from, to string) error {
	return e.do(func() error { return e.FS.Rename(from, to) })
}

func (e *examinedFS) Remove(name string) error {
	return e.do(func() error { return e.FS.Remove(name) })
}

func (e *examinedFS) Mkdir(dir string) error {
	return e.do(func() error { return e.FS.Mkdir(dir) })
}

func (e *examinedFS) SyncDir(dir string) error {
	return e.do(func() error { return e.FS.SyncDir(dir) })
}
