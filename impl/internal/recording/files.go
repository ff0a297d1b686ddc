package recording

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/lock"
	"github.com/quorate/quorate/traces/event"
)

// filesPerLimit is about the number of files in a recording that has reached its limit.
const filesPerLimit = 16

var (
	errForeign  = errors.New("the file is not a recording: choose another name, or move the file away")
	errTooSmall = errors.New("one segment exceeds the limit on the recording's size")
)

// files are the files of one recording. The current file keeps the configured name. It gets a number in its name when
// it is full, and the oldest files are deleted.
type files struct {
	fsys  fs.FS
	path  string
	limit int64

	file             fs.File // nil if it is not open
	unlock           func()  // nil if it is not locked
	size             int64
	number, previous int64 // of the current file and the one before it
	segment          int64 // the offset of the current segment's line
	rotated          []rotatedFile
	// moved is set while the open file no longer has the name. vanished is set if it then had none in the directory.
	moved, vanished bool
}

type rotatedFile struct{ number, size int64 }

// isMistake reports whether an error shows that the path is wrong, so that waiting would not help.
func isMistake(err error) bool {
	mistakes := []error{fs.ErrNotExist, fs.ErrPermission, syscall.EISDIR, syscall.ENOTDIR, errForeign}
	return slices.ContainsFunc(mistakes, func(mistake error) bool { return errors.Is(err, mistake) })
}

// probe checks that a recording can be written at path. It changes no existing file, which may be in use.
func probe(fsys fs.FS, path string, mustBeNew bool) error {
	if mustBeNew {
		if exists, err := fs.Has(fsys, path); exists {
			return fmt.Errorf("%s: %w", path, fs.ErrExist)
		} else if fs.IsInconclusive(err) {
			return err
		}
	}
	f := files{fsys: fsys, path: path}
	defer f.close()
	_, _, err := f.identify()
	return err
}

// Remaining returns a file of the recording at path, or "" if it has none.
func Remaining(fsys fs.FS, path string) (string, error) {
	exists, err := fs.Has(fsys, path)
	if exists {
		return path, nil
	}
	f := files{fsys: fsys, path: path}
	if err == nil {
		err = f.findRotated()
	}
	switch {
	case fs.IsInconclusive(err): // a recording in a forbidden directory cannot be continued
		return "", err
	case len(f.rotated) == 0:
		return "", nil
	}
	return event.RotatedName(path, f.rotated[0].number), nil
}

// identify opens or creates the current file.
func (f *files) identify() (event.Content, *event.Segment, error) {
	file, err := f.fsys.Open(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		file, err = f.fsys.Create(f.path)
	}
	if err != nil {
		return 0, nil, err
	}
	f.file = file
	if f.size, err = file.Size(); err != nil {
		return 0, nil, err
	}
	head := make([]byte, min(f.size, event.HeadBytes))
	if _, err := file.ReadAt(head, 0); err != nil && err != io.EOF {
		return 0, nil, err
	}
	content, first := event.Identify(head)
	if content == event.OtherContent {
		return 0, nil, fmt.Errorf("%s: %w", f.path, errForeign)
	}
	return content, first, nil
}

// open finds the files that are already there.
func (f *files) open(node int32) error {
	if err := f.findRotated(); err != nil {
		return err
	}
	content, first, err := f.identify()
	if err != nil {
		return err
	}
	if err := f.lock(); err != nil {
		return err
	}
	f.previous, f.segment = 0, 0
	if n := len(f.rotated); n > 0 {
		f.previous = f.rotated[n-1].number
	}
	f.number = fileNumber(f.previous)
	switch {
	case content == event.TraceContent: // an earlier release wrote it
		return f.rotate()
	case content == event.RecordingContent && first.Node != node:
		return fmt.Errorf("%s: the file belongs to node %d", f.path, first.Node)
	case content == event.RecordingContent:
		f.number, f.previous = first.File, first.Previous
	case f.size > 0:
		f.size = 0
		return f.file.Truncate(0)
	}
	return nil
}

