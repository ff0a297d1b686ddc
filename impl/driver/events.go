package driver

import (
	"fmt"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/traces/event"
)

// The core's event says what an action should have done. Before it is recorded, the driver replaces the log's change by what
// was really written, adds the connections and the records sent, and checks the rest against the disk. So a trace cannot
// hide a fault of the driver or the log behind the core's intentions.

// record completes an event and passes it to the hooks.
func (d *Driver) record(ops []core.Op, i int, link Link, h Hooks) error {
	e := ops[i].Event
	if len(e.Send) > 0 {
		sent, err := d.completeSend(e, ops[i+1:], h)
		if err != nil {
			return err
		}
		if e.Send[0].Response {
			link = sent // this also covers a parked request
		}
	}
	if err := d.complete(e, link); err != nil {
		return err
	}
	if e.Attach != nil {
		var voterSets []int64
		for _, set := range d.log.VoterSets() { // the event is a Restart, so the log is as Open found it
			voterSets = append(voterSets, min(set.Offset, e.State.LogEnd))
		}
		if err := d.outline(e, voterSets); err != nil {
			return err
		}
	}
	if err := h.Record(e); err != nil {
		return err
	}
	d.seq++
	d.changed, d.hasSaved = false, false
	d.recordedEnd = e.State.LogEnd
	return nil
}

// completeSend adds the parts of a message that the core does not know: the connection, and the records
// of a response.
func (d *Driver) completeSend(e *event.Event, rest []core.Op, h Hooks) (link Link, err error) {
	if len(rest) == 0 || len(e.Send) != 1 {
		return link, fmt.Errorf("%s: the event has %d messages, but %d operations follow it", e.Action, len(e.Send), len(rest))
	}
	m, op := &e.Send[0], &rest[0]
	switch op.Kind {
	case core.OpSendRequest:
		if op.Message.Pipelined {
			link = h.(Pipeliner).PipelineLink(op.Peer)
		} else {
			link = h.RequestLink(op.Peer)
		}
	case core.OpSendResponse:
		link = h.ResponseLink(op.Conn)
		if err := d.fill(op, h); err != nil {
			return link, err
		}
		if d.span != nil {
			m.Records = append(m.Records[:0], d.span.Runs...)
		}
	default:
		return link, fmt.Errorf("%s: the event is not followed by its send operation", e.Action)
	}
	m.Conn, m.External = link.Conn, link.External
	return link, nil
}

// complete adds the driver's fields to an event.
func (d *Driver) complete(e *event.Event, link Link) error {
	e.Node, e.Inc = d.node, d.cfg.Incarnation
	e.Seq, e.Step = d.seq+1, d.step
	if e.Recv != nil {
		e.Recv.Conn, e.Recv.External = link.Conn, link.External
	}
	if !d.changed {
		e.Log = nil
	} else {
		if e.Log == nil {
			e.Log = new(event.LogChange)
		}
		*e.Log = d.change
	}
	start, end, flushed, digest := d.log.Bounds()
	if d.rebased { // the digests would differ from those of the other replicas
		if e.Log != nil {
			e.Log.Digest, e.Log.NoDigest = 0, true
		}
	} else {
		e.State.Has |= event.HasDigest
		e.State.Digest = digest
	}
	return d.check(e, start, end, flushed)
}

// check validates an event against the disk. The event must not report more than the disk holds, and must report an
// election if its action saved one.
func (d *Driver) check(e *event.Event, start, end, flushed int64) error {
	if e.State.LogEnd != end {
		return fmt.Errorf("%s: the log ends at %d in the core, but at %d on disk", e.Action, e.State.LogEnd, end)
	}
	if e.State.Has&event.HasLogStart != 0 && e.State.LogStart != start {
		return fmt.Errorf("%s: the log starts at %d in the core, but at %d on disk", e.Action, e.State.LogStart, start)
	}
	if err := d.checkSnapshot(e); err != nil {
		return err
	}
	if claims := e.Durable != nil && e.Durable.Election; claims != d.hasSaved {
		return fmt.Errorf("%s: election mismatch: reported as saved: %v, actually saved: %v", e.Action, claims, d.hasSaved)
	}
	if e.Durable == nil {
		return nil
	}
	if e.Durable.LogEnd > flushed {
		return fmt.Errorf("%s: the log is flushed up to %d in the core, but up to %d on disk", e.Action, e.Durable.LogEnd, flushed)
	}
	s := d.saved
	isAsSaved := int32(s.Epoch) == e.State.Epoch && int32(s.Leader) == e.State.Leader && int32(s.Voted.ID) == e.State.Voted
	if e.Durable.Election && !isAsSaved {
		return fmt.Errorf("%s: the event's election differs from the saved election", e.Action)
	}
	return nil
}
