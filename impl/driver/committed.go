package driver

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/internal/iolock"
	"github.com/quorate/quorate/impl/internal/smallfile"
)

// CommittedFile holds, in decimal, an offset below which the log is committed and flushed. Kafka
// has no such file and ignores it. An old value stays true, because commits are final.
const CommittedFile = "committed"

// committedNote mirrors CommittedFile.
type committedNote struct {
	mu    iolock.Mutex // held while the file is read or written
	below core.Offset
}

// NoteCommitted durably records that everything below an offset is committed. That part of the log must be flushed.
// NoteCommitted may run concurrently with other methods.
func (d *Driver) NoteCommitted(below core.Offset) error {
	d.noted.mu.Lock()
	defer d.noted.mu.Unlock()
	d.noted.below = below
	if err := smallfile.Overwrite(d.snap.fsys, path.Join(d.dir, CommittedFile), smallfile.Number(int64(below))); err != nil {
		return err
	}
	return d.copyCommitted(int64(below))
}

// restoreCommitted writes CommittedFile again if it is missing or has changed.
func (d *Driver) restoreCommitted() (restored []string, err error) {
	d.noted.mu.Lock()
	defer d.noted.mu.Unlock()
	below, err := ReadCommitted(d.snap.fsys, d.dir)
	switch {
	case err == nil && below == d.noted.below:
		return nil, nil
	case err != nil && !errors.Is(err, smallfile.ErrDamaged): // the call has failed, and the file may be intact
		return nil, err
	}
	return []string{path.Join(d.dir, CommittedFile)}, WriteCommitted(d.snap.fsys, d.dir, int64(d.noted.below))
}

// WriteCommitted durably records the committed offset of a log that is not open.
func WriteCommitted(fsys fs.FS, dir string, below int64) error {
	return smallfile.Replace(fsys, path.Join(dir, CommittedFile), smallfile.Number(below))
}

// ReadCommitted returns the offset below which the log in dir is known to be committed, or 0.
func ReadCommitted(fsys fs.FS, dir string) (core.Offset, error) {
	below, _, err := smallfile.ReadNumber(fsys, path.Join(dir, CommittedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 0, nil
	case errors.Is(err, smallfile.ErrDamaged):
		return 0, fmt.Errorf("%w: delete the file if the rest of the directory is intact", err)
	}
	return core.Offset(below), err
}
