package recovery

import (
	"cmp"
	"io"
	"path"
	"slices"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/copies"
	"github.com/quorate/quorate/impl/internal/lastrun"
	"github.com/quorate/quorate/impl/internal/smallfile"
	"github.com/quorate/quorate/impl/node"
)

// directory makes all changes to a node's files. Each change is durable before the next begins, and after a failure none is
// made. So a sequence of changes is checked once, by err.
type directory struct {
	fsys    fs.FS
	path    string
	failure *error // shared with the directories below
}

func newDirectory(fsys fs.FS, dir string) directory {
	return directory{fsys, path.Clean(dir), new(error)}
}

func directoryOf(cfg node.Config) directory { return newDirectory(cfg.System().FS, cfg.Dir) }

func (d directory) join(name string) string { return path.Join(d.path, name) }

func (d directory) sub(name string) directory { return directory{d.fsys, d.join(name), d.failure} }

func (d directory) err() error { return *d.failure }

// do takes a step, unless an earlier one has failed.
func (d directory) do(step func() error) {
	if d.err() == nil {
		d.check(step())
	}
}

// check records the first error.
func (d directory) check(err error) { *d.failure = cmp.Or(*d.failure, err) }

func (d directory) flush() { d.do(func() error { return d.fsys.SyncDir(d.path) }) }

// change takes a step that changes the names in the directory.
func (d directory) change(step func() error) {
	d.do(step)
	d.flush()
}

// list returns the names of the files, without those that belong to a volume or a kept node. The directory may be missing.
func (d directory) list() []string {
	names, err := fs.ReadView{FS: d.fsys}.List(d.path)
	d.check(err)
	return slices.DeleteFunc(names, func(name string) bool { return name == "lost+found" || name == lastrun.KeptFiles || name[0] == '.' })
}

func (d directory) has(name string) bool {
	names, err := fs.ReadView{FS: d.fsys}.List(d.path)
	d.check(err)
	return slices.Contains(names, name)
}

// mkdir returns a directory below d, which it creates if need be.
func (d directory) mkdir(name string) directory {
	d.do(func() error { return fs.MkdirAll(d.fsys, d.join(name)) })
	return d.sub(name)
}

// remove removes files or directories, if they exist.
func (d directory) remove(names ...string) {
	for _, name := range names {
		d.change(func() error { return fs.RemoveAll(d.fsys, d.join(name)) })
	}
}

func (d directory) rename(from, to string) {
	d.change(func() error { return d.fsys.Rename(d.join(from), d.join(to)) })
}

// put replaces a small file atomically.
func (d directory) put(name string, content []byte) {
	d.do(func() error { return smallfile.Replace(d.fsys, d.join(name), content) })
}

// edit opens or creates a file with the given function, and changes it.
func (d directory) edit(open func(string) (fs.File, error), name string, change func(fs.File) error) {
	d.change(func() error {
		f, err := open(d.join(name))
		if err != nil {
			return err
		}
		defer f.Close()
		if err := change(f); err != nil {
			return fs.About("write", d.join(name), err)
		}
		return f.Sync()
	})
}

// fill creates a file with a part of another.
func (d directory) fill(name string, source io.ReaderAt, from, to int64) {
	d.edit(d.fsys.Create, name, func(f fs.File) error {
		if file, ok := source.(fs.File); ok {
			fs.CopyMode(f, file)
			source = copies.TolerantFile{File: file}
		}
		_, err := io.Copy(io.NewOffsetWriter(f, 0), io.NewSectionReader(source, from, to-from))
		return err
	})
}

// copy copies as much of some files or directories as the disk still has.
func (d directory) copy(to directory, names ...string) {
	for _, name := range names {
		if children, err := d.fsys.List(d.join(name)); err == nil {
			d.sub(name).copy(to.mkdir(name), children...)
		} else if fs.IsInconclusive(err) {
			d.check(err)
		} else if f, err := fs.OpenRead(d.fsys, d.join(name)); err != nil {
			d.check(lastrun.UnlessLost(err))
		} else {
			size, err := f.Size()
			d.check(err)
			to.fill(name, f, 0, size)
			f.Close()
		}
	}
}