func (f *files) findRotated() error {
	names, err := f.fsys.List(filepath.Dir(f.path))
	if err != nil {
		return err
	}
	f.rotated = nil
	for _, name := range names {
		number := event.RotatedNumber(name)
		path := event.RotatedName(f.path, number)
		if name != filepath.Base(path) {
			continue
		}
		size, err := f.sizeOf(path)
		if err != nil {
			return err
		}
		f.rotated = append(f.rotated, rotatedFile{number, size})
	}
	return nil
}

func (f *files) sizeOf(path string) (int64, error) {
	file, err := fs.OpenRead(f.fsys, path)
	if err != nil {
		return 0, err
	}
	size, err := file.Size()
	return size, errors.Join(err, file.Close())
}

// full reports whether the next segment begins a new file.
func (f *files) full() bool { return f.moved || f.limit > 0 && f.size >= f.limit/filesPerLimit }

func (f *files) rotate() error {
	f.close()
	err := f.fsys.Rename(f.path, event.RotatedName(f.path, f.number))
	if err == nil {
		f.rotated = append(f.rotated, rotatedFile{f.number, f.size})
	} else if !errors.Is(err, fs.ErrNotExist) { // an operator may have moved the file
		return err
	}
	f.number, f.previous, f.size, f.segment = fileNumber(f.number), f.number, 0, 0
	file, err := f.fsys.Create(f.path)
	if err != nil {
		return err
	}
	f.file = file
	return f.lock()
}

// lock keeps other processes from writing the current file. A start that is refused holds no other lock.
func (f *files) lock() (err error) {
	f.unlock, err = lock.File(f.file)
	if err != nil {
		f.close()
	}
	return err
}

// write appends lines to the current segment, or to a new one if header is not nil.
func (f *files) write(header *event.Segment, lines []byte) error {
	if header != nil {
		if err := f.beginSegment(header); err != nil {
			return err
		}
	}
	return f.append(lines)
}

func (f *files) beginSegment(header *event.Segment) error {
	if f.moved {
		if err := f.replaceMoved(header.Node); err != nil {
			return err
		}
	}
	if f.file == nil {
		if err := f.open(header.Node); err != nil {
			f.close()
			return err
		}
	}
	if f.full() {
		if err := f.rotate(); err != nil {
			return err
		}
	}
	if err := f.endTornLine(); err != nil {
		return err
	}
	header.File, header.Previous = f.number, f.previous
	at := f.size
	if err := f.append(event.AppendEntry(nil, &event.Entry{Segment: header})); err != nil {
		f.size = at // the next attempt overwrites a partial line
		return err
	}
	f.segment = at
	return nil
}

func (f *files) endTornLine() error {
	if f.size == 0 {
		return nil
	}
	var last [1]byte
	if _, err := f.file.ReadAt(last[:], f.size-1); err != nil && err != io.EOF {
		return err
	}
	if last[0] == '\n' {
		return nil
	}
	return f.append([]byte("\n"))
}

func (f *files) append(b []byte) error {
	if err := f.makeRoom(int64(len(b))); err != nil {
		return err
	}
	_, err := f.file.WriteAt(b, f.size)
	if err == nil {
		f.size += int64(len(b))
	} else if size, err := f.file.Size(); err == nil {
		f.size = size // a failed write does not always report how far it came
	}
	return err
}

// makeRoom deletes the oldest files until n more bytes are within the limit.
func (f *files) makeRoom(n int64) error {
	if f.limit == 0 {
		return nil
	}
	total := f.size + n
	if total > f.limit {
		return errTooSmall
	}
	for _, old := range f.rotated {
		total += old.size
	}
	for total > f.limit {
		oldest := f.rotated[0]
		err := f.fsys.Remove(event.RotatedName(f.path, oldest.number))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		total, f.rotated = total-oldest.size, f.rotated[1:]
	}
	return nil
}

// markCut notes in the current segment that its end is missing, in case no later segment can be written.
func (f *files) markCut() {
	if f.file != nil && f.size > 0 {
		f.file.WriteAt([]byte("1"), f.segment+event.CutOffset) // the log and the metric report the gap too
	}
}

func (f *files) close() {
	if f.unlock != nil {
		f.unlock()
		f.unlock = nil
	}
	if f.file != nil {
		f.file.Close() // a reader sees if the last entries are missing
		f.file, f.moved = nil, false
	}
}
