package driver

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/impl/core"
)

// The core holds no bytes and knows no batch boundaries. So the driver reads the records of a Fetch response, and tells the
// core what it must know of the batches: before a step by Locate, and after it by Served.

// sendResponse adds the records or the chunk to a response, and sends it.
func (d *Driver) sendResponse(op *core.Op, h Hooks) error {
	if err := errors.Join(d.fill(op, h), d.fillChunk(op)); err != nil {
		return err
	}
	if isPipelined := op.Message.Window > 0; isPipelined && d.span != nil { // the next response begins where this one ends
		d.served = append(d.served, core.Input{
			Kind: core.InputFetchServed, Conn: op.Conn, End: core.Offset(d.span.End), Size: int64(d.span.Size()),
		})
	}
	d.span = nil
	return h.SendResponse(op.Conn, op.Correlation, &op.Message)
}

// Locate sets m.InBatch for a Fetch request or response, because the core does not know batch
// boundaries. Call it before the core gets the message.
func (d *Driver) Locate(m *core.Message) {
	offset := m.Offset
	if m.Response {
		offset = m.Diverging.End
	}
	if m.Kind == core.Fetch && (!m.Response || m.Diverging.Epoch >= 0) {
		m.InBatch = offset - core.Offset(d.log.BatchStart(int64(offset)))
	}
}

// Served returns the next InputVoteStored or InputFetchServed that the caller must give to the core after Apply, if any.
func (d *Driver) Served() (in core.Input, ok bool) {
	if d.hasStoredVote {
		d.hasStoredVote = false
		return core.Input{Kind: core.InputVoteStored}, true
	}
	if len(d.served) == 0 {
		return in, false
	}
	in = d.served[0]
	d.served = slices.Delete(d.served, 0, 1)
	return in, true
}

// fill reads the records of a Fetch response, unless its event has needed them already. The two then have the same.
func (d *Driver) fill(op *core.Op, h Hooks) (err error) {
	m := &op.Message
	if op.ReadTo <= m.Offset || d.span != nil {
		return nil
	}
	if s, ok := h.(Sharer); ok {
		d.span, err = s.SharedRecords(op.Conn, int64(m.Offset), int(op.MaxBytes), int64(op.ReadTo))
	}
	if err == nil && d.span == nil {
		d.span = &d.buffer
		err = d.log.Read(d.span, int64(m.Offset), int(op.MaxBytes), int64(op.ReadTo))
	}
	if err != nil {
		return err
	}
	if d.span.Base != int64(m.Offset) || d.span.End <= d.span.Base {
		return fmt.Errorf("read from offset %d up to %d returned [%d, %d)", m.Offset, op.ReadTo, d.span.Base, d.span.End)
	}
	m.Records = d.span.Bytes
	return nil
}
