package kraft_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/shared/violations"
	"github.com/quorate/quorate/spec/kraft"
)

// The system is called as the checker calls it, with outlines for the invariants.
func TestModelsReportEveryProperty(t *testing.T) {
	violations.Test(t, func() violations.Checker {
		s := kraft.NewSystem(&kraft.Model{Voters: violations.Voters}, kraft.Variant{})
		ghost := kraft.NewLargeGhost()
		return func(move *kraft.Move, replicas []*kraft.Replica) []string {
			bad := move.Violated()
			if kraft.Concerns(move.Old, move.Now) {
				view := contract.View[kraft.Replica]{N: len(replicas), Actor: move.Now.ID.Index(), Old: move.Old}
				copy(view.P[:], replicas)
				bad.More |= s.ObserveMore(&ghost, &view)
				bad.First |= s.Observe(&ghost, &view)
			}
			now := s.Outline(move.Now, contract.SightChecked)
			for _, r := range replicas {
				seen := s.Outline(r, contract.SightChecked)
				bad.First |= s.CheckOne(&seen, &ghost) | s.CheckPair(&now, &seen)
				bad.More |= s.CheckOneMore(&seen, &ghost) | s.CheckPairMore(&now, &seen)
			}
			return kraft.PropertyNames(bad)
		}
	})
}

// A recording may begin after a leader's crash, while its last high watermark is still on the way to a follower.
func TestResumedMonitorWaitsForALeader(t *testing.T) {
	cut := &kraft.Cut{Quorum: kraft.Quorum{Voters: kraft.All(2)}}
	for _, id := range []kraft.ID{kraft.ReplicaA, kraft.ReplicaB} {
		r := kraft.NewLargeReplica(id, kraft.PreVote)
		r.Role, r.Election = kraft.Follower, kraft.Election{Epoch: 1, Leader: kraft.ReplicaA}
		r.Log.Append(kraft.Run{Count: 3, Epoch: 1, Origin: kraft.ReplicaA})
		r.Disk = r.Log
		cut.Replicas = append(cut.Replicas, &r)
	}
	leader, follower := cut.Replicas[0], cut.Replicas[1]
	leader.Role = kraft.Leader
	monitor := kraft.NewMonitor()
	monitor.Resume(cut.Replicas)
	commit := func(r *kraft.Replica, end kraft.Offset) []string {
		old := *r
		r.HighWatermark = end
		return kraft.PropertyNames(monitor.Step(&kraft.Move{Action: kraft.ActionFlush, Old: &old, Now: r}, cut))
	}
	require.Empty(t, commit(follower, 1))
	require.Empty(t, commit(leader, 2))
	require.Equal(t, []string{"HighWatermarkExposed"}, commit(follower, 3))
}
