package snapshot

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/internal/node/observe"
)

// batchBytes is the maximum size of a snapshot batch in bytes, unless a single record is larger.
const batchBytes = 512 << 10

// ErrRecord means that a record is not allowed in a snapshot. None of the call's records were added.
var ErrRecord = errors.New("record refused")

// Writer writes a snapshot. It is not safe for concurrent use. After an error other than ErrRecord, every method
// except Abort returns that error.
type Writer struct {
	part
	timestamp int64
	next      int64 // offset in the snapshot of the next record
	batch     log.Builder
	isNew     bool // it replaces no snapshot
}

// Create begins a snapshot in a directory. The lastTimestamp is the timestamp of the last record that the snapshot
// covers, in milliseconds since 1970. The batches use it too, so that replicas that write the same records write
// the same bytes. The voters are control records that follow the header (KRaftVersion, KRaftVoters). Create returns
// fs.ErrExist if the snapshot already exists, or another file system error.
func Create(fsys fs.FS, dir string, id ID, lastTimestamp int64, voters ...log.ControlRecord) (*Writer, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, fmt.Errorf("create snapshot %s: %w", id, err)
	}
	for _, name := range names {
		if name == id.FileName() {
			return nil, fmt.Errorf("create snapshot %s: %w", id, fs.ErrExist)
		}
	}
	w, err := Replace(fsys, dir, id, lastTimestamp, voters...)
	if err == nil {
		w.isNew = true
	}
	return w, err
}

// Replace is like Create, but Freeze replaces any existing snapshot with the same id. A reader that has the old
// snapshot open continues to read that.
func Replace(fsys fs.FS, dir string, id ID, lastTimestamp int64, voters ...log.ControlRecord) (*Writer, error) {
	if err := id.check(); err != nil {
		return nil, err
	}
	w := &Writer{fsys: fsys, dir: dir, id: id, name: path.Join(dir, id.partName(localPart)), timestamp: lastTimestamp}
	var err error
	if w.file, err = fsys.Create(w.name); err != nil {
		return nil, fmt.Errorf("create %s: %w", w.name, err)
	}
	if err := w.write(log.AppendSnapshotHeaderBatch(nil, 0, id.Epoch, lastTimestamp, lastTimestamp, voters...)); err != nil {
		return nil, errors.Join(err, w.Abort())
	}
	w.next = 1 + int64(len(voters))
	w.batch.Reset(w.next, id.Epoch, lastTimestamp)
	return w, nil
}

// Append copies records into the snapshot. It returns ErrRecord for a record that is empty or too large for a
// batch, or a file system error.
func (w *Writer) Append(records [][]byte) error {
	if w.err != nil {
		return w.err
	}
	for i, r := range records {
		if len(r) == 0 || len(r)+overhead > log.MaxBatchBytes {
			return fmt.Errorf("snapshot %s: record %d of %d has %d bytes: %w", w.id, i, len(records), len(r), ErrRecord)
		}
	}
	for _, r := range records {
		if w.batch.Count() > 0 && w.batch.Size()+len(r)+recordOverhead > batchBytes {
			observe.If(true, observe.SnapshotBatch)
			if err := w.flushBatch(); err != nil {
				return err
			}
		}
		w.batch.Add(r)
	}
	return nil
}

// These are the maximum overheads in bytes of a record, and of a batch with one record.
const (
	recordOverhead = 20
	overhead       = log.HeaderSize + recordOverhead
)

// flushBatch writes the batch and begins the next one.
func (w *Writer) flushBatch() error {
	n := w.batch.Count()
	if n > 0 {
		if err := w.write(w.batch.Batch()); err != nil {
			return err
		}
	}
	w.next += int64(n)
	w.batch.Reset(w.next, w.id.Epoch, w.timestamp)
	return nil
}

// Freeze completes the snapshot and makes it durable under its name.
func (w *Writer) Freeze() error {
	if w.err != nil {
		return w.err
	}
	if err := w.flushBatch(); err != nil {
		return err
	}
	if err := w.write(log.AppendSnapshotFooterBatch(nil, w.next, w.id.Epoch, w.timestamp)); err != nil {
		return err
	}
	err := w.freeze()
	if renamed := w.gone; err != nil && renamed && w.isNew {
		w.name, w.gone = path.Join(w.dir, w.id.FileName()), false // Abort removes it, or another attempt would find it
	}
	return err
}

// Abort stops writing and removes the file. After a successful Freeze it does nothing.
func (w *Writer) Abort() error { return w.discard() }
