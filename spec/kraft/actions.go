package kraft

// ActionTable lists every step, like Next in TLA+. In one step, a replica takes a local action, or the receiver of a
// message in flight runs its handler, or the network loses or delays a message, or duplicates it.
//
// An entry names the guards that the action may require; a test compares them with its source. The calls that follow
// them concern only models (model_actions.go).
//
// A new action needs a constant below and one entry here, such as
//
//	ActionCompact: local("Compact", Compact, IsUp).costs(budgetSnapshots).reads("compacts its log"),
var ActionTable = [NumActions]actionInfo{
	// Elections (KIP-595, KIP-996): election.go.
	ActionBecomeProspective:  local("BecomeProspective", BecomeProspective, IsVoter, SupportsPreVote, MayStand).inOrder().reads("asks around whether it would be elected"),
	ActionAbandonPreVote:     local("AbandonPreVote", AbandonPreVote, IsProspective).inOrder().reads("gives up asking whether it would be elected"),
	ActionBecomeCandidate:    local("BecomeCandidate", BecomeCandidate, IsVoter, MayStand, HasPreVotes, IsProspective).inOrder(),
	ActionSendVoteRequest:    local("SendVoteRequest", SendVoteRequest, IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter).inOrder(),
	ActionHandleVoteRequest:  handler("HandleVoteRequest", HandleVoteRequest, Vote, ofRequest, IsUp, NotStale, NewerEpoch, VoteAllowed, FirstVote),
	ActionHandleVoteResponse: handler("HandleVoteResponse", HandleVoteResponse, Vote, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, Tallying, WasGranted),
	ActionBecomeLeader:       local("BecomeLeader", BecomeLeader, IsCandidate, HasMajority).inOrder(),

	// A leader announces its epoch (KIP-595): election.go.
	ActionSendBeginQuorumEpoch:           local("SendBeginQuorumEpoch", SendBeginQuorumEpoch, IsLeader, ToOtherVoter).inOrder(),
	ActionHandleBeginQuorumEpochRequest:  handler("HandleBeginQuorumEpochRequest", HandleBeginQuorumEpochRequest, BeginQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleBeginQuorumEpochResponse: handler("HandleBeginQuorumEpochResponse", HandleBeginQuorumEpochResponse, BeginQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromReader),

	// A leader resigns (KIP-595, KIP-996): election.go.
	ActionCheckQuorumResign:            local("CheckQuorumResign", CheckQuorumResign, IsLeader, OthersVote).costs(budgetResigns).onlyIf(checksQuorum),
	ActionResign:                       local("Resign", Resign, IsLeader).costs(budgetResigns).with(resignations),
	ActionSendEndQuorumEpoch:           local("SendEndQuorumEpoch", SendEndQuorumEpoch, IsResigned, ToOtherVoter).inOrder(),
	ActionHandleEndQuorumEpochRequest:  handler("HandleEndQuorumEpochRequest", HandleEndQuorumEpochRequest, EndQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleEndQuorumEpochResponse: handler("HandleEndQuorumEpochResponse", HandleEndQuorumEpochResponse, EndQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader),
	ActionLeaveResigned:                local("LeaveResigned", LeaveResigned, SupportsPreVote, IsResigned).inOrder(),

	// Replication (KIP-595): commit.go, fetch.go. Flush and HandleFetchRequest apply the commit rule.
	ActionAppendLeaderChange:  local("AppendLeaderChange", AppendLeaderChange, IsLeader, LeaderChangeMissing, TruncationFlushed).inOrder(),
	ActionAppend:              local("Append", Append, IsLeader, LeaderChangePresent).costs(BudgetRecords),
	ActionFlush:               local("Flush", Flush, IsUp, SomethingToFlush, FlushInRange).inOrder(),
	ActionSendFetch:           local("SendFetch", SendFetch, IsFetcher, ToOther, ToLeader, LogFlushed).inOrder(),
	ActionHandleFetchRequest:  handler("HandleFetchRequest", HandleFetchRequest, Fetch, ofRequest, IsUp, PrefixInRange, ServesFetch, NotBelowLog, FetchIsValid, OfVoter),
	ActionHandleFetchResponse: handler("HandleFetchResponse", HandleFetchResponse, Fetch, ofResponse, IsUp, TruncationFlushed, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, AnswersFetch, NamesSnapshot, SnapshotWanted, FetchDiverges, MovesForward),

	// Snapshots (KIP-630): snapshot.go.
	ActionTakeSnapshot:                local("TakeSnapshot", TakeSnapshot, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed).costs(budgetSnapshots).with(newSnapshots),
	ActionAdvanceLogStart:             local("AdvanceLogStart", AdvanceLogStart, IsUp, LogStartIsLater, SnapshotHeld).inOrder().with(batchEnds),
	ActionSendFetchSnapshot:           local("SendFetchSnapshot", SendFetchSnapshot, IsFollower, ToLeader, IsReceiving, LogFlushed).inOrder(),
	ActionHandleFetchSnapshotRequest:  handler("HandleFetchSnapshotRequest", HandleFetchSnapshotRequest, FetchSnapshot, ofRequest, IsUp, ServesFetch, SnapshotHeld, PositionInSnapshot, PartInRange),
	ActionHandleFetchSnapshotResponse: handler("HandleFetchSnapshotResponse", HandleFetchSnapshotResponse, FetchSnapshot, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, IsReceiving, PartFits),
	ActionInstallSnapshot:             local("InstallSnapshot", InstallSnapshot, IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed).inOrder(),
	ActionAbandonSnapshot:             local("AbandonSnapshot", AbandonSnapshot, IsReceiving).inOrder().reads("drops what it has received of a snapshot"),

	// Voter sets (KIP-853): membership.go, upgrade.go.
	ActionAddVoter:            local("AddVoter", AddVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, NotInVoterSet).costs(budgetAdds),
	ActionRemoveVoter:         local("RemoveVoter", RemoveVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet, NotLastVoter).costs(budgetRemoves),
	ActionUpdateVoter:         local("UpdateVoter", UpdateVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet).costs(budgetUpdates),
	ActionUpgradeKRaftVersion: local("UpgradeKRaftVersion", UpgradeKRaftVersion, IsLeader, LeaderChangePresent, IsStatic).onlyIf(beginsStatic).with(twicePerLog),

	// Linearizable reads, which Kafka lacks: ext_reads.go.
	ActionStartRead: local("StartRead", StartRead, IsLeader, NotReading, EpochCommitted).costs(budgetReads).with(newReads),
	ActionServeRead: local("ServeRead", ServeRead, IsLeader, IsReading, ReadConfirmed).inOrder(),

	// Faults: environment.go, ext_floor.go.
	ActionCrash:           local("Crash", Crash, IsUp, KeepInRange).costs(BudgetCrashes),
	ActionLoseDisk:        local("LoseDisk", LoseDisk, IsUp).costs(budgetDisks),
	ActionLoseRecords:     local("LoseRecords", LoseRecords, KeepInRange).costs(budgetLosses).with(losses),
	ActionRestart:         local("Restart", Restart, IsDown).inOrder(),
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
	NumReplicaActions

	// The environment's actions on messages follow.
	ActionDrop            = NumReplicaActions + ActionID(Drop)
	ActionDuplicate       = NumReplicaActions + ActionID(Duplicate)
	ActionCloseConnection = NumReplicaActions + ActionID(CloseConnection)
	NumActions            = ActionCloseConnection + 1
)
