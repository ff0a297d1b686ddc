package worlds

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/step"
)

// assumed adds the message that an event receives to the sent messages, if its sender may have sent it before or
// after its recording. It reports whether it did.
func (ws *Engine) assumed(n int, m *event.Message, again bool) bool {
	c, id := &ws.Cut, step.IDOf(m)
	s := ws.Who.Index(id.Sender())
	if !c.Partial || !c.unsent[id] && !again || s < 0 || ws.Who.Index(id.Receiver()) != n {
		return false
	}
	d := &ws.Queue.Nodes[s]
	ended := d.Source != nil && d.Ended && ws.Queue.Ends[s] != nil
	begun := ws.Step.Begins[s]
	switch {
	case d.Source == nil: // it never records
	case !id.Response:
		before := begun != nil && (id.Conn.Inc < begun.Inc || id.Conn.Inc == begun.Inc && id.Corr <= begun.Attach.Correlation)
		after := ended && (id.Conn.Inc > ws.Queue.Ends[s].Inc || id.Conn.Inc == ws.Queue.Ends[s].Inc && id.Corr > ws.Queue.Ends[s].Detach.Correlation)
		if !before && !after {
			return false
		}
	case ended:
	case begun == nil:
		return false
	default:
		for _, w := range ws.List {
			if q := w.Bag[id.Other()]; q != nil && q.Past.Has(s) {
				return false // the request causally follows the start of the responder's recording
			}
		}
	}
	for _, w := range ws.List {
		l := ws.LetterOf(&w.View, n, s, m)
		if l == nil {
			return false
		}
		l.Next = w.Bag[id]
		w.Bag[id] = l
	}
	delete(c.unsent, id)
	c.AssumedBy[m.Kind+" "+step.Direction(m.Response)]++
	if m.Kind == event.Fetch && len(m.Records) > 0 && kraft.Offset(m.Offset) < c.gapEnd {
		c.blurred = true
	}
	return true
}

// LetterOf converts a received message, or returns nil if the specification has no such message.
func (ws *Engine) LetterOf(w *step.View, n, s int, e *event.Message) *step.Letter {
	m := kraft.Msg{
		Src: kraft.ID(s + 1), Dst: kraft.ID(n + 1), Response: e.Response, Epoch: kraft.Epoch(e.Epoch), PreVote: e.PreVote, Granted: e.Granted,
		Snapshot: snapshotOf(e.Snapshot), Position: e.Position, Bytes: e.Bytes, Size: e.Size,
	}
	l := &step.Letter{Read: e.Read, Assumed: true, By: step.Origin{Node: ws.Who.IDs[s], Index: -1}, Inc: ws.Queue.Nodes[n].Inc}
	for kind := kraft.Vote; kind <= kraft.FetchSnapshot; kind++ {
		if kind.String() == e.Kind {
			m.Kind = kind
		}
	}
	if m.Response {
		code := slices.Index(step.ErrorCodes[:], e.Error)
		leader, known := ws.Who.Spec(e.Leader)
		if code < 0 || !known {
			return nil
		}
		m.Error, m.Leader = kraft.Error(code), leader
	}
	m.Read = ws.Step.Round(w, l, e)
	switch {
	case !m.Response:
		m.Offset, m.LastEpoch = kraft.Offset(e.Offset), kraft.Epoch(e.LastEpoch)
	case m.Kind == kraft.Fetch:
		ws.fetchResponse(w, n, &m, e)
	case m.Kind == kraft.FetchSnapshot && m.Error == kraft.NoErrorCode && m.Position+m.Bytes == m.Size:
		m.Records = ws.contents(w, m.Snapshot)
	}
	l.Msg = m
	return l
}

