package kraft

// ActionTable lists every step, like Next in TLA+. In one step, a replica takes a local action, or the receiver of a
// message in flight runs its handler, or the network loses or delays a message, or duplicates it.
//
// An entry names the guards that the action may require; a test compares them with its source. The calls that follow
// them concern only models (model_actions.go).
//
// A new action needs a constant below and one entry here, such as
//
//	ActionCompact: local("Compact", (*Ctx).Compact, IsUp).costs(budgetSnapshots).reads("compacts its log"),
var ActionTable = [NumActions]actionInfo{
	// Elections (KIP-595, KIP-996): election.go.
	ActionBecomeProspective:  local("BecomeProspective", (*Ctx).BecomeProspective, IsVoter, SupportsPreVote, MayStand).inOrder().reads("asks around whether it would be elected"),
	ActionAbandonPreVote:     local("AbandonPreVote", (*Ctx).AbandonPreVote, IsProspective).inOrder().reads("gives up asking whether it would be elected"),
	ActionBecomeCandidate:    local("BecomeCandidate", (*Ctx).BecomeCandidate, IsVoter, MayStand, HasPreVotes, IsProspective).inOrder(),
	ActionSendVoteRequest:    local("SendVoteRequest", (*Ctx).SendVoteRequest, IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter).inOrder(),
	ActionHandleVoteRequest:  handler("HandleVoteRequest", (*Ctx).HandleVoteRequest, Vote, ofRequest, IsUp, NotStale, NewerEpoch, VoteAllowed, FirstVote),
	ActionHandleVoteResponse: handler("HandleVoteResponse", (*Ctx).HandleVoteResponse, Vote, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, Tallying, WasGranted),
	ActionBecomeLeader:       local("BecomeLeader", (*Ctx).BecomeLeader, IsCandidate, HasMajority).inOrder(),

	// A leader announces its epoch (KIP-595): election.go.
	ActionSendBeginQuorumEpoch:           local("SendBeginQuorumEpoch", (*Ctx).SendBeginQuorumEpoch, IsLeader, ToOtherVoter).inOrder(),
	ActionHandleBeginQuorumEpochRequest:  handler("HandleBeginQuorumEpochRequest", (*Ctx).HandleBeginQuorumEpochRequest, BeginQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleBeginQuorumEpochResponse: handler("HandleBeginQuorumEpochResponse", (*Ctx).HandleBeginQuorumEpochResponse, BeginQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromReader),

	// A leader resigns (KIP-595, KIP-996): election.go, ext_stranded.go.
	ActionCheckQuorumResign:            local("CheckQuorumResign", (*Ctx).CheckQuorumResign, IsLeader, OthersVote).costs(budgetResigns).onlyIf(checksQuorum),
	ActionResign:                       local("Resign", (*Ctx).Resign, IsLeader).costs(budgetResigns),
	ActionSkipEpochs:                   local("SkipEpochs", (*Ctx).SkipEpochs, IsLeader).costs(budgetResigns).onlyIf(skipsEpochs).with(skips),
	ActionSendEndQuorumEpoch:           local("SendEndQuorumEpoch", (*Ctx).SendEndQuorumEpoch, IsResigned, ToOtherVoter).inOrder(),
	ActionHandleEndQuorumEpochRequest:  handler("HandleEndQuorumEpochRequest", (*Ctx).HandleEndQuorumEpochRequest, EndQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleEndQuorumEpochResponse: handler("HandleEndQuorumEpochResponse", (*Ctx).HandleEndQuorumEpochResponse, EndQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader),
	ActionLeaveResigned:                local("LeaveResigned", (*Ctx).LeaveResigned, SupportsPreVote, IsResigned).inOrder(),

	// Replication (KIP-595): commit.go, queue.go, fetch.go. Flush and HandleFetchRequest apply the commit rule.
	ActionAppendLeaderChange:  local("AppendLeaderChange", (*Ctx).AppendLeaderChange, IsLeader, LeaderChangeMissing, TruncationFlushed).inOrder(),
	ActionAppend:              local("Append", (*Ctx).Append, IsLeader, LeaderChangePresent).costs(BudgetRecords).onlyIf(appendsAtOnce).with(oneRecord),
	ActionQueueAppend:         local("QueueAppend", (*Ctx).QueueAppend, IsLeader, LeaderChangePresent).costs(BudgetRecords).onlyIf(queues).with(oneRecord),
	ActionWriteQueued:         local("WriteQueued", (*Ctx).WriteQueued).inOrder().onlyIf(queues),
	ActionFlush:               local("Flush", (*Ctx).Flush, IsUp, SomethingToFlush, FlushInRange).inOrder(),
	ActionSendFetch:           local("SendFetch", (*Ctx).SendFetch, IsFetcher, ToOther, ToLeader, LogFlushed).inOrder(),
	ActionHandleFetchRequest:  handler("HandleFetchRequest", (*Ctx).HandleFetchRequest, Fetch, ofRequest, IsUp, PrefixInRange, ServesFetch, NotBelowLog, FetchIsValid, OfVoter),
	ActionHandleFetchResponse: handler("HandleFetchResponse", (*Ctx).HandleFetchResponse, Fetch, ofResponse, IsUp, TruncationFlushed, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, AnswersFetch, NamesSnapshot, SnapshotWanted, FetchDiverges, MovesForward),

	// Snapshots (KIP-630): snapshot.go.
	ActionTakeSnapshot:                local("TakeSnapshot", (*Ctx).TakeSnapshot, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed).costs(budgetSnapshots).onlyIf(snapshotsAtOnce).with(newSnapshots),
	ActionBeginSnapshot:               local("BeginSnapshot", (*Ctx).BeginSnapshot, NotWriting, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed).costs(budgetSnapshots).onlyIf(snapshotsSlowly).with(newSnapshots),
	ActionFinishSnapshot:              local("FinishSnapshot", (*Ctx).FinishSnapshot, IsWriting).inOrder().onlyIf(snapshotsSlowly),
	ActionAdvanceLogStart:             local("AdvanceLogStart", (*Ctx).AdvanceLogStart, IsUp, LogStartIsLater, SnapshotHeld).inOrder().with(logStarts),
	ActionSendFetchSnapshot:           local("SendFetchSnapshot", (*Ctx).SendFetchSnapshot, IsFollower, ToLeader, IsReceiving, LogFlushed).inOrder(),
	ActionHandleFetchSnapshotRequest:  handler("HandleFetchSnapshotRequest", (*Ctx).HandleFetchSnapshotRequest, FetchSnapshot, ofRequest, IsUp, ServesFetch, SnapshotHeld, PositionInSnapshot, PartInRange),
	ActionHandleFetchSnapshotResponse: handler("HandleFetchSnapshotResponse", (*Ctx).HandleFetchSnapshotResponse, FetchSnapshot, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, IsReceiving, PartFits),
	ActionInstallSnapshot:             local("InstallSnapshot", (*Ctx).InstallSnapshot, IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed).inOrder(),
	ActionAbandonSnapshot:             local("AbandonSnapshot", (*Ctx).AbandonSnapshot, IsReceiving).inOrder().reads("drops what it has received of a snapshot"),

	// Voter sets (KIP-853): membership.go, upgrade.go.
	ActionAddVoter:            local("AddVoter", (*Ctx).AddVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, NotInVoterSet).costs(budgetAdds),
	ActionRemoveVoter:         local("RemoveVoter", (*Ctx).RemoveVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet, NotLastVoter).costs(budgetRemoves),
	ActionUpdateVoter:         local("UpdateVoter", (*Ctx).UpdateVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet).costs(budgetUpdates),
	ActionUpgradeKRaftVersion: local("UpgradeKRaftVersion", (*Ctx).UpgradeKRaftVersion, IsLeader, LeaderChangePresent, IsStatic).onlyIf(beginsStatic).with(twicePerLog),

	// Linearizable reads, which Kafka lacks: ext_reads.go.
	ActionStartRead: local("StartRead", (*Ctx).StartRead, IsLeader, NotReading, EpochCommitted).costs(budgetReads).with(newReads),
	ActionServeRead: local("ServeRead", (*Ctx).ServeRead, IsLeader, IsReading, ReadConfirmed).inOrder(),

	// Faults: environment.go, ext_floor.go.
	ActionCrash:           local("Crash", (*Ctx).Crash, IsUp, KeepInRange).costs(BudgetCrashes),
	ActionLoseDisk:        local("LoseDisk", (*Ctx).LoseDisk, IsUp).costs(budgetDisks),
	ActionRestoreOldDisk:  local("RestoreOldDisk", (*Ctx).RestoreOldDisk, IsUp).costs(budgetDisks).onlyIf(restoresDisks),
	ActionLoseRecords:     local("LoseRecords", (*Ctx).LoseRecords, KeepInRange).costs(budgetLosses).with(losses),
	ActionRestart:         local("Restart", (*Ctx).Restart, IsDown).inOrder(),
	ActionDrop:            {name: "Drop"},
	ActionDuplicate:       {name: "Duplicate"},
	ActionCloseConnection: {name: "CloseConnection"},
}

// ActionID identifies an action. Traces, stories and docs use the same action names.
type ActionID uint8

// Actions.
const (
	ActionBecomeProspective ActionID = iota
	ActionBecomeCandidate
	ActionAbandonPreVote
	ActionSendVoteRequest
	ActionBecomeLeader
	ActionAppendLeaderChange
	ActionSendBeginQuorumEpoch
	ActionAppend
	ActionFlush
	ActionSendFetch
	ActionCheckQuorumResign
	ActionResign
	ActionSendEndQuorumEpoch
	ActionLeaveResigned
	ActionStartRead
	ActionServeRead
	ActionTakeSnapshot
	ActionAdvanceLogStart
	ActionSendFetchSnapshot
	ActionInstallSnapshot
	ActionAbandonSnapshot
	ActionAddVoter
	ActionRemoveVoter
	ActionUpdateVoter
	ActionCrash
	ActionLoseDisk
	ActionRestart
	ActionHandleVoteRequest
	ActionHandleVoteResponse
	ActionHandleBeginQuorumEpochRequest
	ActionHandleBeginQuorumEpochResponse
	ActionHandleEndQuorumEpochRequest
	ActionHandleEndQuorumEpochResponse
	ActionHandleFetchRequest
	ActionHandleFetchResponse
	ActionHandleFetchSnapshotRequest
	ActionHandleFetchSnapshotResponse
	ActionUpgradeKRaftVersion
	ActionLoseRecords
	ActionSkipEpochs
	ActionQueueAppend
	ActionWriteQueued
	ActionBeginSnapshot
	ActionFinishSnapshot
	ActionRestoreOldDisk
	NumReplicaActions

	// The environment's actions on messages follow.
	ActionDrop            = NumReplicaActions + ActionID(Drop)
	ActionDuplicate       = NumReplicaActions + ActionID(Duplicate)
	ActionCloseConnection = NumReplicaActions + ActionID(CloseConnection)
	NumActions            = ActionCloseConnection + 1
)
