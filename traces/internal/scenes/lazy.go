package scenes

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// An untraced node may append and flush at any time, and nothing shows when. So the search does both as late and as
// little as possible: just before a step that needs them, or after which they would be impossible. Under the
// unmodified protocol this loses no behaviour. A longer log or flushed prefix matters only for the node's messages
// and when it loses leadership, and delaying it disables no other step, because:
//
//   - an answer without records needs a log that is not longer, and one with records one
//     that is long enough;
//   - who leads does not grant votes, so its log is not compared;
//   - a flush may move a high watermark, which is seen in answers only, and exactly there;
//   - what a crash may leave of a log of which less is flushed is more.
//
// The same holds for reads, which show only in the requests that confirm them.
//
// These steps do not count against the bound on hidden steps, so their position between messages does not matter.

// lazy reports whether node n appends and flushes as late as possible.
func (ss *Engine) lazy(n int) bool { return ss.queue.Lost(n) && ss.budget.Clean }

// before returns the state after an uncounted step, or nil if the step is not enabled.
func (ss *Engine) before(s *reach, a kraft.ActionID, count int64) *reach {
	at := *s
	at.up, at.step = s, step.Hidden{Action: a, After: *s.r}
	if !ss.step.Act(a, &at.step.After, nil, kraft.Args{Count: count}) {
		return nil
	}
	at.step.Reached = ss.step.Ctx.Reached
	at.r = &at.step.After
	return &at
}

// flushed returns the state with the log flushed up to at least an offset.
func (ss *Engine) flushed(s *reach, to int64) *reach {
	if s.r.Flushed() || int64(s.r.FlushedEnd()) >= to && !s.r.TruncationPending() {
		return s
	}
	if at := ss.before(s, kraft.ActionFlush, min(to, int64(s.r.Log.End()))); at != nil {
		return at
	}
	return s
}

// grown returns the state with a leader's log extended to at least an offset.
func (ss *Engine) grown(s *reach, to int64) *reach {
	if k := to - int64(s.r.Log.End()); k > 0 && k <= step.MaxRecords && s.r.Role == kraft.Leader {
		if at := ss.before(s, kraft.ActionAppend, k); at != nil {
			return at
		}
	}
	return s
}

// ready returns the state with the appends and flushes that sending m requires.
func (ss *Engine) ready(sc *scene, s *reach, m *event.Message) *reach {
	switch {
	case !m.Response && m.Kind == event.BeginQuorumEpoch:
		if m.Read != 0 && !s.r.Reading { // nothing else shows the read's number
			if at := ss.before(s, kraft.ActionStartRead, 0); at != nil {
				return at
			}
		}
	case !m.Response:
		if m.Kind == event.Vote || m.Kind == event.Fetch || m.Kind == event.FetchSnapshot {
			return ss.flushed(s, int64(s.r.Log.End()))
		}
	case m.Kind == event.Fetch && m.Error == 0 && s.r.Role == kraft.Leader:
		need := max(m.HighWatermark, m.Offset+step.Count(m.Records))
		if q := sc.Bag[step.IDOf(m).Other()]; q != nil && m.Bytes > 0 {
			need = max(need, int64(q.Msg.Offset)+1)
		}
		s = ss.grown(s, need)
		if m.HighWatermark > int64(s.r.HighWatermark) {
			s = ss.flushed(s, m.HighWatermark)
		}
	}
	return s
}

// lazily tries a step, both directly and after the appends and flushes that it may need.
func (ss *Engine) lazily(s *reach, a kraft.ActionID, m *kraft.Msg, to *aim, try func(*reach) (enabled bool)) {
	r := s.r
	end := int64(r.Log.End())
	enabled := try(s)
	switch a {
	case kraft.ActionAppendLeaderChange, kraft.ActionInstallSnapshot:
		if !enabled && !r.Flushed() {
			try(ss.flushed(s, end))
		}
	case kraft.ActionHandleFetchResponse:
		if r.TruncationPending() {
			try(ss.flushed(s, end))
		}
	case kraft.ActionHandleFetchRequest:
		if r.Role == kraft.Leader && m.Offset < r.End[m.Src-1] {
			// Its flushed offset may count towards a high watermark that it reports later.
			for _, hw := range to.highWatermarks(s) {
				if at := ss.flushed(s, hw); at != s {
					try(at)
				}
			}
		}
	}
	if r.Role != kraft.Leader || !mayEndEpoch(s, a, m) {
		return
	}
	for _, end := range to.ends(s) {
		if at := ss.grown(s, end); at != s {
			try(at)
		}
	}
}

// mayEndEpoch reports whether a step may end the node's leadership.
func mayEndEpoch(s *reach, a kraft.ActionID, m *kraft.Msg) bool {
	switch a {
	case kraft.ActionResign, kraft.ActionCheckQuorumResign, kraft.ActionCrash, kraft.ActionLoseDisk:
		return true
	}
	return m != nil && m.Epoch > s.r.Election.Epoch
}

// highWatermarks returns the higher high watermarks that a leader has yet to send.
func (a *aim) highWatermarks(s *reach) []int64 {
	var list []int64
	for _, m := range a.owed {
		if m.Response && m.Kind == event.Fetch && m.Error == 0 && m.HighWatermark > int64(s.r.HighWatermark) && !slices.Contains(list, m.HighWatermark) {
			list = append(list, m.HighWatermark)
		}
	}
	return list
}

// ends returns the relevant log end offsets at which a leader may have lost its epoch: those in its later messages,
// those beyond a candidate's log, and those beyond its current end.
func (a *aim) ends(s *reach) []int64 {
	end := int64(s.r.Log.End())
	list := []int64{end + 1}
	for _, m := range a.owed {
		if !m.Response && m.Offset > end && !slices.Contains(list, m.Offset) {
			list = append(list, m.Offset)
		}
	}
	for _, o := range a.asked {
		if o >= end && !slices.Contains(list, o+1) {
			list = append(list, o+1)
		}
	}
	return list
}

// fetcher is a node that fetches in an epoch.
type fetcher struct {
	id    kraft.ID
	epoch kraft.Epoch
}

// ask collects the vote requests to the node, and the other nodes' fetch offsets.
func (a *aim) ask() {
	a.fetched = map[fetcher]kraft.Offset{}
	for _, p := range a.inbox {
		switch m := &p.letter.Msg; {
		case m.Response:
		case m.Kind == kraft.Vote:
			a.asked = append(a.asked, int64(m.Offset))
		case m.Kind == kraft.Fetch:
			f := fetcher{m.Src, m.Epoch}
			a.fetched[f] = max(a.fetched[f], m.Offset)
		}
	}
}
