package kraft

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// ViolatedBy returns the invariants that one replica violates. It may read only the fields that outline keeps.
func ViolatedBy(r *Replica, g *Ghost) (bad contract.PropSet) {
	bad.More |= HighWatermarkExposed.If(r.HighWatermark > g.Exposed.End())
	bad.First |= CommittedStable.If(r.HighWatermark > r.Log.End())
	if hw := min(r.HighWatermark, r.Log.End(), g.Exposed.End()); hw > 0 && CommonPrefix(&r.Log, &g.Exposed) < hw {
		bad.First |= StateMachineSafety
	}
	bad.First |= UniqueEpochOffset.If(!g.follows(&r.Log))
	if last, at := r.Log.lastVoters(); last != 0 || at != Unknown || r.Voters != 0 {
		bad.First |= checkVoters(r, g)
	}
	if r.LogStart > 0 || len(r.Snapshots.All()) > 0 {
		bad.First |= checkSnapshots(r, g)
	}
	if r.Role == Leader {
		bad.First |= CommittedStable.If(missing(&r.Log, r.Election.Epoch, &g.Exposed, &g.ExposedIn))
		bad.First |= LeaderCompleteness.If(missing(&r.Log, r.Election.Epoch, &g.Chosen, &g.ChosenIn))
	}
	return bad
}

// checkSnapshots returns the invariants of snapshots that one replica violates.
func checkSnapshots(r *Replica, g *Ghost) contract.Props {
	var bad contract.Props
	covered := r.LogStart == 0
	for _, s := range r.Snapshots.All() {
		if s.End >= r.LogStart && s.Lacks <= 0 {
			covered = true
		}
		bad |= SnapshotWhole.If(s.Lacks != 0)
		bad |= LogContiguity.If(!r.contains(s))
		bad |= SnapshotCommitted.If(s.End > g.Exposed.End() || g.Exposed.At(s.End-1).Epoch != s.Epoch)
	}
	bad |= SnapshotCovers.If(!covered)
	return bad
}

// checkVoters returns the invariants of voter sets that one replica violates.
func checkVoters(r *Replica, g *Ghost) contract.Props {
	var bad contract.Props
	if last, _ := r.Log.lastVoters(); last != r.Voters {
		bad |= VoterSetFromLog
	}
	exposed := CommonPrefix(&r.Log, &g.Exposed)
	changes := 0
	r.Log.eachVoters(func(was, now Set, at Offset) bool {
		if at >= exposed && was != 0 && was != now {
			changes++
		}
		bad |= QuorumOverlap.If(now == 0 || was != 0 && !Overlap(was, now))
		return at >= exposed // exposed records were already checked
	})
	bad |= OneChange.If(changes > 1)
	return bad
}

// ViolatedByPair returns the invariants that two replicas violate.
func ViolatedByPair(a, b *Replica) (bad contract.PropSet) {
	bad.First |= LogMatching.If(!Matches(&a.Log, &b.Log))
	if hw := min(a.HighWatermark, b.HighWatermark, a.Log.End(), b.Log.End()); hw > 0 && CommonPrefix(&a.Log, &b.Log) < hw {
		bad.First |= StateMachineSafety
	}
	return bad
}

// Move is one action of one replica, as properties see it.
type Move struct {
	Action   ActionID
	Old, Now *Replica
	Sent     []Msg
}

// Violated returns the properties of steps that the move violates.
func (m *Move) Violated() (bad contract.PropSet) {
	a, old, now := m.Action, m.Old, m.Now
	if a == ActionLoseDisk {
		return bad // a lost disk is checked by its consequences
	}
	bad.First |= MonotonicEpoch.If(now.Election.Epoch < old.Election.Epoch)
	bad.First |= VoteOnce.If(now.Election.Epoch == old.Election.Epoch && old.Election.Voted != Nobody && now.Election.Voted != old.Election.Voted)
	bad.First |= VoteOnce.If(grantsWrongly(old, now, m.Sent))
	bad.First |= RoleFieldsClear.If(!roleFits(now) || !roleFieldsClear(now))
	bad.First |= RoleFieldsClear.If(now.Role == Down && old.Role != Down && a != ActionCrash) // only a crash may stop a process; nothing would restart it otherwise
	bad.First |= MonotonicLogStart.If(now.LogStart < old.LogStart)
	if old.Role == Down || now.Role == Down {
		return bad
	}
	bad.First |= MonotonicHighWatermark.If(now.HighWatermark < old.HighWatermark && a != ActionBecomeLeader)
	bad.First |= LeaderAppendOnly.If(old.Role == Leader && now.Role == Leader && CommonPrefix(&old.Log, &now.Log) < old.Log.End())
	return bad
}

// Violated returns the properties that a step from old to now violates, given the history before it. replicas holds
// now and the others. It is called only for steps that [Concerns] selects.
func (g *Ghost) Violated(q Quorum, replicas []*Replica, old, now *Replica) (bad contract.PropSet) {
	leads := now.Role == Leader
	if leads && old.Role != Leader {
		rival := func(s EpochStart) bool { return s.Epoch == now.Election.Epoch && s.Leader != now.ID }
		bad.First |= ElectionSafety.If(slices.ContainsFunc(g.Starts.all(), rival))
	}
	bad.First |= HwSound.If(leads && now.HighWatermark > old.HighWatermark && !flushedByMajority(q, replicas, now))
	if old.Reading && !now.Reading {
		served := leads && now.Election.Epoch == old.Election.Epoch
		bad.First |= LinearizableRead.If(served && old.ReadOffset < g.ReadFloor[now.ID.Index()])
	}
	return bad
}
