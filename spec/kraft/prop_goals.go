package kraft

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// Overlap reports whether every majority of voter set a intersects every majority of b.
func Overlap(a, b Set) bool {
	return a.Len()/2+1+b.Len()/2+1 > (a | b).Len()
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

// eachVoters calls show for each KRaftVoters record, from last to first, until show returns false. It also passes
// the previous voter set, which is empty for the first record.
func (l *Log) eachVoters(show func(was, now Set, at Offset) bool) {
	for now, at := l.lastVoters(); at >= 0; {
		was, before := l.VotersBelow(at)
		if !show(was, now, at) {
			return
		}
		now, at = was, before
	}
}

// firstVoters returns the set of the first KRaftVoters record, or the empty set if there is none.
func (l *Log) firstVoters() (first Set) {
	l.eachVoters(func(_, now Set, _ Offset) bool {
		first = now
		return true
	})
	return first
}

// commitsData reports whether the committed records at or after from include a client's record.
func (r *Replica) commitsData(from Offset) bool {
	news := r.Log.Slice(max(from, r.EpochStart), r.HighWatermark)
	return slices.ContainsFunc(news.Runs(), func(run Run) bool { return run.Kind == Data })
}

// reachMembership returns the sometimes properties of voter sets that a step reaches.
func reachMembership(a ActionID, old, now *Replica) contract.Props {
	var reached contract.Props
	inSet := now.Voters.Has(now.ID)
	if now.Role == Leader && old.Role == Leader && now.HighWatermark > old.HighWatermark {
		if set, at := now.Log.lastVoters(); at >= old.HighWatermark && at < now.HighWatermark {
			if was, before := now.Log.VotersBelow(at); before >= 0 {
				reached |= VoterAdded.If(set&^was != 0)
			}
		}
		reached |= CommittedFromOutside.If(!inSet)
	}
	switch a {
	case ActionBecomeLeader:
		reached |= AddedVoterElected.If(now.Role == Leader && !now.In(now.Log.firstVoters()))
		reached |= ElectedFromOutside.If(now.Role == Leader && !inSet)
	case ActionResign:
		if _, at := now.Log.lastVoters(); now.Role == Resigned && !inSet && at < old.HighWatermark {
			reached |= RemovedLeaderResigned
		}
	case ActionHandleFetchResponse:
		reached |= ChangeTakenBack.If(now.Log.End() < old.Log.End() && now.Voters != old.Voters)
	case ActionInstallSnapshot:
		reached |= VotersFromSnapshot.If(now.Voters != old.Voters && now.Voters != now.Log.firstVoters())
	}
	return reached
}
