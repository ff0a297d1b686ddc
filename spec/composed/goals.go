package composed

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

// This file defines the goals that properties.go lists. scan.go has those that depend on a response.

// goals returns the goals that a step reaches.
func (x *Ctx) goals(a Action, old, now *Process) contract.Props {
	reached := CommittedByLaterEpoch.If(commitsEarlierEpoch(old, now))
	if x.Bootstraps {
		reached |= bootstrapGoals(a, old, now)
	}
	if x.ClusterID && now.Node.Role == clusterid.Broker {
		reached |= brokerGoals(old, now)
	}
	switch a {
	case Action(kraft.ActionBecomeLeader):
		reached |= NewcomerLeads.If(now.Node.Role == clusterid.Observer && now.Node.Disk[0].Form == clusterid.ByNode)
	case Action(kraft.ActionHandleFetchResponse):
		reached |= JoinedOtherCluster.If(x.hasOtherID(now) && now.Log.End() > 0)
	case Format:
		reached |= VoterKeptLog.If(now.In(now.Voters))
	case Action(kraft.ActionTakeSnapshot):
		reached |= SnapshotBelowEnd.If(now.Snapshots.Latest().End < now.Log.End() && now.HighWatermark < now.Log.End())
	case DeleteZero:
		reached |= ZeroSuperseded.If(now.Controller.Zero == bootstrap.NoZero && now.Latest().End > 0)
	case Adopt:
		reached |= LearnedDrawnID.If(now.Node.Target > clusterid.Drawn1) | x.adoptionGoals(old)
	}
	return reached
}

// commitsEarlierEpoch reports whether a leader's step commits a record of an earlier leader.
func commitsEarlierEpoch(old, now *Process) bool {
	staysLeader := old.Role == kraft.Leader && now.Role == kraft.Leader
	passesEpochStart := max(old.HighWatermark, 0) < now.EpochStart && now.EpochStart < now.HighWatermark
	return staysLeader && passesEpochStart && now.Log.At(now.EpochStart-1).Epoch < now.Election.Epoch
}

// bootstrapGoals returns the goals of a step that truncates or commits a part of a bootstrap.
func bootstrapGoals(a Action, old, now *Process) (reached contract.Props) {
	fetched := a == Action(kraft.ActionHandleFetchResponse) && now.Role != kraft.Down
	if fetched && now.Log.End() < old.Log.End() && now.LogStart == old.LogStart {
		l := ControllerLog(&old.Log)
		for _, r := range l.Records(uint8(now.Log.End()), uint8(old.Log.End())) {
			reached |= BootstrapCut.If(r.Content() != bootstrap.NoContent)
		}
		reached |= OpenTransactionCut.If(bootstrap.EffectOf(&l, uint8(old.Log.End())).Tx == bootstrap.Yes)
	}
	if now.Role == kraft.Leader && now.HighWatermark > old.HighWatermark {
		l := ControllerLog(&now.Log)
		reached |= CommittedInTransaction.If(bootstrap.EffectOf(&l, uint8(now.HighWatermark)).Tx == bootstrap.Yes)
	}
	return reached
}

// brokerGoals returns the goals of a step of a broker that was not formatted.
func brokerGoals(old, now *Process) contract.Props {
	changesLeader := old.Role == kraft.Follower && now.Role == kraft.Follower && now.Election.Epoch > old.Election.Epoch
	reached := FollowedAnotherLeader.If(changesLeader && now.Node.Mem != clusterid.NoID)
	if now.Node.Stage == clusterid.Unknown {
		committed, received := now.Contents(now.Known()), now.Contents(uint8(now.Log.End()))
		reached |= IDSeenUncommitted.If(committed.ID == clusterid.NoID && received.ID != clusterid.NoID)
	}
	return reached
}

// adoptionGoals returns the goals that say where a process has found the id that it is about to adopt.
func (x *Ctx) adoptionGoals(p *Process) (reached contract.Props) {
	if x.Scans(p) {
		return p.Scan.Goals
	}
	fromSnapshot := p.LogStart > 0 && p.Latest().ID != clusterid.NoID
	reached |= LearnedFromSnapshot.If(fromSnapshot && p.Node.Mem == clusterid.NoID)
	reached |= LearnedFromBootstrap.If(x.Bootstraps && p.LogStart == 0)
	reached |= FiveMet.If(fromSnapshot && LedAfterBootstrap(&p.Log))
	return reached
}
