package order

// This file keeps a summary of recent events, for the report of a rejection.

import (
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// Past is the summary that the validator keeps of an event.
type Past struct {
	Node, Inc int32
	Line, Seq int64
	Action    string
	From      int32 // the sender of the message that the event received
	FromIndex int64
	Recv      bool
	Send      string // the kind of message that the event sent
	Answers   bool
	To        int32
	// The following fields are for diagrams: the event's position among all events, the observed state, and the
	// messages.
	Order         int64
	State         event.State
	GotID, SentID step.MessageID
	GotKind       string
}

// PastOf returns the summary of node n's next event.
func (q *Queue) PastOf(n int, e *event.Event) Past {
	d := &q.Nodes[n]
	p := Past{Node: q.Members.IDs[n], Inc: e.Inc, Line: d.Source.Line(), Seq: e.Seq, Action: e.Action, Order: q.Stats.Events, State: e.State}
	switch {
	case e.Action != "":
	case e.Attach != nil:
		p.Action = "attach"
	case e.Detach != nil:
		p.Action = "detach"
	}
	if len(e.Send) > 0 {
		m := &e.Send[0]
		p.Send, p.Answers, p.To, p.SentID = m.Kind, m.Response, step.IDOf(m).Receiver(), step.IDOf(m)
	}
	if step.Receives(e) {
		p.Recv, p.From, p.FromIndex, p.GotID, p.GotKind = true, step.IDOf(e.Recv).Sender(), q.LastFrom, step.IDOf(e.Recv), e.Recv.Kind
	}
	return p
}
