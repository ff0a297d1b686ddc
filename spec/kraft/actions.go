package kraft

// ActionTable declares each action, with the guards that it may require; a test compares them
// with its source. A new action needs a constant below and one entry here, such as
//
//	ActionCompact: local("Compact", Compact, IsUp).costs(budgetSnapshots).reads("compacts its log"),
var ActionTable = [NumActions]actionInfo{
	ActionBecomeProspective:              local("BecomeProspective", BecomeProspective, IsVoter, SupportsPreVote, MayStand).inOrder().reads("asks around whether it would be elected"),
	ActionBecomeCandidate:                local("BecomeCandidate", BecomeCandidate, IsVoter, MayStand, HasPreVotes, IsProspective).inOrder(),
	ActionAbandonPreVote:                 local("AbandonPreVote", AbandonPreVote, IsProspective).inOrder().reads("gives up asking whether it would be elected"),
	ActionSendVoteRequest:                local("SendVoteRequest", SendVoteRequest, IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter).inOrder(),
	ActionBecomeLeader:                   local("BecomeLeader", BecomeLeader, IsCandidate, HasMajority).inOrder(),
	ActionAppendLeaderChange:             local("AppendLeaderChange", AppendLeaderChange, IsLeader, LeaderChangeMissing, TruncationFlushed).inOrder(),
	ActionSendBeginQuorumEpoch:           local("SendBeginQuorumEpoch", SendBeginQuorumEpoch, IsLeader, ToOtherVoter).inOrder(),
	ActionAppend:                         local("Append", Append, IsLeader, LeaderChangePresent).costs(BudgetRecords),
	ActionFlush:                          local("Flush", Flush, IsUp, SomethingToFlush, FlushInRange).inOrder(),
	ActionSendFetch:                      local("SendFetch", SendFetch, IsFetcher, ToOther, ToLeader, LogFlushed).inOrder(),
	ActionCheckQuorumResign:              local("CheckQuorumResign", CheckQuorumResign, IsLeader, OthersVote).costs(budgetResigns).onlyIf(checksQuorum),
	ActionResign:                         local("Resign", Resign, IsLeader).costs(budgetResigns).with(resignations),
	ActionSendEndQuorumEpoch:             local("SendEndQuorumEpoch", SendEndQuorumEpoch, IsResigned, ToOtherVoter).inOrder(),
	ActionLeaveResigned:                  local("LeaveResigned", LeaveResigned, SupportsPreVote, IsResigned).inOrder(),
	ActionStartRead:                      local("StartRead", StartRead, IsLeader, NotReading, EpochCommitted).costs(budgetReads),
	ActionServeRead:                      local("ServeRead", ServeRead, IsLeader, IsReading, ReadConfirmed).inOrder(),
	ActionTakeSnapshot:                   local("TakeSnapshot", TakeSnapshot, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed).costs(budgetSnapshots).with(newSnapshots),
	ActionAdvanceLogStart:                local("AdvanceLogStart", AdvanceLogStart, IsUp, LogStartIsLater, SnapshotHeld).inOrder().with(batchEnds),
	ActionSendFetchSnapshot:              local("SendFetchSnapshot", SendFetchSnapshot, IsFollower, ToLeader, IsReceiving, LogFlushed).inOrder(),
	ActionInstallSnapshot:                local("InstallSnapshot", InstallSnapshot, IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed).inOrder(),
	ActionAbandonSnapshot:                local("AbandonSnapshot", AbandonSnapshot, IsReceiving).inOrder().reads("drops what it has received of a snapshot"),
	ActionAddVoter:                       local("AddVoter", AddVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, NotInVoterSet).costs(budgetAdds),
	ActionRemoveVoter:                    local("RemoveVoter", RemoveVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet, NotLastVoter).costs(budgetRemoves),
	ActionUpdateVoter:                    local("UpdateVoter", UpdateVoter, IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet).costs(budgetUpdates),
	ActionCrash:                          local("Crash", Crash, IsUp, KeepInRange).costs(BudgetCrashes),
	ActionLoseDisk:                       local("LoseDisk", LoseDisk, IsUp).costs(budgetDisks),
	ActionRestart:                        local("Restart", Restart, IsDown).inOrder(),
	ActionHandleVoteRequest:              handler("HandleVoteRequest", HandleVoteRequest, Vote, ofRequest, IsUp, NotStale, NewerEpoch, VoteAllowed, FirstVote),
	ActionHandleVoteResponse:             handler("HandleVoteResponse", HandleVoteResponse, Vote, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, Tallying, WasGranted),
	ActionHandleBeginQuorumEpochRequest:  handler("HandleBeginQuorumEpochRequest", HandleBeginQuorumEpochRequest, BeginQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleBeginQuorumEpochResponse: handler("HandleBeginQuorumEpochResponse", HandleBeginQuorumEpochResponse, BeginQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromReader),
	ActionHandleEndQuorumEpochRequest:    handler("HandleEndQuorumEpochRequest", HandleEndQuorumEpochRequest, EndQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleEndQuorumEpochResponse:   handler("HandleEndQuorumEpochResponse", HandleEndQuorumEpochResponse, EndQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader),
	ActionHandleFetchRequest:             handler("HandleFetchRequest", HandleFetchRequest, Fetch, ofRequest, IsUp, PrefixInRange, ServesFetch, NotBelowLog, FetchIsValid, OfVoter),
	ActionHandleFetchResponse:            handler("HandleFetchResponse", HandleFetchResponse, Fetch, ofResponse, IsUp, TruncationFlushed, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, AnswersFetch, NamesSnapshot, SnapshotWanted, FetchDiverges, MovesForward),
	ActionHandleFetchSnapshotRequest:     handler("HandleFetchSnapshotRequest", HandleFetchSnapshotRequest, FetchSnapshot, ofRequest, IsUp, ServesFetch, SnapshotHeld, PositionInSnapshot, PartInRange),
	ActionHandleFetchSnapshotResponse:    handler("HandleFetchSnapshotResponse", HandleFetchSnapshotResponse, FetchSnapshot, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, IsReceiving, PartFits),
	ActionUpgradeKRaftVersion:            local("UpgradeKRaftVersion", UpgradeKRaftVersion, IsLeader, LeaderChangePresent, IsStatic).onlyIf(beginsStatic).with(twicePerLog),
	ActionDrop:                           {name: "Drop"},
	ActionDuplicate:                      {name: "Duplicate"},
	ActionCloseConnection:                {name: "CloseConnection"},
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
	NumReplicaActions

	// The environment's actions on messages follow.
	ActionDrop            = NumReplicaActions + ActionID(Drop)
	ActionDuplicate       = NumReplicaActions + ActionID(Duplicate)
	ActionCloseConnection = NumReplicaActions + ActionID(CloseConnection)
	NumActions            = ActionCloseConnection + 1
)
