package scenes

import (
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// A node without a trace appends what clients send, and flushes, at any time, and nothing
// tells when. So it does both as late as it can, and only as far as it has to: before a step
// that would not be possible otherwise, or after which it no longer could. Nothing is lost
// thereby, under the rules of the protocol. A longer log of a leader, and a longer flushed
// part, are needed for what it sends, or when it is to lead no more; that they come later
// makes no other step impossible, since
//
//   - an answer without records needs a log that is not longer, and one with records one
//     that is long enough;
//   - who leads does not grant votes, so its log is not compared;
//   - a flush may move a high watermark, which is seen in answers only, and exactly there;
//   - what a crash may leave of a log of which less is flushed is more.
//
// So it is with reads, of which the requests that they wait for are all that there is to see.
//
// These steps are not counted against the bound, so that it does not matter between which
// messages they lie.

// lazy says whether node n appends and flushes as late as it can.
func (ss *Engine) lazy(n int) bool { return ss.queue.Lost(n) && ss.budget.Clean }

// before is a state after a step that is not counted; nil if it is not enabled.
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

// flushed is the state after the log was flushed up to an offset, if it was not.
func (ss *Engine) flushed(s *reach, to int64) *reach {
	if s.r.Flushed() || int64(s.r.FlushedEnd()) >= to && !s.r.TruncationPending() {
		return s
	}
	if at := ss.before(s, kraft.ActionFlush, min(to, int64(s.r.Log.End()))); at != nil {
		return at
	}
	return s
}

// grown is the state after a leader appended records up to an offset, if its log was shorter.
func (ss *Engine) grown(s *reach, to int64) *reach {
	if k := to - int64(s.r.Log.End()); k > 0 && k <= step.MaxRecords && s.r.Role == kraft.Leader {
		if at := ss.before(s, kraft.ActionAppend, k); at != nil {
			return at
		}
	}
	return s
}

// ready is the state in which a node can send a message, as far as its log goes.
func (ss *Engine) ready(sc *scene, s *reach, m *event.Message) *reach {
	switch {
	case !m.Response && m.Kind == event.BeginQuorumEpoch:
		if m.Read != 0 && !s.r.Reading { // which read it is, nobody else says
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

// lazily tries a step, and where it may need that the node has flushed, or appended, before
// it, also that.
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
			// What it had acknowledged counts for high watermarks before.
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

// mayEndEpoch says whether a leader may lead no more after a step.
func mayEndEpoch(s *reach, a kraft.ActionID, m *kraft.Msg) bool {
	switch a {
	case kraft.ActionResign, kraft.ActionCheckQuorumResign, kraft.ActionCrash, kraft.ActionLoseDisk:
		return true
	}
	return m != nil && m.Epoch > s.r.Election.Epoch
}

// highWatermarks are those above the present one that a leader is still to tell.
func (a *aim) highWatermarks(s *reach) []int64 {
	var list []int64
	for _, m := range a.owed {
		if m.Response && m.Kind == event.Fetch && m.Error == 0 && m.HighWatermark > int64(s.r.HighWatermark) && !slices.Contains(list, m.HighWatermark) {
			list = append(list, m.HighWatermark)
		}
	}
	return list
}

// ends are where the log may have ended when a leader lost its epoch, as far as that can
// matter: where it is still to say that its log ends, behind that of who asks for its vote,
// and behind its present end.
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

// fetcher is who fetches in an epoch.
type fetcher struct {
	id    kraft.ID
	epoch kraft.Epoch
}

// ask notes who asks for votes, and how far others have fetched.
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
