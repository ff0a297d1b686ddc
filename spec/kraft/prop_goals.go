package kraft

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// This file detects the Sometimes properties: goals that show that a model reaches a case.

// ReachedByAction returns the sometimes properties that the action just taken has reached through its branches or
// parameters. m is the received message, or nil.
func (c *Ctx) ReachedByAction(a ActionID, m *Msg, args Args) contract.PropSet {
	pipelined := a == ActionHandleFetchRequest && args.From > m.Offset
	return contract.PropSet{First: c.Reached, More: AnswerPipelined.If(pipelined)}
}

// Reached returns the sometimes properties that the move reaches. It examines the move's effect, not its intent.
func (m *Move) Reached() (reached contract.PropSet) {
	a, old, now := m.Action, m.Old, m.Now
	if now.Role == Leader && old.Role == Leader && now.HighWatermark > old.HighWatermark {
		reached.First |= HighWatermarkPastLeaderChange.If(now.HighWatermark == now.EpochStart+1)
		reached.First |= ClientRecordCommitted.If(now.HighWatermark > now.EpochStart+1 && (now.Voters == 0 || now.commitsData(old.HighWatermark)))
		reached.First |= HighWatermarkMovedByFlush.If(a == ActionFlush)
	}
	newer := now.Election.Epoch > old.Election.Epoch && now.Stored.Epoch > old.Stored.Epoch && now.Role != old.Role
	reached.First |= LeaderReplaced.If(old.Role == Leader && newer)
	reached.First |= TransferOvertaken.If(old.Fetching.Position > 0 && now.Election.Epoch > old.Election.Epoch && now.Fetching.Snapshot.End == 0)
	if old.Voters|now.Voters != 0 {
		reached.First |= reachMembership(a, old, now)
	}
	if old.HasFloor() {
		reached.More |= reachFloor(a, old, now)
	}
	learned := old.Election.Leader == Nobody && now.Election.Leader != Nobody && now.Election.Epoch == old.Election.Epoch
	switch a {
	case ActionHandleFetchResponse:
		reached.First |= FollowerLearnedHighWatermark.If(now.HighWatermark > old.HighWatermark)
		reached.First |= LogTruncated.If(now.Log.End() < old.Log.End())
		reached.First |= EpochLearnedFromFetch.If(newer)
		reached.First |= LeaderLearnedFromAnswer.If(learned)
		reached.First |= LogContinuedSnapshot.If(now.Log.End() > old.Log.End() && old.LogStart > 0 && old.Log.End() == old.LogStart)
		if was := old.Fetching.Snapshot; was.End > 0 && now.Fetching.Snapshot.End > 0 && !was.names(now.Fetching.Snapshot) {
			reached.First |= TransferReplaced
		}
	case ActionHandleVoteResponse:
		reached.First |= EpochLearnedFromVote.If(newer)
		reached.First |= LeaderLearnedFromAnswer.If(learned)
	case ActionBecomeCandidate:
		reached.First |= StoodWithoutPreVotes.If(old.Role == Prospective && now.Role == Candidate && old.Granted == SetOf(old.ID))
	case ActionHandleEndQuorumEpochRequest:
		reached.First |= EpochLearnedFromResignation.If(newer)
	case ActionAbandonPreVote:
		reached.First |= PreVoteAbandoned.If(now.Role != old.Role)
	case ActionResign, ActionCheckQuorumResign:
		reached.First |= LeaderResigned.If(now.Role == Resigned)
	case ActionLeaveResigned:
		reached.First |= ResignedLeft.If(now.Role == Unattached && newer)
	case ActionCrash:
		reached.First |= UnflushedTailLost.If(now.Log.End() < old.Log.End() && now.Disk.End() == now.Log.End())
	case ActionRestart:
		reached.First |= CandidateRestarted.If(now.Role == Candidate && now.Granted.Has(now.ID))
		reached.First |= FollowerRestarted.If(now.Role == Follower)
	case ActionBecomeLeader:
		reached.First |= LedWithSnapshot.If(now.LogStart > 0)
	case ActionTakeSnapshot, ActionFinishSnapshot:
		reached.First |= SnapshotTaken.If(now.Snapshots.Latest().End > old.Snapshots.Latest().End)
	case ActionAdvanceLogStart:
		reached.First |= LogStartAdvanced.If(now.LogStart > old.LogStart && now.Snapshots.endsAt(now.LogStart))
	case ActionSendFetchSnapshot:
		reached.First |= TransferResumed.If(now.Fetching.Position > 0)
	case ActionHandleFetchSnapshotResponse:
		reached.First |= SnapshotGone.If(old.Fetching.Snapshot.End > 0 && now.Fetching.Snapshot.End == 0 && now.Election.Epoch == old.Election.Epoch)
	case ActionInstallSnapshot:
		reached.First |= reachInstall(old, now)
	case ActionServeRead:
		reached.First |= ReadServed.If(!now.Reading)
	}
	return reached
}

// reachFloor returns the sometimes properties that a step of a replica with a floor reaches.
func reachFloor(a ActionID, old, now *Replica) contract.MoreProps {
	lowered := a == ActionHandleFetchResponse && now.HasFloor() && now.Floor != old.Floor
	voted := a == ActionHandleVoteRequest && now.Election.Voted != Nobody && now.Election != old.Election
	return FloorLowered.If(lowered) | FloorReached.If(!now.HasFloor() && !a.replacesDisk()) | VotedWithFloor.If(voted)
}

// reachInstall classifies the log onto which a snapshot was installed.
func reachInstall(old, now *Replica) contract.Props {
	s := now.Snapshots.Latest()
	if now.LogStart <= old.LogStart || now.Log.End() != s.End {
		return 0
	}
	reached := SnapshotInstalled
	switch common := CommonPrefix(&old.Log, &now.Log); {
	case old.Log.End() == 0:
		reached |= SnapshotInstalledOnEmpty
	case common == old.Log.End():
		reached |= SnapshotInstalledOnBehind
	default:
		reached |= SnapshotInstalledOnDiverged
	}
	reached |= SnapshotInstalledOverLaterEpoch.If(old.Log.LastEpoch() > s.Epoch)
	return reached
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

// commitsData reports whether the committed records at or after from include a client's record.
func (r *Replica) commitsData(from Offset) bool {
	news := r.Log.Slice(max(from, r.EpochStart), r.HighWatermark)
	return slices.ContainsFunc(news.Runs(), func(run Run) bool { return run.Kind == Data })
}
