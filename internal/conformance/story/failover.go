package story

import "github.com/quorate/quorate/spec/kraft"

// fireEarly follows the handler of a message in a cluster with [Cluster].FastFailover.
func (s *specCast) fireEarly(handler kraft.ActionID, m *kraft.Msg) {
	r, w := s.at(m.Dst), &s.wants[m.Dst-1]
	if m.Epoch != r.Election.Epoch {
		return
	}
	isDenial := m.Error == kraft.NotLeaderOrFollower && m.Src == r.Election.Leader
	hasResigned := isDenial || handler == kraft.ActionHandleEndQuorumEpochRequest
	switch {
	case hasResigned && r.HasFetched:
		s.take(kraft.ActionBecomeProspective, r.ID, nil, kraft.Args{})
		s.take(kraft.ActionAbandonPreVote, r.ID, nil, kraft.Args{})
	case r.Role != kraft.Prospective || !m.PreVote:
	case m.Response && !m.Granted:
		w.rejected = w.rejected.With(m.Src)
	case !m.Response && s.ctx.Rules.MayGrant(&s.ctx, r, m):
		hasLongerLog := m.Offset != r.Log.End() || m.LastEpoch != r.Log.LastEpoch()
		if hasLongerLog || m.Src < r.ID || w.rejected.Has(m.Src) {
			s.take(kraft.ActionAbandonPreVote, r.ID, nil, kraft.Args{})
		}
	}
}
