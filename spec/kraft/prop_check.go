package kraft

import "github.com/quorate/quorate/checker/contract"

// This file evaluates the formulas of invariants.go, and reports each violated one as a bit.

// ViolatedBy returns the invariants that one replica violates. It may read only the fields that outline keeps.
func ViolatedBy(r *Replica, g *Ghost) contract.PropSet {
	bad := checkLog(r, g)
	if r.LogStart > 0 || len(r.Snapshots.All()) > 0 { // the others hold trivially without snapshots
		bad.First |= checkSnapshots(r, g)
	}
	return bad
}

// checkLog returns the invariants that one replica violates, except for those of snapshots.
func checkLog(r *Replica, g *Ghost) (bad contract.PropSet) {
	bad.More |= HighWatermarkExposed.If(!highWatermarkExposed(r, g))
	bad.First |= CommittedStable.If(!committedStable(r, g))
	bad.First |= LeaderCompleteness.If(!leaderCompleteness(r, g))
	bad.First |= StateMachineSafety.If(!agreesWithExposed(r, g))
	bad.First |= UniqueEpochOffset.If(!uniqueEpochOffset(r, g))
	// The others hold trivially without voter sets.
	if _, at := r.Log.lastVoters(); at != Unknown || r.Voters != 0 {
		bad.First |= checkVoters(r, g)
	}
	return bad
}

// checkSnapshots returns the invariants of snapshots that one replica violates.
func checkSnapshots(r *Replica, g *Ghost) contract.Props {
	bad := SnapshotCovers.If(!snapshotCovers(r))
	for _, s := range r.Snapshots.All() {
		bad |= SnapshotWhole.If(!snapshotWhole(s))
		bad |= LogContiguity.If(!logContiguity(r, s))
		bad |= SnapshotCommitted.If(!snapshotCommitted(s, g))
	}
	return bad
}

// checkVoters returns the invariants of voter sets that one replica violates.
func checkVoters(r *Replica, g *Ghost) contract.Props {
	bad := VoterSetFromLog.If(!voterSetFromLog(r))
	bad |= OneChange.If(!oneChange(r, g))
	exposed := CommonPrefix(&r.Log, &g.Exposed)
	r.Log.eachVoters(func(was, now Set, at Offset) bool {
		bad |= QuorumOverlap.If(!quorumOverlap(was, now))
		return at >= exposed // exposed records were already checked
	})
	return bad
}

// ViolatedByPair returns the invariants that two replicas violate.
func ViolatedByPair(a, b *Replica) (bad contract.PropSet) {
	bad.First |= LogMatching.If(!logMatching(a, b))
	bad.First |= StateMachineSafety.If(!stateMachineSafety(a, b))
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
	if a.replacesDisk() {
		return bad // a lost disk is checked by its consequences
	}
	bad.First |= MonotonicEpoch.If(!monotonicEpoch(old, now))
	bad.First |= MonotonicLogStart.If(!monotonicLogStart(a, old, now))
	bad.First |= MonotonicHighWatermark.If(!monotonicHighWatermark(a, old, now))
	bad.First |= LeaderAppendOnly.If(!leaderAppendOnly(old, now))
	bad.First |= VoteOnce.If(!voteOnce(old, now) || grantsWrongly(old, now, m.Sent))
	bad.First |= RoleFieldsClear.If(!roleFits(now) || !roleFieldsClear(now) || !onlyCrashStops(a, old, now))
	return bad
}

// grantsWrongly reports whether any message of a step violates grantsStoredVote.
func grantsWrongly(old, now *Replica, sent []Msg) bool {
	for i := range sent {
		if !grantsStoredVote(old, now, &sent[i]) {
			return true
		}
	}
	return false
}

// Violated returns the properties that a step from old to now violates, given the history before it. replicas holds
// now and the others. It is called only for steps that [Concerns] selects.
func (g *Ghost) Violated(q Quorum, replicas []*Replica, old, now *Replica) (bad contract.PropSet) {
	bad.First |= ElectionSafety.If(!electionSafety(old, now, g))
	bad.First |= HwSound.If(!hwSound(q, replicas, old, now))
	bad.First |= LinearizableRead.If(!linearizableRead(old, now, g))
	return bad
}
