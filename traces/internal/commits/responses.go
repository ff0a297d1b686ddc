package commits

// This file takes evidence about a leader from its responses, so that it needs no recording of its own.

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// Received adds what a message shows of a leader, if it answers a fetch of node n's current process. That leader needs no recording.
func (l *Ledger) Received(n int, m *event.Message, at Place) *Conflict {
	if !m.Response || m.Error != 0 {
		return nil
	}
	d := &l.nodes[n]
	if c := checkResponse(m, d.atStart, at); c != nil {
		return c
	}
	epoch, end := kraft.Epoch(m.Epoch), kraft.Offset(m.HighWatermark)
	if end <= d.highWatermark {
		return nil
	}
	// The follower lacks these records. A leader's high watermark always follows a record of its own epoch.
	commit, last := Commit{End: end, last: epoch, by: epoch, at: at}, mark{end - 1, at}
	l.Follow(n, commit)
	if c := l.addSpan(span{epoch, last, last}); c != nil {
		return c
	}
	return l.addCommit(commit)
}

// checkResponse compares a response with a commit that has happened before its request.
func checkResponse(m *event.Message, before Commit, at Place) *Conflict {
	if kraft.Epoch(m.Epoch) < before.by {
		return nil // a deposed leader
	}
	if m.HighWatermark > 0 && kraft.Offset(m.HighWatermark) < before.End {
		return conflict(leaderCompleteness, before.fact(),
			at.shows("after that, the leader of epoch %d reports the high watermark %d", m.Epoch, m.HighWatermark))
	}
	if m.Diverging == nil || before.last == 0 {
		return nil
	}
	if d := m.Diverging; kraft.Epoch(d.Epoch) >= before.last && kraft.Offset(d.EndOffset) < before.End {
		return conflict(leaderCompleteness, before.fact(),
			at.shows("after that, the leader of epoch %d reports that epoch %d ends at offset %d", m.Epoch, d.Epoch, d.EndOffset))
	}
	return nil
}
