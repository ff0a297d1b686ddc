package driver

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/traces/event"
)

// A recording that begins while a replica runs starts with an event that has its whole state. The core supplies that, except for
// the log's records, which the driver adds as runs: each is a number of records of one epoch and kind.

// Records holds the record runs of the log from Start to End.
type Records struct {
	Start, End int64
	Runs       []event.Run
}

// Records reads the log's record runs, from the log start up to at most upTo. It may be called concurrently with
// other methods. The committed part of the result stays valid until the log start moves.
func (d *Driver) Records(upTo int64) (Records, error) {
	r := Records{Start: d.log.StartOffset()}
	r.End = r.Start
	return r, d.read(&r, upTo)
}

const readBytes = 1 << 20

func (d *Driver) read(r *Records, upTo int64) error {
	var span log.Span
	for r.End < upTo {
		if err := d.log.Read(&span, r.End, readBytes, upTo); err != nil {
			return fmt.Errorf("records from offset %d: %w", r.End, err)
		}
		if span.End <= r.End {
			return nil
		}
		for _, run := range span.Runs {
			r.Runs = event.AppendRun(r.Runs, run)
		}
		r.End = span.End
	}
	return nil
}

// Attach starts recording between two steps. known holds committed records from an earlier call to Records. If
// Attach fails, nothing is recorded.
func (d *Driver) Attach(r *core.Replica, known Records, h Hooks) (err error) {
	e := r.Attach()
	defer func() {
		if err != nil {
			r.Trace(false)
		}
	}()
	d.seq = 0
	d.changed, d.hasSaved = false, false
	d.recordedEnd = e.State.LogEnd
	if err := d.attachRecords(e, known); err != nil {
		return err
	}
	return d.recordMarker(e, h)
}

// Checkpoint returns the next event, which holds the replica's whole state, and makes the replica emit events. Call it
// between two steps, if the replica is attachable.
func (d *Driver) Checkpoint(r *core.Replica) (*event.Event, error) {
	e := r.Attach()
	d.changed, d.hasSaved = false, false
	d.recordedEnd = e.State.LogEnd
	var voterSets []int64 // the offsets of those in the log, from the last to the first
	for set := r.VoterSet(); set.Offset >= core.Offset(e.State.LogStart); set = r.VoterSetAt(set.Offset) {
		voterSets = append(voterSets, int64(set.Offset))
	}
	if err := d.outline(e, voterSets); err != nil {
		return nil, err
	}
	if set := r.VoterSet(); set.Dynamic() {
		e.State.Has |= event.HasVoters
		for _, v := range set.Voters {
			e.State.Voters = append(e.State.Voters, event.Node{ID: int32(v.Key.ID), Dir: v.Key.Directory.String()})
		}
	}
	if l := e.Attach.Leading; l != nil { // an id cannot tell an observer from the voter whose disk it replaces
		l.Ends = nil
		voters, _, _ := r.Describe(0)
		for _, v := range voters {
			if id := int32(v.Key.ID); id != d.node.ID && v.End != core.UnknownOffset {
				l.Ends = append(l.Ends, event.ReplicaEnd{ID: id, Offset: int64(v.End)})
			}
		}
	}
	err := d.complete(e, Link{})
	d.seq++
	return e, err
}

// outline is attachRecords for a caller that knows the offsets of the log's voter sets. Control records occur only
// there and at the start of an epoch, so it reads just a few batches.
func (d *Driver) outline(e *event.Event, voterSets []int64) error {
	at, end := d.log.StartOffset(), d.log.EndOffset()
	stops := []int64{end}
	for _, epoch := range d.log.Epochs() {
		stops = append(stops, min(epoch.StartOffset, end))
	}
	for _, offset := range voterSets {
		stops = append(stops, d.log.BatchStart(offset))
	}
	slices.Sort(stops)
	var span log.Span
	var runs []event.Run
	for _, stop := range stops {
		for at < stop { // read one batch at a time
			if err := d.log.Read(&span, at, 1, end); err != nil {
				return fmt.Errorf("records from offset %d: %w", at, err)
			}
			if span.End <= at {
				return fmt.Errorf("read records up to offset %d: the log ends at %d", end, at)
			}
			for _, run := range span.Runs {
				runs = event.AppendRun(runs, run)
			}
			at = span.End
			// After a batch of data, there is only data of the same epoch until the next stop.
			if last := &runs[len(runs)-1]; last.Kind == event.Data && at < stop {
				last.Count += stop - at
				at = stop
			}
		}
	}
	e.Attach.Log = runs
	return nil
}

// Detach stops recording between two steps. If it fails, the final event may be missing.
func (d *Driver) Detach(r *core.Replica, h Hooks) error {
	e := r.Detach()
	r.Trace(false)
	return d.recordMarker(e, h)
}

// recordMarker records an event that is not an action.
func (d *Driver) recordMarker(e *event.Event, h Hooks) error {
	if err := d.complete(e, Link{}); err != nil {
		return err
	}
	if err := h.Record(e); err != nil {
		return err
	}
	d.seq++
	return nil
}

// attachRecords adds the log's records to the first event of a recording.
func (d *Driver) attachRecords(e *event.Event, known Records) error {
	start, end := d.log.StartOffset(), d.log.EndOffset()
	if isOutdated := known.Start != start || known.End < start || known.End > end; isOutdated {
		known = Records{Start: start, End: start}
	}
	if err := d.read(&known, end); err != nil {
		return err
	}
	if known.End != end {
		return fmt.Errorf("read records up to offset %d: the log ends at %d", end, known.End)
	}
	if err := event.CheckRuns(known.Runs); err != nil {
		return fmt.Errorf("attach.log%w", err)
	}
	e.Attach.Log = known.Runs
	return nil
}
