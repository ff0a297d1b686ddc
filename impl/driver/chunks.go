package driver

import (
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// The bytes of a FetchSnapshot response come from the chunk that was read ahead, or else from the file. The core sends only what
// lies within a stored snapshot, so a file that is missing or too short is damaged.

// chunk is a part of a snapshot that was read ahead of its request's step.
type chunk struct {
	id       core.SnapshotID
	position int64
	bytes    []byte
}

// answers reports whether the chunk has the bytes of a response.
func (c *chunk) answers(op *core.Op) bool {
	m := &op.Message
	return c.id == m.SnapshotID && c.position == m.Position && len(c.bytes) >= int(op.MaxBytes)
}

// ReadChunkAhead reads what a FetchSnapshot request asks for, so that its step need not wait for the disk. It keeps
// only the latest chunk. It ignores errors: the step refuses an invalid request, and repeats a failed read.
// The snapshot's file must not be replaced afterwards.
func (d *Driver) ReadChunkAhead(id core.SnapshotID, position int64, maxBytes int32) {
	r, err := snapshot.Open(d.snap.fsys, d.dir, stored(id))
	if err != nil {
		return
	}
	defer r.Close()
	if limit := int32(d.cfg.Core.MaxSnapshotBytes); limit > 0 {
		maxBytes = min(maxBytes, limit)
	}
	size := min(int64(maxBytes), r.Size()-position)
	if position < 0 || size <= 0 {
		return
	}
	c := &chunk{id: id, position: position, bytes: make([]byte, size)}
	if n, _ := r.ReadAt(c.bytes, position); n == len(c.bytes) {
		d.snap.ahead.Store(c)
	}
}

// fillChunk reads the chunk of a FetchSnapshot response.
func (d *Driver) fillChunk(op *core.Op) error {
	m, s := &op.Message, &d.snap
	if op.MaxBytes <= 0 || m.Kind != core.FetchSnapshot {
		return nil
	}
	if c := s.ahead.Load(); c != nil && c.answers(op) {
		m.Chunk = c.bytes[:op.MaxBytes]
		s.ahead.CompareAndSwap(c, nil)
		return nil
	}
	id := stored(m.SnapshotID)
	if s.reader == nil || s.reader.ID() != id {
		r, err := snapshot.Open(s.fsys, d.dir, id)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %w", d.badChunk(m, "the file is missing"), err)
		} else if err != nil {
			return err
		}
		if s.reader != nil {
			if err := s.reader.Close(); err != nil {
				return errors.Join(err, r.Close())
			}
		}
		s.reader = r
	}
	if cap(s.chunk) < int(op.MaxBytes) {
		s.chunk = make([]byte, op.MaxBytes)
	}
	m.Chunk = s.chunk[:op.MaxBytes]
	if n, err := s.reader.ReadAt(m.Chunk, m.Position); n < len(m.Chunk) {
		if err == nil || errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if errors.Is(err, io.ErrUnexpectedEOF) || fs.IsUnreadable(err) {
			return fmt.Errorf("%w: %w", d.badChunk(m, "the chunk cannot be read"), err)
		}
		return fmt.Errorf("read snapshot %s at %d: %w", id, m.Position, err)
	}
	return nil
}

func (d *Driver) badChunk(m *core.Message, reason string) error {
	return &snapshot.CorruptError{File: path.Join(d.dir, stored(m.SnapshotID).FileName()), Pos: m.Position, Reason: reason}
}
