package pernode

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// An untraced node may append and flush at any time, and no event shows when. The search therefore appends and
// flushes as late and as little as possible: just before a step that needs it, or that would make it impossible.
// Under the unmodified protocol this loses no behaviour. A longer log or flushed prefix matters only for the node's
// messages and when the node loses leadership. Delaying an append or a flush disables no other step, because:
//
//   - a response without records requires an upper bound on the log end, and a response with
//     records requires a lower bound;
//   - a leader grants no votes, so its log is never compared with a candidate's;
//   - a flush may advance the high watermark, which is visible only in responses, with its exact value;
//   - a shorter flushed prefix allows more states after a crash.
//
// Reads are delayed in the same way, since they are visible only in the requests that confirm them.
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
func (ss *Engine) ready(sc *group, s *reach, m *event.Message) *reach {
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
		if q := sc.Bag.Get(step.IDOf(m).Other()); q != nil && m.Bytes > 0 {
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
func (ss *Engine) lazily(s *reach, a kraft.ActionID, m *kraft.Msg, to *goal, try func(*reach) (enabled bool)) {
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
			// The node's flushed offset may count towards a high watermark that it sends later.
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
func (a *goal) highWatermarks(s *reach) []int64 {
	var list []int64
	for _, m := range a.owed {
		if m.Response && m.Kind == event.Fetch && m.Error == 0 && m.HighWatermark > int64(s.r.HighWatermark) && !slices.Contains(list, m.HighWatermark) {
			list = append(list, m.HighWatermark)
		}
	}
	return list
}

// ends returns the log end offsets to try for a leader that loses its epoch: the offsets in its later messages,
// offsets beyond a candidate's log, and offsets beyond its current log end.
func (a *goal) ends(s *reach) []int64 {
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

// collect collects the vote requests to the node, and the other nodes' fetch offsets.
func (a *goal) collect() {
	a.fetched = map[fetcher]kraft.Offset{}
	for _, p := range a.inbox {
		switch m := &p.sentMsg.Msg; {
		case m.Response:
		case m.Kind == kraft.Vote:
			a.asked = append(a.asked, int64(m.Offset))
		case m.Kind == kraft.Fetch:
			f := fetcher{m.Src, m.Epoch}
			a.fetched[f] = max(a.fetched[f], m.Offset)
		}
	}
}
