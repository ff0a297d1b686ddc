package kraft

// ActionTable lists every step, like Next in TLA+. In one step, a replica takes a local action, or the receiver of a
// message in flight runs its handler, or the network loses or delays a message, or duplicates it.
//
// An action requires its guards, and then changes one replica. This is one, from election.go:
//
//	func (c *Ctx) SendEndQuorumEpoch(r *Replica, a Args, out *Outbox) bool {
//		if !c.Require(IsResigned, r.Role == Resigned) ||
//			!c.Require(ToOtherVoter, a.Dst != r.ID && c.VoterSet(r).Has(a.Dst)) {
//			return false
//		}
//		out.send(request(r, EndQuorumEpoch, a.Dst))
//		return true
//	}
//
// A new action needs a constant below, and an entry here with the guards that it may require. A test compares them
// with its source. Every model then offers it, unless model_offers.go says otherwise.
var ActionTable = [NumActions]actionInfo{
	// Elections (KIP-595, KIP-996): election.go.
	ActionBecomeProspective: local("BecomeProspective", (*Ctx).BecomeProspective,
		IsVoter, SupportsPreVote, MayStand),
	ActionAbandonPreVote: local("AbandonPreVote", (*Ctx).AbandonPreVote,
		IsProspective),
	ActionBecomeCandidate: local("BecomeCandidate", (*Ctx).BecomeCandidate,
		IsVoter, MayStand, HasPreVotes, IsProspective),
	ActionSendVoteRequest: local("SendVoteRequest", (*Ctx).SendVoteRequest,
		IsNominee, NotGranted, ToOtherVoter, LogFlushed, ToPreVoter),
	ActionHandleVoteRequest: handler("HandleVoteRequest", (*Ctx).HandleVoteRequest,
		Vote, ofRequest, IsUp, NotStale, NewerEpoch, VoteAllowed, FirstVote),
	ActionHandleVoteResponse: handler("HandleVoteResponse", (*Ctx).HandleVoteResponse,
		Vote, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, Tallying, WasGranted),
	ActionBecomeLeader: local("BecomeLeader", (*Ctx).BecomeLeader,
		IsCandidate, HasMajority),

	// A leader announces its epoch (KIP-595): election.go.
	ActionSendBeginQuorumEpoch: local("SendBeginQuorumEpoch", (*Ctx).SendBeginQuorumEpoch,
		IsLeader, ToOtherVoter),
	ActionHandleBeginQuorumEpochRequest: handler("HandleBeginQuorumEpochRequest", (*Ctx).HandleBeginQuorumEpochRequest,
		BeginQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleBeginQuorumEpochResponse: handler("HandleBeginQuorumEpochResponse", (*Ctx).HandleBeginQuorumEpochResponse,
		BeginQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromReader),

	// A leader resigns (KIP-595, KIP-996): election.go, ext_stranded.go.
	ActionCheckQuorumResign: local("CheckQuorumResign", (*Ctx).CheckQuorumResign,
		IsLeader, OthersVote),
	ActionResign: local("Resign", (*Ctx).Resign,
		IsLeader),
	ActionSkipEpochs: local("SkipEpochs", (*Ctx).SkipEpochs,
		IsLeader),
	ActionSendEndQuorumEpoch: local("SendEndQuorumEpoch", (*Ctx).SendEndQuorumEpoch,
		IsResigned, ToOtherVoter),
	ActionHandleEndQuorumEpochRequest: handler("HandleEndQuorumEpochRequest", (*Ctx).HandleEndQuorumEpochRequest,
		EndQuorumEpoch, ofRequest, IsUp, NotStale, NewerEpoch),
	ActionHandleEndQuorumEpochResponse: handler("HandleEndQuorumEpochResponse", (*Ctx).HandleEndQuorumEpochResponse,
		EndQuorumEpoch, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader),
	ActionLeaveResigned: local("LeaveResigned", (*Ctx).LeaveResigned,
		SupportsPreVote, IsResigned),

	// Replication (KIP-595): commit.go, queue.go, fetch.go. Flush and HandleFetchRequest apply the commit rule.
	ActionAppendLeaderChange: local("AppendLeaderChange", (*Ctx).AppendLeaderChange,
		IsLeader, LeaderChangeMissing, TruncationFlushed),
	ActionAppend: local("Append", (*Ctx).Append,
		IsLeader, LeaderChangePresent),
	ActionQueueAppend: local("QueueAppend", (*Ctx).QueueAppend,
		IsLeader, LeaderChangePresent),
	ActionWriteQueued: local("WriteQueued", (*Ctx).WriteQueued),
	ActionFlush: local("Flush", (*Ctx).Flush,
		IsUp, SomethingToFlush, FlushInRange),
	ActionSendFetch: local("SendFetch", (*Ctx).SendFetch,
		IsFetcher, ToOther, ToLeader, LogFlushed),
	ActionHandleFetchRequest: handler("HandleFetchRequest", (*Ctx).HandleFetchRequest,
		Fetch, ofRequest, IsUp, PrefixInRange, ServesFetch, NotBelowLog, FetchIsValid, OfVoter),
	ActionHandleFetchResponse: handler("HandleFetchResponse", (*Ctx).HandleFetchResponse,
		Fetch, ofResponse, IsUp, TruncationFlushed, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader,
		AnswersFetch, NamesSnapshot, SnapshotWanted, FetchDiverges, MovesForward),

	// Snapshots (KIP-630): snapshot.go.
	ActionTakeSnapshot: local("TakeSnapshot", (*Ctx).TakeSnapshot,
		IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed),
	ActionBeginSnapshot: local("BeginSnapshot", (*Ctx).BeginSnapshot,
		NotWriting, IsUp, SnapshotIsLater, SnapshotInLog, BelowHighWatermark, BelowFlushed),
	ActionFinishSnapshot: local("FinishSnapshot", (*Ctx).FinishSnapshot,
		IsWriting),
	ActionAdvanceLogStart: local("AdvanceLogStart", (*Ctx).AdvanceLogStart,
		IsUp, LogStartIsLater, SnapshotHeld),
	ActionSendFetchSnapshot: local("SendFetchSnapshot", (*Ctx).SendFetchSnapshot,
		IsFollower, ToLeader, IsReceiving, LogFlushed),
	ActionHandleFetchSnapshotRequest: handler("HandleFetchSnapshotRequest", (*Ctx).HandleFetchSnapshotRequest,
		FetchSnapshot, ofRequest, IsUp, ServesFetch, SnapshotHeld, PositionInSnapshot, PartInRange),
	ActionHandleFetchSnapshotResponse: handler("HandleFetchSnapshotResponse", (*Ctx).HandleFetchSnapshotResponse,
		FetchSnapshot, ofResponse, IsUp, NotStale, NewerEpoch, NoError, NamesLeader, FromLeader, IsReceiving, PartFits),
	ActionInstallSnapshot: local("InstallSnapshot", (*Ctx).InstallSnapshot,
		IsFollower, SnapshotReceived, SnapshotWanted, LogFlushed),
	ActionAbandonSnapshot: local("AbandonSnapshot", (*Ctx).AbandonSnapshot,
		IsReceiving),

	// Voter sets (KIP-853): membership.go, upgrade.go.
	ActionAddVoter: local("AddVoter", (*Ctx).AddVoter,
		IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, NotInVoterSet),
	ActionRemoveVoter: local("RemoveVoter", (*Ctx).RemoveVoter,
		IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet, NotLastVoter),
	ActionUpdateVoter: local("UpdateVoter", (*Ctx).UpdateVoter,
		IsLeader, EpochCommitted, IsDynamic, NoUncommittedChange, InVoterSet),
	ActionUpgradeKRaftVersion: local("UpgradeKRaftVersion", (*Ctx).UpgradeKRaftVersion,
		IsLeader, LeaderChangePresent, IsStatic),

	// Linearizable reads, which Kafka lacks: ext_reads.go.
	ActionStartRead: local("StartRead", (*Ctx).StartRead,
		IsLeader, NotReading, EpochCommitted),
	ActionServeRead: local("ServeRead", (*Ctx).ServeRead,
		IsLeader, IsReading, ReadConfirmed),

	// Faults: environment.go, ext_floor.go.
	ActionCrash: local("Crash", (*Ctx).Crash,
		IsUp, KeepInRange),
	ActionLoseDisk: local("LoseDisk", (*Ctx).LoseDisk,
		IsUp),
	ActionRestoreOldDisk: local("RestoreOldDisk", (*Ctx).RestoreOldDisk,
		IsUp),
	ActionLoseRecords: local("LoseRecords", (*Ctx).LoseRecords,
		KeepInRange),
	ActionRestart: local("Restart", (*Ctx).Restart,
		IsDown),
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
