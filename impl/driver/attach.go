package driver

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/impl/log"
	"github.com/quorate/quorate/traces/event"
)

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
	d.seq, d.changed, d.hasSaved = 0, false, false
	d.recordedEnd = e.State.LogEnd
	if err := d.attachRecords(e, known); err != nil {
		return err
	}
	return d.recordMarker(e, h)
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
	if known.Start != start || known.End < start || known.End > end {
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
