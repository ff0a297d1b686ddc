package explore

// This file creates the directory for a run's temporary files, and removes those of runs that have died.

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/checker/internal/runset"
	"github.com/quorate/quorate/checker/internal/store"
)

// workDir is the directory for the temporary files of one run. The process holds a lock on its owner file, so a
// directory with an unlocked owner file belongs to a killed run.
type workDir struct {
	path  string
	owner *os.File
	files []*os.File
	open  func(path string) (*os.File, error)
}

const (
	workDirs  = "quorate-"
	ownerFile = "OWNER"
)

func (o *Options) newWorkDir() (*workDir, error) {
	o.removeStale()
	var path string
	var err error
	for _, place := range o.places() {
		if path, err = os.MkdirTemp(place, workDirs); err == nil {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("create the directory for temporary files: %w", err)
	}
	d := &workDir{path: path, open: o.openFile}
	if d.owner, err = lockOwnerFile(path); err != nil {
		d.remove()
		return nil, fmt.Errorf("create the directory for temporary files: %w", err)
	}
	if d.open == nil {
		d.open = func(path string) (*os.File, error) {
			return os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644)
		}
	}
	return d, nil
}

// places lists the candidate locations for the directory, best first: the options, TMPDIR, then the usual temporary
// directories. An in-memory /tmp is the last resort.
func places(dir, tmpdir, temp string) []string {
	switch {
	case dir != "":
		return []string{dir}
	case tmpdir == "" && inMemory(temp):
		return []string{diskTemp, temp}
	}
	return []string{temp}
}

func (o *Options) places() []string { return places(o.Dir, os.Getenv("TMPDIR"), os.TempDir()) }

// diskTemp is the standard directory for large temporary files (hier(7), file-hierarchy(7)).
const diskTemp = "/var/tmp"

func (d *workDir) file(format string, args ...any) (*store.SpillFile, error) {
	f, err := d.open(filepath.Join(d.path, fmt.Sprintf(format, args...)))
	if err != nil {
		return nil, err
	}
	d.files = append(d.files, f)
	return &store.SpillFile{F: f}, nil
}

// lockOwnerFile creates and locks the owner file before giving it its final name, so that it is never visible
// unlocked.
func lockOwnerFile(dir string) (*os.File, error) {
	name := filepath.Join(dir, ownerFile)
	f, err := os.OpenFile(name+".new", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return nil, err
	}
	if !store.TryLock(f) {
		f.Close()
		return nil, fmt.Errorf("%s: cannot lock the file", f.Name())
	}
	if err := os.Rename(name+".new", name); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// removeStale removes the directories of killed runs. It ignores those that it cannot read or remove, which belong
// to other users.
func (o *Options) removeStale() {
	if !store.Locks {
		return
	}
	var paths []string
	for _, place := range o.places() {
		found, _ := filepath.Glob(filepath.Join(place, workDirs+"*", ownerFile))
		paths = append(paths, found...)
	}
	for _, path := range paths {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			continue
		}
		stale := filepath.Dir(path)
		if store.TryLock(f) && os.RemoveAll(stale) == nil && o.Notes != nil {
			fmt.Fprintf(o.Notes, "removed %s, which a killed run left behind\n", stale)
		}
		f.Close()
	}
}

// remove closes and deletes all files. It releases the lock last.
func (d *workDir) remove() {
	for _, f := range d.files {
		f.Close()
	}
	os.RemoveAll(d.path)
	if d.owner != nil {
		d.owner.Close()
	}
}

// useDisk prepares a search that may have to use the disk.
func (s *search) useDisk() (err error) {
	o := &s.opt
	if s.dir, err = o.newWorkDir(); err != nil {
		return err
	}
	for _, w := range s.workers {
		if w.log.File, err = s.dir.file("parents-%d", w.id); err != nil {
			return err
		}
	}
	if o.Mem == 0 {
		return nil
	}
	s.disk = &disk{}
	d := s.disk
	if d.budget, err = store.NewBudget(o.Mem, len(s.workers), s.chunks.room); err != nil {
		return err
	}
	d.filter = store.AllocWords(d.budget.Filter)
	if d.runs, err = runset.Create(s.dir.path, runset.Options{Filter: d.filter}); err != nil {
		return err
	}
	s.chunks.limit = d.budget.Chunks
	s.chunks.slab = min(slabBytes, max(1, d.budget.Chunks/8/s.chunks.room)*s.chunks.room)
	s.seen.Spill = func(h *store.Handle) { s.rotate(s.workers[h.Worker]) }
	for _, w := range s.workers {
		w.deferred.init(d.budget.Deferred, w.typ)
		w.reading = make([]byte, s.chunks.room)
		if w.in, err = s.dir.file("frontier-%d-a", w.id); err != nil {
			return err
		}
		if w.out, err = s.dir.file("frontier-%d-b", w.id); err != nil {
			return err
		}
	}
	return nil
}

func (s *search) closeDisk() {
	if s.disk != nil {
		if s.disk.runs != nil {
			s.disk.runs.Close()
		}
		s.disk.second.Free()
		store.FreeWords(s.disk.filter)
	}
	if s.dir != nil {
		s.dir.remove()
	}
}

// checkDisk rejects incompatible options.
func (o *Options) checkDisk() error {
	switch {
	case o.Mem > 0 && o.Exact:
		return fmt.Errorf("an exact search keeps all states in memory, and cannot be used with a memory budget")
	case o.Mem > 0 && o.Projected:
		return fmt.Errorf("counting states without budgets cannot be used with a memory budget")
	}
	return nil
}
