package recording

import (
	"github.com/quorate/quorate/impl/internal/digest"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/event/calls"
)

// keyer replaces the hashes in entries by digests. Its results are copies, which last until its next call.
type keyer struct {
	*digest.Hasher
	entry   event.Entry
	event   event.Event
	log     event.LogChange
	call    calls.Event
	records []uint64
}

// keyed returns an entry as it may be written.
func (k *keyer) keyed(e *event.Entry) *event.Entry {
	k.entry = *e
	if e.Event != nil {
		k.entry.Event = k.keyedEvent(e.Event)
	}
	if e.Call != nil {
		k.entry.Call = k.keyedCall(e.Call)
	}
	return &k.entry
}

func (k *keyer) keyedEvent(e *event.Event) *event.Event {
	k.event = *e
	k.event.State.Digest = k.Log(e.State.Digest)
	if e.Log != nil {
		k.log = *e.Log
		k.log.Digest, k.event.Log = k.Log(e.Log.Digest), &k.log
	}
	return &k.event
}

func (k *keyer) keyedCall(c *calls.Event) *calls.Event {
	k.call = *c
	if c.Batch != 0 {
		k.call.Batch = calls.Shorten(k.Batch(c.Base, c.Batch))
	}
	if c.State != 0 {
		k.call.State = calls.Shorten(k.State(c.End, c.State))
	}
	k.records = k.records[:0]
	for _, hash := range c.Records {
		k.records = append(k.records, calls.Shorten(k.Value(hash)))
	}
	k.call.Records = k.records
	return &k.call
}
