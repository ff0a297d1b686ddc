package log

import (
	"errors"

	"github.com/quorate/quorate/impl/fs"
)

// Marks is the content of a closed log's small files.
type Marks struct {
	// Start is the log start, and Point the recovery point. Each is -1 if its file is damaged, and Point also if it is missing.
	Start, Point int64
	// Epochs is the content of leader-epoch-checkpoint, which has no checksum. It is nil if the file is missing or invalid.
	Epochs []EpochStart
	// Foreign is set if Kafka has used the log last. Start and Point may then be stale.
	Foreign bool

	flushed int64
}

// ReadMarks reads the small files of the log in dir, and changes nothing. If a file is damaged, it returns the error and
// the content of the others.
func ReadMarks(fsys fs.FS, dir string) (Marks, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return Marks{}, err
	}
	l := &Log{fsys: fsys, dir: dir}
	startErr, pointErr := l.readStart(), l.readPoint()
	if startErr != nil {
		l.start = logStart{}
	}
	err = errors.Join(startErr, pointErr, l.readEpochs(), l.readForeign(names))
	m := Marks{Start: l.start.offset, Point: l.point.offset, Epochs: l.saved, Foreign: l.foreign}
	if startErr != nil {
		m.Start = -1
	}
	if pointErr != nil {
		m.Point = -1
	}
	if !l.foreign {
		m.flushed = l.known()
	}
	return m, err
}

// ReadFlushed returns an offset up to which the log in dir is known to have been flushed, without reading its
// segments. It changes nothing. If a file is damaged, it returns the error and the offset that the other files
// imply.
func ReadFlushed(fsys fs.FS, dir string) (int64, error) {
	m, err := ReadMarks(fsys, dir)
	return m.flushed, err
}
