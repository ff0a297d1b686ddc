package log

import (
	"errors"
	"path"
	"strings"

	"github.com/quorate/quorate/impl/fs"
)

// A repair cannot open a damaged log, but must know how far it had been flushed: the node may have acknowledged that much. This
// file reads that from the small files alone, and rewrites them once the segments are repaired.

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
	errs := []error{startErr, pointErr, l.readEpochs(), l.readForeign(names)}
	for _, err := range errs {
		if err != nil && !errors.As(err, new(*CorruptError)) && !fs.IsUnreadable(err) {
			return Marks{}, err // damage to another file must not hide it
		}
	}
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
	return m, errors.Join(errs...)
}

// Flushed returns an offset up to which the log is known to have been flushed.
func (m Marks) Flushed() int64 { return m.flushed }

// ResetMarks makes the small files of a closed log agree with its repaired segments, which must be durable and hold the offsets
// from start to end. epoch is that of the record before start. It deletes the files that [Open] derives from the batches.
func ResetMarks(fsys fs.FS, dir string, start int64, epoch int32, end int64) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		isIndex := strings.HasSuffix(name, indexSuffix) || strings.HasSuffix(name, timeIndexSuffix)
		isDerived := isIndex || name == epochFile || name == metadataFile
		if isDerived || name == startFile && start == 0 { // a log that starts at 0 has no such file
			if err := fsys.Remove(path.Join(dir, name)); err != nil {
				return err
			}
		}
	}
	l := &Log{fsys: fsys, dir: dir}
	err = l.readStart()
	if err != nil && !errors.As(err, new(*CorruptError)) && !fs.IsUnreadable(err) {
		return err
	}
	keepsStart := err == nil && l.start.offset == start && !l.start.reset // and with that, its digest
	if !keepsStart {
		if err := l.writeStart(logStart{offset: start, epoch: epoch, digest: StartDigest(start, epoch)}); err != nil {
			return err
		}
	}
	return fs.WriteFile(fsys, path.Join(dir, pointFile), renderPoint(end))
}
