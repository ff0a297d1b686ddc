package driver

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/impl/snapshot"
	"github.com/quorate/quorate/traces/event"
)

// A simulated crash can stop Apply after an action has changed the disk, but before its event is recorded. The validator would
// then see a disk that no event explains. This file lets the simulator reconstruct that event. A real node does not use it.

// stop keeps the ops of the interrupted action, up to its event, for Unrecorded.
func (d *Driver) stop(ops []core.Op, link Link) {
	d.pending, d.pendingLink = nil, link
	writes := false
	for i := range ops {
		switch ops[i].Kind {
		case core.OpPersist, core.OpAppendLeaderChange, core.OpAppendVoters, core.OpAppendData, core.OpAppendRaw, core.OpTruncate,
			core.OpInstallSnapshot, core.OpAdvanceLogStart:
			writes = true
		case core.OpEvent:
			if writes {
				d.pending = ops[:i+1]
			}
			return
		}
	}
}

// Unrecorded is for a simulator. It describes the action in which Apply was stopped before its event was
// recorded, and which may still have changed the disk.
type Unrecorded struct {
	// Event is the event as it would have been recorded, but with nothing sent.
	Event *event.Event
	// Log is the log as the action was to leave it, on the scratch file system.
	Log *log.Log
	// Election is the election that the action was about to write, if HasElection.
	Election    core.Election
	HasElection bool
}

// Unrecorded returns the interrupted action, or nil unless Interrupted is true. It replays the action's log changes
// on scratch to compute their runs and digests. scratch must hold the log with at least all recorded changes.
func (d *Driver) Unrecorded(scratch fs.FS) (*Unrecorded, error) {
	var logOps []*core.Op
	u := &Unrecorded{}
	for i := range d.pending {
		switch op := &d.pending[i]; op.Kind {
		case core.OpPersist:
			u.Election, u.HasElection = op.Election, true
		case core.OpAppendLeaderChange, core.OpAppendVoters, core.OpAppendData, core.OpAppendRaw, core.OpTruncate,
			core.OpInstallSnapshot, core.OpAdvanceLogStart:
			logOps = append(logOps, op)
		case core.OpEvent:
			e := *op.Event
			u.Event = &e
		}
	}
	if u.Event == nil {
		return nil, nil
	}
	copied, _, err := log.Open(scratch, d.dir, d.cfg.Log)
	if err != nil {
		return nil, fmt.Errorf("scratch: %w", err)
	}
	u.Log = copied
	again := &Driver{
		cfg: d.cfg, node: d.node, seq: d.seq, step: d.step, log: copied,
		saved: u.Election, hasSaved: u.HasElection, timestamp: d.timestamp,
		dir: d.dir, snap: snapshots{fsys: scratch}, rebased: d.rebased,
	}
	if err := again.redo(d.recordedEnd, logOps); err != nil {
		return nil, fmt.Errorf("scratch: %w", err)
	}
	u.Event.Send = nil
	if err := again.complete(u.Event, d.pendingLink); err != nil {
		return nil, fmt.Errorf("scratch: %w", err)
	}
	return u, nil
}

// redo cuts the scratch log back to the end in the last event, and repeats the action's changes on it.
func (d *Driver) redo(recorded int64, ops []*core.Op) error {
	if len(ops) == 1 && ops[0].Kind == core.OpInstallSnapshot {
		return d.redoInstall(ops[0])
	}
	if _, err := d.log.TruncateTo(recorded); err != nil {
		return err
	}
	if err := d.log.Flush(); err != nil {
		return err
	}
	if d.log.EndOffset() < recorded { // only the action itself can have shortened it
		return d.redoCut(recorded, ops)
	}
	for _, op := range ops {
		var err error
		switch op.Kind {
		case core.OpTruncate:
			err = d.truncate(op)
		case core.OpAdvanceLogStart:
			err = d.advance(op)
		default:
			err = d.append(op)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// redoCut handles a truncation that has already been executed.
func (d *Driver) redoCut(recorded int64, ops []*core.Op) error {
	if len(ops) == 0 || ops[0].Kind != core.OpTruncate {
		return fmt.Errorf("the log ends at %d, before the recorded end %d", d.log.EndOffset(), recorded)
	}
	end := int64(ops[0].End)
	if d.log.EndOffset() < end {
		return fmt.Errorf("log ends at %d, before the truncation to %d", d.log.EndOffset(), end)
	}
	if _, err := d.log.TruncateTo(end); err != nil {
		return err
	}
	d.changed = true
	d.change = event.LogChange{Truncated: end, Base: end, Digest: d.log.Digest()}
	return nil
}

// redoInstall handles an interrupted install. The install has no effect until the snapshot is renamed.
func (d *Driver) redoInstall(op *core.Op) error {
	id := stored(op.SnapshotID)
	r, err := snapshot.Open(d.snap.fsys, d.dir, id)
	if err != nil {
		return err
	}
	if err := r.Close(); err != nil {
		return err
	}
	if err := d.reset(id); err != nil {
		return err
	}
	d.changed = true
	d.change = event.LogChange{Truncated: -1, Reset: id.End, Base: id.End, Digest: d.log.Digest()}
	return nil
}
