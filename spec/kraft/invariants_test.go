package kraft

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/contract"
)

func checkStep(a ActionID, old, now *Replica) contract.Props {
	return (&Move{Action: a, Old: old, Now: now}).Violated().First
}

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
		g.Starts.Add(EpochStart{Epoch: 1, Leader: ReplicaA})
		g.Starts.Add(EpochStart{Epoch: 2, Leader: ReplicaC})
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
	require.Equal(t, MonotonicLogStart, checkStep(ActionAdvanceLogStart, holding(1, 2, Snapshot{End: 1, Epoch: 1}), holding(0, 2, Snapshot{End: 1, Epoch: 1})))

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
	require.Equal(t, LeaderAppendOnly, checkStep(ActionHandleFetchResponse, leader, &shorter))
	back := *leader
	back.HighWatermark = 0
	require.Equal(t, MonotonicHighWatermark, checkStep(ActionFlush, leader, &back))
	newer := *leader
	newer.Election.Epoch = 2
	require.Equal(t, MonotonicEpoch, checkStep(ActionFlush, &newer, leader))
	voted, other := *leader, *leader
	voted.Election.Voted, other.Election.Voted = ReplicaA, ReplicaB
	require.Equal(t, VoteOnce, checkStep(ActionHandleVoteRequest, &voted, &other))
	left := *leader
	left.EpochStart, left.Role, left.Election.Leader = 1, Follower, ReplicaB
	require.Equal(t, RoleFieldsClear, checkStep(ActionHandleVoteRequest, leader, &left))
	left.EpochStart = 0
	require.Zero(t, checkStep(ActionHandleVoteRequest, leader, &left))
	early := *replica(ReplicaA, Follower, 0, a, 1)
	require.Equal(t, RoleFieldsClear, checkStep(ActionHandleEndQuorumEpochRequest, &early, &early), "nobody leads epoch 0")
	down := replica(ReplicaA, Down, 1, a, 1)
	require.Zero(t, checkStep(ActionCrash, leader, down))
	require.Equal(t, RoleFieldsClear, checkStep(ActionResign, leader, down), "only a crash takes a replica down")
	for role, e := range map[Role]Election{Down + 1: {Epoch: 1}, Follower: {Epoch: 1, Leader: ReplicaA}, Resigned: {Epoch: 1}, Unattached: {Epoch: 1, Leader: ReplicaB}, Candidate: {Epoch: 1, Voted: ReplicaB}} {
		odd := replica(ReplicaA, role, 1, a, 1)
		odd.Election = e
		require.Equal(t, RoleFieldsClear, checkStep(ActionRestart, leader, odd), "%s", role)
	}
}

// randomBranch returns a prefix of a log, followed by random records of the same or later epochs.
func randomBranch(rnd *rand.Rand, of Log) Log {
	l := of.Slice(0, Offset(rnd.Int64N(int64(of.End())+1)))
	for range rnd.IntN(5) {
		run := wrote(ReplicaA, max(1, l.LastEpoch()+Epoch(rnd.IntN(2))), Data, 1+rnd.Int64N(2))
		if rnd.IntN(2) == 0 {
			run.Kind, run.Voters, run.Count = KRaftVoters, Set(1+rnd.IntN(3)), 1
		}
		l.Append(run)
	}
	return l
}

// forAll reports whether a condition holds for each offset below end.
func forAll(end Offset, holds func(Offset) bool) bool {
	return end == 0 || holds(end-1) && forAll(end-1, holds)
}

// equalThrough reports whether a[0..o] = b[0..o].
func equalThrough(a, b *Log, o Offset) bool {
	return o < min(a.End(), b.End()) && forAll(o+1, func(k Offset) bool { return a.At(k) == b.At(k) })
}

// The invariants that work on runs are equal to the formulas in their comments, which compare single records.
func TestFormulas(t *testing.T) {
	outcomes := map[string]map[bool]bool{}
	for seed := range uint64(3000) {
		equal := func(name string, code, formula bool) {
			require.Equal(t, formula, code, "%s, seed %d", name, seed)
			if outcomes[name] == nil {
				outcomes[name] = map[bool]bool{}
			}
			outcomes[name][code] = true
		}
		rnd := rand.New(rand.NewPCG(seed, 0))
		other := &Replica{Log: randomBranch(rnd, Log{})}
		r := &Replica{Role: Leader, Election: Election{Epoch: Epoch(rnd.IntN(5))}, Log: randomBranch(rnd, other.Log)}
		g := &Ghost{Chosen: other.Log, Exposed: other.Log.Slice(0, other.Log.End()/2)}
		g.NoteStarts(other)
		for o := range g.Chosen.End() {
			g.ChosenIn.Append(Run{Count: 1, Epoch: g.Chosen.At(o).Epoch + Epoch(rnd.IntN(2))})
		}
		g.ExposedIn = g.ChosenIn.Slice(0, g.Exposed.End())

		equal("logMatching", logMatching(r, other), forAll(min(r.Log.End(), other.Log.End()), func(o Offset) bool {
			return r.Log.At(o).Epoch != other.Log.At(o).Epoch || equalThrough(&r.Log, &other.Log, o)
		}))
		equal("uniqueEpochOffset", uniqueEpochOffset(r, g), forAll(r.Log.End(), func(o Offset) bool {
			e, p := r.Log.At(o).Epoch, r.epochBefore(o)
			return e == p || e > p && slices.Contains(g.Starts.All(), EpochStart{Epoch: e, Offset: o, Previous: p, Leader: ReplicaA})
		}))
		equal("leaderCompleteness", leaderCompleteness(r, g), forAll(g.Chosen.End(), func(o Offset) bool {
			return g.ChosenIn.At(o).Epoch > r.Election.Epoch || equalThrough(&r.Log, &g.Chosen, o)
		}))
		equal("committedStable", committedStable(r, g), forAll(g.Exposed.End(), func(o Offset) bool {
			return g.ExposedIn.At(o).Epoch > r.Election.Epoch || equalThrough(&r.Log, &g.Exposed, o)
		}))
		changes, voters := 0, Set(0)
		for o := range r.Log.End() {
			if record := r.Log.At(o); record.Kind == KRaftVoters {
				if voters != 0 && voters != record.Voters && !equalThrough(&r.Log, &g.Exposed, o) {
					changes++
				}
				voters = record.Voters
			}
		}
		equal("oneChange", oneChange(r, g), changes <= 1)
	}
	for name, seen := range outcomes {
		assert.Len(t, seen, 2, "%s must both hold and fail", name)
	}
}

// Overlap only counts voters. That is equal to searching for two disjoint majorities.
func TestOverlap(t *testing.T) {
	isMajority := func(part, of Set) bool { return 2*(part&of).Len() > of.Len() }
	for a := Set(1); a <= All(5); a++ {
		for b := Set(1); b <= All(5); b++ {
			disjoint := false
			for part := range All(5) {
				disjoint = disjoint || isMajority(part, a) && isMajority(^part, b)
			}
			require.Equal(t, !disjoint, Overlap(a, b), "%s and %s", a, b)
		}
	}
}
