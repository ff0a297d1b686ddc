package violations

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

const a, b, c = system.ReplicaA, system.ReplicaB, system.ReplicaC

// step changes one replica, without regard to the protocol.
type step struct {
	who    kraft.ID
	change func(r *kraft.Replica)
	sent   []kraft.Msg
}

// beginning is a correct run. A leads epoch 1 and has three records. B has two, which are committed. C has none.
var beginning = []step{
	leads(a, 1), follows(b, 1), follows(c, 1),
	writes(a, 1, a), writes(a, 1, a), writes(a, 1, a), writes(b, 1, a), writes(b, 1, a),
	commits(a, 2),
}

// endings continues the beginning, for each property, until the last step violates it.
var endings = map[string][]step{
	"ElectionSafety":         {leads(b, 1)},
	"LogMatching":            {writes(c, 1, c)},
	"UniqueEpochOffset":      {writes(c, 2, c)},
	"LeaderCompleteness":     {leads(c, 2)},
	"CommittedStable":        {commits(c, 1)},
	"StateMachineSafety":     {both(writes(c, 2, c), commits(c, 1))},
	"LinearizableRead":       {reads(a, true), reads(a, false)},
	"LeaderAppendOnly":       {edit(a, func(r *kraft.Replica) { r.Log.TruncateTo(2) })},
	"MonotonicEpoch":         {follows(c, 2), follows(c, 1)},
	"MonotonicHighWatermark": {commits(a, 1)},
	"VoteOnce":               {grantsWithoutStoring(c, b)},
	"RoleFieldsClear":        {edit(b, func(r *kraft.Replica) { r.EpochStart = 1 })},
	"HwSound":                {commits(a, 3)},
	"SnapshotCovers":         {startsLog(a, 1)},
	"LogContiguity":          {holds(c, kraft.Snapshot{End: 1, Epoch: 1})},
	"SnapshotWhole":          {holds(a, kraft.Snapshot{End: 2, Epoch: 1, Lacks: 1})},
	"SnapshotCommitted":      {holds(a, kraft.Snapshot{End: 3, Epoch: 1})},
	"MonotonicLogStart":      {holds(a, kraft.Snapshot{End: 2, Epoch: 1}), startsLog(a, 2), startsLog(a, 0)},
	"VoterSetFromLog":        {edit(b, func(r *kraft.Replica) { r.Voters = kraft.SetOf(b) })},
	"OneChange":              {setsVoters(a, b, c), setsVoters(a, b), setsVoters(a)},
	"QuorumOverlap":          {setsVoters(a, b, c), setsVoters(a)},
	"HighWatermarkExposed":   {writes(b, 1, a), commits(b, 3)},
}

func edit(who kraft.ID, change func(r *kraft.Replica)) step { return step{who: who, change: change} }

// both merges two steps of one replica.
func both(first, second step) step {
	return edit(first.who, func(r *kraft.Replica) {
		first.change(r)
		second.change(r)
	})
}

func leads(who kraft.ID, e kraft.Epoch) step {
	return edit(who, func(r *kraft.Replica) {
		r.Role, r.Election, r.EpochStart = kraft.Leader, kraft.Election{Epoch: e, Leader: who}, r.Log.End()
	})
}

func follows(who kraft.ID, e kraft.Epoch) step {
	return edit(who, func(r *kraft.Replica) {
		r.Role, r.Election = kraft.Follower, kraft.Election{Epoch: e, Leader: a}
	})
}

func writes(who kraft.ID, e kraft.Epoch, origin kraft.ID) step {
	return edit(who, func(r *kraft.Replica) {
		r.Log.Append(kraft.Run{Count: 1, Epoch: e, Origin: origin, Kind: kraft.Data})
		r.Disk = r.Log
	})
}

func commits(who kraft.ID, end kraft.Offset) step {
	return edit(who, func(r *kraft.Replica) { r.HighWatermark = end })
}

// reads begins or serves a read at offset 0.
func reads(who kraft.ID, pending bool) step {
	return edit(who, func(r *kraft.Replica) { r.Reading = pending })
}

func grantsWithoutStoring(who, candidate kraft.ID) step {
	grant := kraft.Msg{Kind: kraft.Vote, Response: true, Granted: true, Epoch: 1, Dst: candidate}
	return step{who: who, change: func(*kraft.Replica) {}, sent: []kraft.Msg{grant}}
}

func holds(who kraft.ID, s kraft.Snapshot) step {
	return edit(who, func(r *kraft.Replica) { runner.Hold(r, s) })
}

func startsLog(who kraft.ID, start kraft.Offset) step {
	return edit(who, func(r *kraft.Replica) { r.LogStart = start })
}

// setsVoters makes A append a voter set.
func setsVoters(voters ...kraft.ID) step {
	return edit(a, func(r *kraft.Replica) {
		r.Voters = kraft.SetOf(voters...)
		r.Log.Append(kraft.Run{Count: 1, Epoch: 1, Origin: a, Kind: kraft.KRaftVoters, Voters: r.Voters})
	})
}
