package log

import (
	"errors"

	"github.com/quorate/quorate/impl/fs"
)

// ReadFlushed returns an offset up to which the log in dir is known to have been flushed, without reading its
// segments. It changes nothing. If a file is damaged, it returns the error and the offset that the other files
// imply.
func ReadFlushed(fsys fs.FS, dir string) (int64, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return 0, err
	}
	l := &Log{fsys: fsys, dir: dir}
	err = errors.Join(l.readStart(), l.readPoint(), l.readEpochs(), l.readForeign(names))
	if l.foreign {
		return 0, err
	}
	return l.known(), err
}
