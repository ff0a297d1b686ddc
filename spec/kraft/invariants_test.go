package kraft

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

func logOf(runs ...Run) Log {
	var l Log
	for _, r := range runs {
		l.Append(r)
	}
	return l
}

func wrote(id ID, e Epoch, kind RecordKind, n int64) Run {
	return Run{Count: n, Epoch: e, Origin: id, Kind: kind}
}

// Each property of one or two replicas is violated by a state built to violate only that property. This shows that
// the property can fail even if no mutation triggers it.
func TestPropertiesCanBeViolated(t *testing.T) {
	a := logOf(wrote(ReplicaA, 1, LeaderChange, 1), wrote(ReplicaA, 1, Data, 1))
	c := logOf(wrote(ReplicaC, 2, LeaderChange, 1))
	history := func(exposed Log, in Epoch) *Ghost {
		g := &Ghost{Exposed: exposed, Chosen: exposed}
		g.ExposedIn.Append(Run{Count: int64(exposed.End()), Epoch: in})
		g.ChosenIn.Append(Run{Count: int64(exposed.End()), Epoch: in})
		g.Starts.add(EpochStart{Epoch: 1, Leader: ReplicaA})
		g.Starts.add(EpochStart{Epoch: 2, Leader: ReplicaC})
		return g
	}
	replica := func(id ID, role Role, e Epoch, l Log, hw Offset) *Replica {
		r := NewReplica(id, 0)
		if r.Election.Leader = ReplicaA; role == Leader {
			r.Election.Leader = id
		}
		r.Role, r.Election.Epoch, r.Stored.Epoch, r.Log, r.Disk, r.HighWatermark = role, e, e, l, l, hw
		return &r
	}
	one := func(want contract.Props, r *Replica, g *Ghost) {
		t.Helper()
		assert.Equal(t, want, CheckOne(r, g))
	}
	exposed := a.Slice(0, 1)
	one(0, replica(ReplicaB, Follower, 2, a, 1), history(exposed, 1))
	one(StateMachineSafety, replica(ReplicaB, Follower, 2, c, 1), history(exposed, 1))
	one(CommittedStable, replica(ReplicaB, Follower, 2, Log{}, 1), history(exposed, 1))
	one(CommittedStable|LeaderCompleteness, replica(ReplicaC, Leader, 2, c, Unknown), history(exposed, 1))
	one(0, replica(ReplicaC, Leader, 2, c, Unknown), history(exposed, 3))
	odd := logOf(wrote(ReplicaC, 2, LeaderChange, 1), wrote(ReplicaA, 1, Data, 1))
	one(UniqueEpochOffset, replica(ReplicaB, Follower, 2, odd, Unknown), history(exposed, 1))

	holding := func(start, hw Offset, held ...Snapshot) *Replica {
		r := replica(ReplicaB, Follower, 2, a, hw)
		r.LogStart = start
		r.Snapshots.set(held)
		return r
	}
	all := history(a, 1)
	one(0, holding(0, 2, Snapshot{End: 1, Epoch: 1}), all)
	one(0, holding(1, 2, Snapshot{End: 1, Epoch: 1}, Snapshot{End: 2, Epoch: 1}), all)
	one(SnapshotCovers, holding(1, 2), all)
	one(SnapshotCovers|SnapshotWhole, holding(1, 2, Snapshot{End: 1, Epoch: 1, Lacks: 1}), all)
	one(SnapshotWhole, holding(1, 2, Snapshot{End: 1, Epoch: 1, Lacks: -1}), all)
	one(SnapshotCommitted, holding(0, 1, Snapshot{End: 2, Epoch: 1}), history(exposed, 1))
	one(LogContiguity, holding(2, 2, Snapshot{End: 1, Epoch: 1}, Snapshot{End: 2, Epoch: 1}), all)
	one(LogContiguity|SnapshotCommitted, holding(0, 2, Snapshot{End: 2, Epoch: 2}), all)
	one(LogContiguity|SnapshotCommitted, holding(0, 2, Snapshot{End: 3, Epoch: 1}), all)
	require.Equal(t, MonotonicLogStart, CheckStep(ActionAdvanceLogStart, holding(1, 2, Snapshot{End: 1, Epoch: 1}), holding(0, 2, Snapshot{End: 1, Epoch: 1})))

	var voters Log
	abc, ab, justC := SetOf(ReplicaA, ReplicaB, ReplicaC), SetOf(ReplicaA, ReplicaB), SetOf(ReplicaC)
	write := func(sets ...Set) {
		voters = logOf(wrote(ReplicaA, 1, LeaderChange, 1))
		for _, s := range sets {
			run := wrote(ReplicaA, 1, KRaftVoters, 1)
			run.Voters = s
			voters.Append(run)
		}
	}
	knows := func(set Set) *Replica {
		r := replica(ReplicaB, Follower, 1, voters, Unknown)
		r.Voters = set
		return r
	}
	write(abc, ab)
	one(0, knows(ab), history(exposed, 1))
	one(VoterSetFromLog, knows(abc), history(exposed, 1))
	one(VoterSetFromLog, knows(0), history(exposed, 1))
	write(abc, ab, abc)
	one(OneChange, knows(abc), history(exposed, 1))
	one(0, knows(abc), history(voters.Slice(0, 3), 1))
	write(abc, ab, ab) // updated
	one(0, knows(ab), history(exposed, 1))
	write(abc, justC)
	one(QuorumOverlap, knows(justC), history(exposed, 1))
	write(abc, 0)
	one(QuorumOverlap, knows(0), history(exposed, 1))

	pair := func(want contract.Props, x, y *Replica) {
		t.Helper()
		assert.Equal(t, want, CheckPair(x, y))
	}
	pair(0, replica(ReplicaA, Follower, 2, a, 1), replica(ReplicaB, Follower, 2, exposed, 1))
	pair(StateMachineSafety, replica(ReplicaA, Follower, 2, a, 1), replica(ReplicaB, Follower, 2, c, 1))
	pair(LogMatching, replica(ReplicaA, Follower, 2, a, Unknown),
		replica(ReplicaB, Follower, 2, logOf(wrote(ReplicaC, 1, LeaderChange, 1), wrote(ReplicaA, 1, Data, 1)), Unknown))

	leader := replica(ReplicaA, Leader, 1, a, 1)
	shorter := *leader
	shorter.Log = exposed
	require.Equal(t, LeaderAppendOnly, CheckStep(ActionHandleFetchResponse, leader, &shorter))
	back := *leader
	back.HighWatermark = 0
	require.Equal(t, MonotonicHighWatermark, CheckStep(ActionFlush, leader, &back))
	newer := *leader
	newer.Election.Epoch = 2
	require.Equal(t, MonotonicEpoch, CheckStep(ActionFlush, &newer, leader))
	voted, other := *leader, *leader
	voted.Election.Voted, other.Election.Voted = ReplicaA, ReplicaB
	require.Equal(t, VoteOnce, CheckStep(ActionHandleVoteRequest, &voted, &other))
	left := *leader
	left.EpochStart, left.Role, left.Election.Leader = 1, Follower, ReplicaB
	require.Equal(t, RoleFieldsClear, CheckStep(ActionHandleVoteRequest, leader, &left))
	left.EpochStart = 0
	require.Zero(t, CheckStep(ActionHandleVoteRequest, leader, &left))
	early := *replica(ReplicaA, Follower, 0, a, 1)
	require.Equal(t, RoleFieldsClear, CheckStep(ActionHandleEndQuorumEpochRequest, &early, &early), "nobody leads epoch 0")
	down := replica(ReplicaA, Down, 1, a, 1)
	require.Zero(t, CheckStep(ActionCrash, leader, down))
	require.Equal(t, RoleFieldsClear, CheckStep(ActionResign, leader, down), "only a crash takes a replica down")
	for role, e := range map[Role]Election{Down + 1: {Epoch: 1}, Follower: {Epoch: 1, Leader: ReplicaA}, Resigned: {Epoch: 1}, Unattached: {Epoch: 1, Leader: ReplicaB}, Candidate: {Epoch: 1, Voted: ReplicaB}} {
		odd := replica(ReplicaA, role, 1, a, 1)
		odd.Election = e
		require.Equal(t, RoleFieldsClear, CheckStep(ActionRestart, leader, odd), "%s", role)
	}
}
