package pernode

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
	"github.com/quorate/quorate/traces/internal/step"
)

// This file prunes states from which a node cannot send its owed messages (see order.Owed). It relies on these
// rules of the unmodified protocol, and is not used with mutations. Epochs never decrease. A node that has not
// voted for itself in an epoch never leads that epoch, and the leader of an epoch never follows in it. A node votes
// once in an epoch. A leader's high watermark never decreases, its log is never truncated, and a majority has
// fetched up to its high watermark.

// deadEnd reports whether a node can no longer send its owed messages.
func (ss *Engine) deadEnd(sc *group, s *reach, to *goal) bool {
	if !ss.budget.Clean {
		return false
	}
	r := s.r
	for i := range to.owed {
		m := &to.owed[i]
		if kraft.Epoch(m.Epoch) > r.Election.Epoch || s.has(m) {
			continue
		}
		if kraft.Epoch(m.Epoch) < r.Election.Epoch || r.Role != kraft.Down && ss.contradicts(sc, r, m.Message, to) {
			return true
		}
	}
	return false
}

// contradicts reports whether a replica, which is in a message's epoch, can no longer reach the state in which it
// would send that message.
func (ss *Engine) contradicts(sc *group, r *kraft.Replica, m *event.Message, to *goal) bool {
	led := r.Election.Leader == r.ID
	// The node is the leader or a candidate, or was a candidate and may be one again after a crash.
	stands := r.Election.Voted == r.ID && (r.Election.Leader == kraft.Nobody || r.Role == kraft.Leader)
	self := ss.members.Node(r.ID)
	if m.Response {
		switch leader, _ := ss.members.Spec(m.Leader); {
		case m.Leader == self && !stands && !led:
			return true
		case m.Leader >= 0 && m.Leader != self && (led || r.Election.Leader != kraft.Nobody && r.Election.Leader != leader):
			return true
		case m.Leader < 0 && r.Election.Leader != kraft.Nobody:
			return true
		}
	}
	switch m.Kind {
	case event.Vote:
		switch {
		case m.Response && m.Granted && !m.PreVote:
			to, _ := ss.members.Spec(step.IDOf(m).Receiver())
			return r.Election.Voted != kraft.Nobody && r.Election.Voted != to
		case m.Response:
			return false
		case m.PreVote:
			return led
		}
		return !stands || led
	case event.BeginQuorumEpoch:
		return !m.Response && !stands
	case event.EndQuorumEpoch:
		return !m.Response && !stands && !led
	case event.Fetch:
		switch {
		case !m.Response:
			return led
		case m.Error != 0:
			return false
		case !stands, to.answered != nil && !ss.mayCommit(r, kraft.Offset(m.HighWatermark), to):
			return true
		case r.Role != kraft.Leader:
			return false
		}
		if int64(r.HighWatermark) > m.HighWatermark {
			return true
		}
		if from := step.PipelinedFrom(m); from > 0 {
			return len(m.Records) == 0 && m.Bytes == 0 && r.Log.End() > from
		}
		q := sc.Bag.Get(step.IDOf(m).Other())
		return q != nil && len(m.Records) == 0 && m.Bytes == 0 && m.Diverging == nil && m.Snapshot == (event.SnapshotID{}) && r.Log.End() > q.Msg.Offset
	case event.FetchSnapshot:
		return !m.Response && led || m.Response && m.Error == 0 && !stands
	}
	return false
}

// mayCommit reports whether a leader can reach a high watermark: enough other voters must fetch from that offset at
// some time in its epoch.
func (ss *Engine) mayCommit(r *kraft.Replica, hw kraft.Offset, to *goal) bool {
	if hw <= 0 || r.Role == kraft.Leader && r.HighWatermark >= hw {
		return true
	}
	others := 0
	for i := range ss.members.IDs {
		id := kraft.ID(i + 1)
		if id != r.ID && ss.members.Voters.Has(id) && max(r.End[i], to.fetched[fetcher{id, r.Election.Epoch}]) >= hw {
			others++
		}
	}
	return others+1 >= ss.members.Voters.Len()/2+1
}
