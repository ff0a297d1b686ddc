package driver

import (
	"errors"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/snapshot"
)

// The log start moves in this order: the new start is durable, the log uses it, and the files before it are deleted. So no crash
// leaves a log that starts at a deleted file. A caller may do the first and last part outside the step, or leave all to advance.

// SaveStart makes a new log start durable ahead of its InputAdvanceLogStart, whose step then does not touch the disk.
// The replica must hold the snapshot. The caller must pass that input next, and call [Driver.DeleteOld] after its step.
// After a crash in between, the log has the new start.
func (d *Driver) SaveStart(id core.SnapshotID) error {
	return d.log.SaveStart(int64(id.End), int32(id.Epoch))
}

// advance moves the log start to the end of a snapshot.
func (d *Driver) advance(op *core.Op) error {
	id := stored(op.SnapshotID)
	if err := d.snap.stopServingBefore(id.End); err != nil {
		return err
	}
	if d.log.UseSavedStart(id.End) {
		return nil // the caller deletes the files
	}
	if err := d.log.AdvanceStart(id.End, id.Epoch); err != nil {
		return err
	}
	return d.DeleteOld()
}

// DeleteOld deletes the snapshots and segments before the log start.
func (d *Driver) DeleteOld() error {
	if err := d.deleteBefore(d.log.StartOffset()); err != nil {
		return err
	}
	_, _, err := d.log.DeleteOld()
	return err
}

// deleteBefore deletes the snapshots that end before an offset. That includes the zero checkpoint: the log starts after
// it, so the bootstrap records are committed (KIP-1170).
func (d *Driver) deleteBefore(start int64) error {
	ids, err := snapshot.List(d.snap.fsys, d.dir)
	if err != nil {
		return err
	}
	for _, old := range ids {
		if old.End >= start { // the list is ordered by epoch, and a replaced log of another history may have had later ones
			continue
		}
		// An installation and DeleteOld may delete the same file at once.
		if err := snapshot.Delete(d.snap.fsys, d.dir, old); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
