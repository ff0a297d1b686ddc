package snapshot

import (
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
)

// Reader reads a snapshot. It is safe for concurrent use, and keeps working if the snapshot is deleted.
type Reader struct {
	id            ID
	name          string
	file          fs.File
	size          int64
	lastTimestamp int64
	kraftVersion  int16
	voters        []log.Voter
}

// Open opens a snapshot and checks its first batch. It returns fs.ErrNotExist, a [*CorruptError], or another file
// system error.
func Open(fsys fs.FS, dir string, id ID) (*Reader, error) {
	return OpenFile(fsys, path.Join(dir, id.FileName()), id)
}

// OpenFile is like Open, for a snapshot with a different file name, such as Kafka's bootstrap.checkpoint.
func OpenFile(fsys fs.FS, name string, id ID) (*Reader, error) {
	if err := id.check(); err != nil {
		return nil, err
	}
	r := &Reader{id: id, name: name}
	var err error
	if r.file, err = fs.OpenRead(fsys, r.name); err != nil {
		return nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	if r.size, err = r.file.Size(); err == nil {
		it := r.Batches()
		it.scan.buf = make([]byte, min(headerBytes, r.size))
		if it.scan.next() {
			r.lastTimestamp, r.kraftVersion, r.voters = it.scan.lastTimestamp, it.scan.kraftVersion, it.scan.voters
		}
		err = it.Err()
	}
	if err != nil {
		r.file.Close()
		return nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	return r, nil
}

// ID returns the snapshot's id.
func (r *Reader) ID() ID { return r.id }

// Size returns the size of the file in bytes.
func (r *Reader) Size() int64 { return r.size }

// LastTimestamp returns the timestamp of the last record that the snapshot covers, in
// milliseconds since 1970.
func (r *Reader) LastTimestamp() int64 { return r.lastTimestamp }

// KRaftVersion returns the kraft.version in the header, or 0 if the header has none.
func (r *Reader) KRaftVersion() int16 { return r.kraftVersion }

// Voters returns the voters in the header, if any.
func (r *Reader) Voters() []log.Voter { return r.voters }

// ReadAt reads raw bytes for a FetchSnapshot response; the receiving replica validates them. It implements
// [io.ReaderAt].
func (r *Reader) ReadAt(p []byte, pos int64) (int, error) { return fs.ReadAt(r.file, p, pos) }

// Close closes the file.
func (r *Reader) Close() error { return r.file.Close() }

// Batches returns an iterator over the data batches.
func (r *Reader) Batches() *Batches {
	return &Batches{scan: newScanner(r.file, r.name, r.id, r.size)}
}

// Verify reads and checks the whole file. It returns a [*CorruptError] or a file system error.
func (r *Reader) Verify() error {
	it := r.Batches()
	for it.Next() {
	}
	return it.Err()
}

// VerifyChecksums is like Verify, but does not parse the records of data batches. It is several times faster, and
// detects the same damage in a file that was once valid.
func (r *Reader) VerifyChecksums() error {
	it := r.Batches()
	it.scan.unparsed = true
	for it.Next() {
	}
	return it.Err()
}

// Records calls yield with each data record in order. If yield returns an error, Records stops and returns that
// error. A value is valid only during the call. Records performs the checks of Verify, but may find damage after it
// has yielded records, so use them only if it returns nil.
func (r *Reader) Records(yield func(value []byte) error) error {
	it := r.Batches()
	it.scan.unparsed = true // the records are parsed only once, below
	for it.Next() {
		var stopped error
		err := it.Batch().Records(func(r log.Record) error {
			stopped = yield(r.Value)
			return stopped
		})
		if err != nil && stopped == nil {
			it.scan.pos -= int64(len(it.Batch().Bytes))
			it.scan.corrupt(err.Error())
			return it.Err()
		}
		if err != nil {
			return err
		}
	}
	return it.Err()
}

// Batches iterates over the data batches of a snapshot. It validates each batch's checksum, records and epoch, and
// checks that offsets have no gaps, that the header is first, and that the footer is last.
//
//	it := r.Batches()
//	for it.Next() {
//		… it.Batch() …
//	}
//	if err := it.Err(); err != nil { … }
type Batches struct{ scan *scanner }

// Next moves to the next data batch. It returns false at the end and at the first bad
// batch.
func (it *Batches) Next() bool {
	for it.scan.next() {
		if !it.scan.batch.Control {
			return true
		}
	}
	return false
}

// Batch returns the current batch. Its bytes are valid until the next call of Next.
func (it *Batches) Batch() log.Batch { return it.scan.batch }

// Err returns the error that ended the iteration too early: a [*CorruptError] or an error of the file
// system. The batches form a valid snapshot only if it is nil at the end.
func (it *Batches) Err() error { return it.scan.err }
