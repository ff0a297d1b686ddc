package supervisor

import (
	"path"
	"path/filepath"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/node"
)

// guards has a guard for each directory of a node.
type guards []*guard

// guardDirs replaces the host in cfg by one whose files and locks are guarded. dirs are clean paths.
func guardDirs(cfg *node.Config, dirs []string, stop func(error)) (all guards) {
	if cfg.FS != nil {
		return nil // the node uses neither the files nor the locks of its host
	}
	system := cfg.Host
	for _, dir := range dirs {
		if all.of(dir) == nil {
			all = append(all, &guard{system: system, dir: dir, stop: stop})
		}
	}
	guarded := *system
	guarded.FS = &guardedFS{system.FS, all}
	guarded.Lock = func(dir string) (unlock func(), err error) {
		if g := all.of(dir); g != nil {
			return g.lock()
		}
		return system.Lock(dir)
	}
	cfg.Host = &guarded
	return all
}

// of returns the guard of a directory, or nil.
func (all guards) of(dir string) *guard {
	for _, g := range all {
		if g.dir == path.Clean(dir) {
			return g
		}
	}
	return nil
}

// check checks the directories that contain a name.
func (all guards) check(name string) error {
	for _, g := range all {
		below, err := filepath.Rel(g.dir, name)
		if err != nil || !filepath.IsLocal(below) {
			continue
		}
		if err := g.check(); err != nil {
			return err
		}
	}
	return nil
}

// failure returns the error with which a guard has stopped the node, or nil.
func (all guards) failure() error {
	for _, g := range all {
		if err := g.failure.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// guardedFS checks the path of each file that is opened or changed. An open file needs no check, since it stays in its directory.
type guardedFS struct {
	inner  fs.FS
	guards guards
}

func (f *guardedFS) Create(name string) (fs.File, error) {
	if err := f.guards.check(name); err != nil {
		return nil, err
	}
	return f.open(name, fs.FS.Create)
}

func (f *guardedFS) Open(name string) (fs.File, error)         { return f.open(name, fs.FS.Open) }
func (f *guardedFS) OpenRead(name string) (fs.File, error)     { return f.open(name, fs.OpenRead) }
func (f *guardedFS) OpenUncached(name string) (fs.File, error) { return f.open(name, fs.OpenUncached) }

// open checks after opening, so that it returns no file of a volume that is mounted during the call.
func (f *guardedFS) open(name string, open func(fs.FS, string) (fs.File, error)) (fs.File, error) {
	file, err := open(f.inner, name)
	refusal := f.guards.check(name)
	if refusal == nil {
		return file, err
	}
	if err == nil {
		file.Close()
	}
	return nil, refusal
}

func (f *guardedFS) Rename(from, to string) error {
	if err := f.guards.check(to); err != nil {
		return err
	}
	if g := f.guards.of(path.Dir(to)); g != nil && isProperties(path.Base(to)) {
		g.beforeProperties()
	}
	return f.inner.Rename(from, to)
}

func (f *guardedFS) Remove(name string) error { return f.change(name, fs.FS.Remove) }
func (f *guardedFS) Mkdir(dir string) error   { return f.change(dir, fs.FS.Mkdir) }
func (f *guardedFS) SyncDir(dir string) error { return f.change(dir, fs.FS.SyncDir) }

func (f *guardedFS) change(name string, change func(fs.FS, string) error) error {
	if err := f.guards.check(name); err != nil {
		return err
	}
	return change(f.inner, name)
}

func (f *guardedFS) List(dir string) ([]string, error) { return f.inner.List(dir) }

// Killed passes on the method by which a recorder learns that its simulated process has ended.
func (f *guardedFS) Killed() bool {
	process, ok := f.inner.(interface{ Killed() bool })
	return ok && process.Killed()
}
