package recording

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// This file notices that another program, such as logrotate, has renamed, deleted or emptied the current file.

var errEmptied = errors.New("another program has emptied the file")

// checkCurrent precedes each round of writes. A file that has lost its name still takes the rest of its segment, so that
// renaming it loses nothing.
func (f *files) checkCurrent() error {
	if f.file == nil || f.size == 0 || f.moved {
		return nil
	}
	// A write just after a truncation restores the size, but not the first byte.
	var first [1]byte
	_, err := f.file.ReadAt(first[:], 0)
	if err == io.EOF || err == nil && first[0] == 0 {
		f.close()
		return errEmptied
	}
	size, err := f.sizeOf(f.path)
	f.moved = errors.Is(err, fs.ErrNotExist) || err == nil && size < f.size
	return f.lock() // outside Linux, closing any descriptor of a file releases its lock
}

// replaceMoved continues in a new file with the configured name.
func (f *files) replaceMoved(node int32) error {
	dir, previous := filepath.Dir(f.path), f.number
	names, _ := f.fsys.List(dir) // open reports the error
	stem := strings.TrimSuffix(filepath.Base(f.path), filepath.Ext(f.path))
	isKept := slices.ContainsFunc(names, func(name string) bool {
		if !strings.Contains(name, stem) {
			return false // opening another program's file may block, as a named pipe does
		}
		size, err := f.sizeOf(filepath.Join(dir, name))
		return err == nil && size == f.size
	})
	f.close()
	if err := f.open(node); err != nil {
		f.close()
		return err
	}
	if f.size == 0 {
		f.number, f.previous = fileNumber(previous), previous
	}
	f.vanished = !isKept
	return nil
}

// reportVanished counts a gap if entries went to a file that was gone. A reader sees from the next segment whether they are missing.
func (r *Recorder) reportVanished(f *files) {
	if !f.vanished {
		return
	}
	f.vanished = false
	r.cfg.Log.Error("the recording has a gap: another program has removed its file; continuing in a new one", "file", f.path)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.status.Gaps++
}
