package order

// This file tracks the messages that events send and handle.

import "github.com/quorate/quorate/traces/internal/step"

// SentMessage returns the message that node n's next event sends in a given outcome.
func (q *Queue) SentMessage(v *step.Verifier, bag *step.Bag, n int, o *step.Outcome) (step.MessageID, *step.SentMessage) {
	d := &q.Nodes[n]
	m := &step.Sends(&d.Event)[0]
	id := step.IDOf(m)
	l := &step.SentMessage{
		Msg: o.Sent, Read: o.SentRead, By: step.Origin{Node: q.Members.IDs[n], Index: d.Taken, Line: d.Source.Line()},
		Gen: q.Generation(), Open: v.RecordsOmitted(m) && m.Bytes > 0, Bytes: m.Bytes, Next: bag.Get(id),
	}
	if r := q.Members.Index(id.Receiver()); r >= 0 {
		l.Inc = q.Nodes[r].Inc
	}
	return id, l
}

// Handle records that node n's next event handles or parks its message m. It reports whether the message had been
// handled before. It changes a copy of m if shared is set, which means that another bag may hold m too.
func (q *Queue) Handle(bag *step.Bag, n int, m *step.SentMessage, parks, shared bool) (again bool) {
	id := step.IDOf(q.Nodes[n].Event.Recv)
	q.LastFrom = m.By.Index
	if id.Response {
		bag.Delete(id)
		return false
	}
	if shared {
		m = new(*m)
		bag.Set(id, m)
	}
	again = m.Handled && !parks
	m.Parked, m.Handled = m.Parked || parks, m.Handled || !parks
	m.Gen = q.Generation()
	return again
}
