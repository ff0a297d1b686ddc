package driver

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
)

// committedFile holds, in decimal, an offset below which the log is committed and flushed. Kafka
// has no such file and ignores it. An old value stays true, because commits are final.
const committedFile = "committed"

// NoteCommitted durably records that everything below an offset is committed. That part of the log must be flushed.
// NoteCommitted may run concurrently with other methods, but not with itself.
func (d *Driver) NoteCommitted(below core.Offset) error {
	name, text := path.Join(d.dir, committedFile), []byte(strconv.FormatInt(int64(below), 10)+"\n")
	if len(text) != d.noted {
		err := fs.WriteFile(d.snap.fsys, name, text)
		if err == nil {
			d.noted = len(text)
		}
		return err
	}
	// A write within one sector is atomic. Unlike a rename it needs no commit of the file system's
	// journal, for which flushes of the log would wait.
	f, err := d.snap.fsys.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		d.noted = 0
		return d.NoteCommitted(below)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.WriteAt(text, 0); err != nil {
		return fs.About("write", name, err)
	}
	if err := f.Sync(); err != nil {
		return fs.About("flush", name, err)
	}
	return nil
}

// WriteCommitted durably records the committed offset of a log that is not open.
func WriteCommitted(fsys fs.FS, dir string, below int64) error {
	return fs.WriteFile(fsys, path.Join(dir, committedFile), fmt.Appendln(nil, below))
}

// ReadCommitted returns the offset below which the log in dir is known to be committed, or 0.
func ReadCommitted(fsys fs.FS, dir string) (core.Offset, error) {
	name := path.Join(dir, committedFile)
	b, err := fs.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	below, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	if err != nil || below < 0 {
		return 0, fmt.Errorf("%s: %q is not an offset: delete the file if the rest of the directory is intact", name, b)
	}
	return core.Offset(below), nil
}