// fetchResponse fills in the fields of a Fetch response that echo its request. A replica ignores a response that
// does not match, so they are taken from its state.
func (ws *Engine) fetchResponse(w *step.View, n int, m *kraft.Msg, e *event.Message) {
	r := &w.Replicas[n]
	m.Offset, m.LastEpoch = r.Log.End(), r.Log.LastEpoch()
	if from := step.PipelinedFrom(e); from > 0 {
		m.Offset, m.LastEpoch = from, kraft.Epoch(e.LastEpoch)
	} else if q := w.Bag[step.IDOf(e).Other()]; q != nil {
		m.Offset, m.LastEpoch = q.Msg.Offset, q.Msg.LastEpoch
	} else if len(e.Records) > 0 {
		m.Offset = kraft.Offset(e.Offset)
	}
	m.HighWatermark = kraft.Offset(e.HighWatermark)
	if e.Diverging != nil {
		m.Diverging, m.DivergingEpoch, m.DivergingEnd = true, kraft.Epoch(e.Diverging.Epoch), kraft.Offset(e.Diverging.EndOffset)
	}
	if ws.Step.Untold(e) && e.Bytes > 0 {
		m.Records = ws.untold(w, n, m.Offset)
	} else if len(e.Records) > 0 {
		m.Records = kraft.NewLargeLog()
		for _, run := range e.Records {
			m.Records.Append(ws.runOf(run))
		}
	}
}

// untold infers the records of a Fetch response that logs only its size. They reach node n's next log end, and are
// copied from another log that has the last of them. If no log has it, they form one run.
func (ws *Engine) untold(w *step.View, n int, from kraft.Offset) kraft.Log {
	s := &ws.Queue.Nodes[n].Event.State
	end, epoch := kraft.Offset(s.LogEnd), kraft.Epoch(s.LastEpoch)
	for i := range ws.Who.IDs {
		if r := &w.Replicas[i]; i != n && r.Log.End() >= end && r.EpochBefore(end) == epoch {
			return r.Log.Slice(from, end)
		}
	}
	ws.Cut.blurred = true
	l := kraft.NewLargeLog()
	l.Append(ws.runOf(event.Run{Count: max(0, int64(end-from)), Epoch: int32(epoch), Kind: event.Data}))
	return l
}

// contents returns a snapshot's records, taken from a log that has its last record.
func (ws *Engine) contents(w *step.View, s kraft.Snapshot) kraft.Log {
	for n := range ws.Who.IDs {
		r := &w.Replicas[n]
		if s.End > 0 && r.Log.End() >= s.End && r.EpochBefore(s.End) == s.Epoch {
			return r.Log.Slice(0, s.End)
		}
	}
	l := kraft.NewLargeLog()
	l.Append(kraft.Run{Count: max(0, int64(s.End)), Epoch: s.Epoch, Kind: kraft.Data})
	ws.Cut.gapEnd = max(ws.Cut.gapEnd, s.End)
	return l
}

// heard merges the causal past of a received message into node n's.
func (ws *Engine) heard(n int) {
	if c := &ws.Cut; c.Partial && c.past[n]|ws.news != c.past[n] {
		c.past[n] |= ws.news
		ws.judge()
	}
}

// Detached stops the checking of properties that span several replicas.
func (ws *Engine) Detached(n int) error {
	c := &ws.Cut
	e := ws.Queue.Nodes[n].Event
	ws.Queue.Ends[n], c.over, c.judged = &e, true, false
	if c.Partial {
		return nil
	}
	c.Partial, c.AssumedBy = true, map[string]int{}
	var err error
	c.unsent, err = order.NeverSent(ws.Queue.Inputs, nil)
	return err
}

// judging reports whether properties that span several replicas are being checked.
func (c *recordings) judging() bool { return !c.Partial || c.judged }

// judge starts checking properties that span several replicas, once their states form a consistent cut.
func (ws *Engine) judge() {
	c := &ws.Cut
	if !c.Partial || c.judged || c.over || !c.whole {
		return
	}
	for n := range ws.Who.IDs {
		if c.past[n]&c.All != c.All {
			return
		}
	}
	c.judged, c.First = true, ws.Queue.Stats.Events
	for _, w := range ws.List {
		w.ghost.Resume(w.ptrs[:len(ws.Who.IDs)])
	}
}
