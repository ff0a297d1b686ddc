package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
)

// ErrOffset means that an offset is not in the log or not yet committed.
var ErrOffset = log.ErrOffset

// Committed reads committed batches, without control records, starting with the one that holds the
// offset from. It reads up to maxBytes bytes of the log, but at least one batch. next is the offset to
// continue at; it equals from if nothing more is committed. Committed is for a machine that keeps its
// state elsewhere and reads at its own pace ([Machine] is called when there is more). An offset before
// the log start yields ErrOffset.
func (n *Node) Committed(from int64, maxBytes int) (batches []Batch, next int64, err error) {
	hw := int64(n.loop.State().HighWatermark)
	if from >= hw {
		return nil, from, nil
	}
	var span log.Span
	if err := n.storage.Log().Read(&span, from, maxBytes, hw); err != nil {
		return nil, from, err
	}
	it := log.NewBatches(span.Bytes)
	for it.Next() {
		b := it.Batch()
		if b.Control {
			continue
		}
		batch, err := batchOf(b, nil)
		if err != nil {
			return nil, from, err
		}
		batches = append(batches, batch)
	}
	return batches, max(from, span.End), it.Err()
}

// EpochOf returns the epoch of the record at an offset, which may be the last offset before the log start. It
// returns false for any other offset outside the log.
func (n *Node) EpochOf(offset int64) (epoch int32, ok bool) {
	if n.group.Ctx.Err() != nil {
		return 0, false
	}
	return n.storage.Log().EpochOf(offset)
}

// TrimTo takes a snapshot, written by write, at the last batch boundary at or before offset, and moves the log
// start there. It is for a machine that stores its state elsewhere, at least up to offset. It returns the log
// start, which is unchanged if it was already at or after that boundary. Use it with automatic snapshots disabled.
// It returns ErrOffset if the offset is not committed or not applied.
func (n *Node) TrimTo(ctx context.Context, offset int64, write func(SnapshotWriter) error) (start int64, err error) {
	s := n.State()
	if offset > int64(s.HighWatermark) || offset > s.Applied {
		return int64(s.LogStart), fmt.Errorf("cannot trim to %d: records are applied only up to %d: %w", offset, s.Applied, ErrOffset)
	}
	l := n.storage.Log()
	for offset > int64(s.LogStart) && !l.IsBoundary(offset) {
		offset--
	}
	if offset <= int64(s.LogStart) {
		return int64(s.LogStart), nil
	}
	epoch, ok := l.EpochOf(offset - 1)
	if !ok {
		return int64(s.LogStart), fmt.Errorf("trim to %d: %w", offset, ErrOffset)
	}
	id := core.SnapshotID{End: core.Offset(offset), Epoch: core.Epoch(epoch)}
	if err := n.snapshotAt(ctx, id, write); err != nil {
		return int64(n.State().LogStart), fmt.Errorf("trim to %d: %w", offset, err)
	}
	if n.loop.AdvanceLogStart(id) != nil {
		return int64(n.State().LogStart), ErrStopped
	}
	for int64(n.State().LogStart) < offset && err == nil {
		err = n.pause(ctx)
	}
	return int64(n.State().LogStart), err
}

// snapshotAt takes a snapshot as soon as the replica allows it, unless an equal or later snapshot exists.
func (n *Node) snapshotAt(ctx context.Context, id core.SnapshotID, write func(SnapshotWriter) error) error {
	var voters *core.VoterSet
	for {
		var refused error
		if !n.loop.Ask(func(r *core.Replica) { refused, voters = r.MayTakeSnapshot(id), r.VoterSetAt(id.End) }) {
			return ErrStopped
		}
		switch {
		case errors.Is(refused, core.ErrSnapshotOld):
			// This snapshot or a later one already exists, but the log may not start there yet.
			ids, err := snapshot.List(n.fsys, n.logDir())
			for _, have := range ids {
				if have == stored(id) {
					return err
				}
			}
			return errors.Join(err, fmt.Errorf("a later snapshot exists: %w", refused))
		case errors.Is(refused, core.ErrSnapshotUnflushed), errors.Is(refused, core.ErrSnapshotUncommitted):
			if err := n.pause(ctx); err != nil {
				return err
			}
			continue
		case refused != nil:
			return refused
		}
		break
	}
	timestamp, err := n.timestampBefore(int64(id.End))
	if err != nil {
		return err
	}
	size, err := n.applier.freezeSnapshot(stored(id), timestamp, voters, write)
	if err != nil {
		return err
	}
	if !n.loop.Give(core.Input{Kind: core.InputSnapshotTaken, SnapshotID: id, Size: size}) {
		return ErrStopped
	}
	for n.State().Snapshot.End < id.End && err == nil {
		err = n.pause(ctx)
	}
	return err
}

// timestampBefore returns the timestamp of the batch that ends at an offset, or 0 if the batch was deleted.
func (n *Node) timestampBefore(end int64) (timestamp int64, err error) {
	var span log.Span
	err = n.storage.Log().Read(&span, end-1, 1, end)
	if errors.Is(err, log.ErrOffset) || errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	it := log.NewBatches(span.Bytes)
	for it.Next() {
		timestamp = it.Batch().Timestamp
	}
	return timestamp, it.Err()
}

// pause waits a moment for the loop.
func (n *Node) pause(ctx context.Context) error {
	select {
	case <-time.After(5 * time.Millisecond):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-n.group.Ctx.Done():
		return ErrStopped
	}
}
