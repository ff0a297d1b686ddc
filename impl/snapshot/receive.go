package snapshot

import (
	"errors"
	"fmt"
	"path"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/internal/node/observe"
)

// ErrPosition means that a chunk does not start at the end of the file. The file is unchanged.
var ErrPosition = errors.New("the chunk does not continue the data received so far")

// Partial is a snapshot that is being received in chunks (FetchSnapshot). It is not safe for concurrent use. After
// a file system error, every method except Discard and Close returns that error.
type Partial struct {
	part
	verified int64 // the file size at the last successful verification
	voters   []log.Voter
}

// Voters returns the voters in the header after a successful Verify, or nil if there are none.
func (p *Partial) Voters() []log.Voter { return p.voters }

// Receive starts receiving a snapshot from a replica, or resumes an earlier process's transfer from the
// same replica, keeping its complete, valid batches. Two replicas may encode one snapshot differently,
// so parts from another replica are removed, as are those of other snapshots. A directory has one
// Partial at a time.
func Receive(fsys fs.FS, dir string, id ID, source int32) (*Partial, error) {
	if err := id.check(); err != nil {
		return nil, err
	}
	names, err := fsys.List(dir)
	if err != nil {
		return nil, fmt.Errorf("receive snapshot %s: %w", id, err)
	}
	p := &Partial{fsys: fsys, dir: dir, id: id, name: path.Join(dir, id.partName(fromPart(source)))}
	found := false
	for _, name := range names {
		_, who, k := parse(name)
		switch {
		case k != partial || who == localPart:
		case path.Join(dir, name) == p.name:
			found = true
		default:
			if err := remove(fsys, path.Join(dir, name)); err != nil {
				return nil, err
			}
		}
	}
	if !found {
		if p.file, err = fsys.Create(p.name); err != nil {
			return nil, fmt.Errorf("create %s: %w", p.name, err)
		}
		return p, nil
	}
	if p.file, err = fsys.Open(p.name); err != nil {
		return nil, fmt.Errorf("open %s: %w", p.name, err)
	}
	if err := p.resume(); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// resume keeps the valid batches at the start of the file; after a crash, unflushed data may be
// arbitrary. It writes them again: after a failed flush in the previous process, the kernel may hold
// pages that are marked clean but were never written.
func (p *Partial) resume() error {
	size, err := p.file.Size()
	if err != nil {
		return fmt.Errorf("size of %s: %w", p.name, err)
	}
	s := newScanner(p.file, p.name, p.id, size)
	for s.next() {
		if err := p.write(s.batch.Bytes); err != nil {
			return err
		}
	}
	var corrupt *CorruptError
	if s.err != nil && !errors.As(s.err, &corrupt) {
		return s.err
	}
	if p.size < size {
		if err := p.file.Truncate(p.size); err != nil {
			return fmt.Errorf("cut %s: %w", p.name, err)
		}
	}
	return nil
}

// Append adds a chunk at a position, which must equal Size. The chunk need not consist of whole batches. Append
// returns ErrPosition or a file system error.
func (p *Partial) Append(position int64, chunk []byte) error {
	if p.err != nil {
		return p.err
	}
	if position != p.size {
		return fmt.Errorf("snapshot %s: chunk at %d of %d: %w", p.id, position, p.size, ErrPosition)
	}
	observe.If(position > 0, observe.SnapshotChunk)
	return p.write(chunk)
}

// Verify does the slow part of Freeze: it checks and flushes the file, without renaming it. It returns the same
// errors as Freeze.
func (p *Partial) Verify() error {
	if err := p.check(); err != nil {
		return err
	}
	if p.err = p.file.Sync(); p.err != nil {
		p.err = fmt.Errorf("flush %s: %w", p.name, p.err)
	}
	return p.err
}

// check verifies the file, unless it is unchanged since the last verification.
func (p *Partial) check() error {
	if p.err != nil || p.verified == p.size && p.size > 0 {
		return p.err
	}
	s := newScanner(p.file, p.name, p.id, p.size)
	for s.next() {
	}
	if s.err == nil {
		p.verified, p.voters = p.size, s.voters
	}
	return s.err
}

// Freeze checks that the file is a complete snapshot, and makes it durable under its final name, replacing any
// existing snapshot. It returns a file system error or a [*CorruptError]; after the latter, call Discard.
func (p *Partial) Freeze() error {
	if err := p.check(); err != nil {
		return err
	}
	return p.freeze()
}

// Discard removes the partial file. After Freeze it does nothing.
func (p *Partial) Discard() error { return p.discard() }

// Close keeps the partial file for the next Receive.
func (p *Partial) Close() error {
	err := p.close()
	p.gone = true
	return err
}
