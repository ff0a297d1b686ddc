package spec

import (
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/models"
	"github.com/quorate/quorate/spec/kraft/proofs" //lint:ignore SA1019 released names must keep working
)

type (
	// Deprecated: use [kraft.Action].
	Action = kraft.Action
	// Deprecated: use [kraft.ActionID].
	ActionID = kraft.ActionID
	// Deprecated: use [kraft.Args].
	Args = kraft.Args
	// Deprecated: use [kraft.Concern].
	Concern = kraft.Concern
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	Conjunct = proofs.Conjunct
	// Deprecated: use [kraft.Constant].
	Constant = kraft.Constant
	// Deprecated: use [kraft.Ctx].
	Ctx = kraft.Ctx
	// Deprecated: use [kraft.Effect].
	Effect = kraft.Effect
	// Deprecated: use [kraft.Election].
	Election = kraft.Election
	// Deprecated: use [kraft.Epoch].
	Epoch = kraft.Epoch
	// Deprecated: use [kraft.EpochStart].
	EpochStart = kraft.EpochStart
	// Deprecated: use [kraft.Error].
	Error = kraft.Error
	// Deprecated: use [kraft.Fetching].
	Fetching = kraft.Fetching
	// Deprecated: use [kraft.Ghost].
	Ghost = kraft.Ghost
	// Deprecated: use [kraft.Guard].
	Guard = kraft.Guard
	// Deprecated: use [kraft.GuardSet].
	GuardSet = kraft.GuardSet
	// Deprecated: use [kraft.Handler].
	Handler = kraft.Handler
	// Deprecated: use [kraft.Happened].
	Happened = kraft.Happened
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	History = proofs.History
	// Deprecated: use [kraft.ID].
	ID = kraft.ID
	// Deprecated: use [kraft.Kind].
	Kind = kraft.Kind
	// Deprecated: use [kraft.KindSet].
	KindSet = kraft.KindSet
	// Deprecated: use [live.LiveModel].
	LiveModel = live.LiveModel
	// Deprecated: use [live.LivePin].
	LivePin = live.LivePin
	// Deprecated: use [live.LiveReplica].
	LiveReplica = live.LiveReplica
	// Deprecated: use [live.LiveSystem].
	LiveSystem = live.LiveSystem
	// Deprecated: use [live.LivenessMutation].
	LivenessMutation = live.LivenessMutation
	// Deprecated: use [kraft.Log].
	Log = kraft.Log
	// Deprecated: use [kraft.MessageView].
	MessageView = kraft.MessageView
	// Deprecated: use [kraft.Model].
	Model = kraft.Model
	// Deprecated: use [kraft.Msg].
	Msg = kraft.Msg
	// Deprecated: use [kraft.Mutation].
	Mutation = kraft.Mutation
	// Deprecated: use [kraft.NetworkAction].
	NetworkAction = kraft.NetworkAction
	// Deprecated: use [kraft.Offset].
	Offset = kraft.Offset
	// Deprecated: use [kraft.Outbox].
	Outbox = kraft.Outbox
	// Deprecated: use [kraft.Pin].
	Pin = kraft.Pin
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofBreak = proofs.ProofBreak
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofState = proofs.ProofState
	// Deprecated: use [kraft.Quorum].
	Quorum = kraft.Quorum
	// Deprecated: use [kraft.RecordKind].
	RecordKind = kraft.RecordKind
	// Deprecated: use [kraft.Replica].
	Replica = kraft.Replica
	// Deprecated: use [kraft.ReplicaView].
	ReplicaView = kraft.ReplicaView
	// Deprecated: use [kraft.Role].
	Role = kraft.Role
	// Deprecated: use [kraft.Rules].
	Rules = kraft.Rules
	// Deprecated: use [kraft.Run].
	Run = kraft.Run
	// Deprecated: use [kraft.Set].
	Set = kraft.Set
	// Deprecated: use [kraft.Snapshot].
	Snapshot = kraft.Snapshot
	// Deprecated: use [kraft.Snapshots].
	Snapshots = kraft.Snapshots
	// Deprecated: use [kraft.Starts].
	Starts = kraft.Starts
	// Deprecated: use [kraft.System].
	System = kraft.System
	// Deprecated: use [kraft.Trial].
	Trial = kraft.Trial
	// Deprecated: use [kraft.Variant].
	Variant = kraft.Variant
	// Deprecated: use [kraft.Version].
	Version = kraft.Version
)

const (
	// Deprecated: use [kraft.ActionAbandonPreVote].
	ActionAbandonPreVote = kraft.ActionAbandonPreVote
	// Deprecated: use [kraft.ActionAbandonSnapshot].
	ActionAbandonSnapshot = kraft.ActionAbandonSnapshot
	// Deprecated: use [kraft.ActionAddVoter].
	ActionAddVoter = kraft.ActionAddVoter
	// Deprecated: use [kraft.ActionAdvanceLogStart].
	ActionAdvanceLogStart = kraft.ActionAdvanceLogStart
	// Deprecated: use [kraft.ActionAppend].
	ActionAppend = kraft.ActionAppend
	// Deprecated: use [kraft.ActionAppendLeaderChange].
	ActionAppendLeaderChange = kraft.ActionAppendLeaderChange
	// Deprecated: use [kraft.ActionBecomeCandidate].
	ActionBecomeCandidate = kraft.ActionBecomeCandidate
	// Deprecated: use [kraft.ActionBecomeLeader].
	ActionBecomeLeader = kraft.ActionBecomeLeader
	// Deprecated: use [kraft.ActionBecomeProspective].
	ActionBecomeProspective = kraft.ActionBecomeProspective
	// Deprecated: use [kraft.ActionCheckQuorumResign].
	ActionCheckQuorumResign = kraft.ActionCheckQuorumResign
	// Deprecated: use [kraft.ActionCloseConnection].
	ActionCloseConnection = kraft.ActionCloseConnection
	// Deprecated: use [kraft.ActionCrash].
	ActionCrash = kraft.ActionCrash
	// Deprecated: use [kraft.ActionDrop].
	ActionDrop = kraft.ActionDrop
	// Deprecated: use [kraft.ActionDuplicate].
	ActionDuplicate = kraft.ActionDuplicate
	// Deprecated: use [kraft.ActionFlush].
	ActionFlush = kraft.ActionFlush
	// Deprecated: use [kraft.ActionHandleBeginQuorumEpochRequest].
	ActionHandleBeginQuorumEpochRequest = kraft.ActionHandleBeginQuorumEpochRequest
	// Deprecated: use [kraft.ActionHandleBeginQuorumEpochResponse].
	ActionHandleBeginQuorumEpochResponse = kraft.ActionHandleBeginQuorumEpochResponse
	// Deprecated: use [kraft.ActionHandleEndQuorumEpochRequest].
	ActionHandleEndQuorumEpochRequest = kraft.ActionHandleEndQuorumEpochRequest
	// Deprecated: use [kraft.ActionHandleEndQuorumEpochResponse].
	ActionHandleEndQuorumEpochResponse = kraft.ActionHandleEndQuorumEpochResponse
	// Deprecated: use [kraft.ActionHandleFetchRequest].
	ActionHandleFetchRequest = kraft.ActionHandleFetchRequest
	// Deprecated: use [kraft.ActionHandleFetchResponse].
	ActionHandleFetchResponse = kraft.ActionHandleFetchResponse
	// Deprecated: use [kraft.ActionHandleFetchSnapshotRequest].
	ActionHandleFetchSnapshotRequest = kraft.ActionHandleFetchSnapshotRequest
	// Deprecated: use [kraft.ActionHandleFetchSnapshotResponse].
	ActionHandleFetchSnapshotResponse = kraft.ActionHandleFetchSnapshotResponse
	// Deprecated: use [kraft.ActionHandleVoteRequest].
	ActionHandleVoteRequest = kraft.ActionHandleVoteRequest
	// Deprecated: use [kraft.ActionHandleVoteResponse].
	ActionHandleVoteResponse = kraft.ActionHandleVoteResponse
	// Deprecated: use [kraft.ActionInstallSnapshot].
	ActionInstallSnapshot = kraft.ActionInstallSnapshot
	// Deprecated: use [kraft.ActionLeaveResigned].
	ActionLeaveResigned = kraft.ActionLeaveResigned
	// Deprecated: use [kraft.ActionLoseDisk].
	ActionLoseDisk = kraft.ActionLoseDisk
	// Deprecated: use [kraft.ActionRemoveVoter].
	ActionRemoveVoter = kraft.ActionRemoveVoter
	// Deprecated: use [kraft.ActionResign].
	ActionResign = kraft.ActionResign
	// Deprecated: use [kraft.ActionRestart].
	ActionRestart = kraft.ActionRestart
	// Deprecated: use [kraft.ActionSendBeginQuorumEpoch].
	ActionSendBeginQuorumEpoch = kraft.ActionSendBeginQuorumEpoch
	// Deprecated: use [kraft.ActionSendEndQuorumEpoch].
	ActionSendEndQuorumEpoch = kraft.ActionSendEndQuorumEpoch
	// Deprecated: use [kraft.ActionSendFetch].
	ActionSendFetch = kraft.ActionSendFetch
	// Deprecated: use [kraft.ActionSendFetchSnapshot].
	ActionSendFetchSnapshot = kraft.ActionSendFetchSnapshot
	// Deprecated: use [kraft.ActionSendVoteRequest].
	ActionSendVoteRequest = kraft.ActionSendVoteRequest
	// Deprecated: use [kraft.ActionServeRead].
	ActionServeRead = kraft.ActionServeRead
	// Deprecated: use [kraft.ActionStartRead].
	ActionStartRead = kraft.ActionStartRead
	// Deprecated: use [kraft.ActionTakeSnapshot].
	ActionTakeSnapshot = kraft.ActionTakeSnapshot
	// Deprecated: use [kraft.ActionUpdateVoter].
	ActionUpdateVoter = kraft.ActionUpdateVoter
	// Deprecated: use [kraft.AddedVoterElected].
	AddedVoterElected = kraft.AddedVoterElected
	// Deprecated: use [kraft.AnswersFetch].
	AnswersFetch = kraft.AnswersFetch
	// Deprecated: use [kraft.Appended].
	Appended = kraft.Appended
	// Deprecated: use [kraft.BeginQuorumEpoch].
	BeginQuorumEpoch = kraft.BeginQuorumEpoch
	// Deprecated: use [kraft.BelowFlushed].
	BelowFlushed = kraft.BelowFlushed
	// Deprecated: use [kraft.BelowHighWatermark].
	BelowHighWatermark = kraft.BelowHighWatermark
	// Deprecated: use [kraft.Candidate].
	Candidate = kraft.Candidate
	// Deprecated: use [kraft.CandidateRestarted].
	CandidateRestarted = kraft.CandidateRestarted
	// Deprecated: use [kraft.ChangeTakenBack].
	ChangeTakenBack = kraft.ChangeTakenBack
	// Deprecated: use [kraft.ClientRecordCommitted].
	ClientRecordCommitted = kraft.ClientRecordCommitted
	// Deprecated: use [kraft.CloseConnection].
	CloseConnection = kraft.CloseConnection
	// Deprecated: use [kraft.Committed].
	Committed = kraft.Committed
	// Deprecated: use [kraft.CommittedFromOutside].
	CommittedFromOutside = kraft.CommittedFromOutside
	// Deprecated: use [kraft.CommittedStable].
	CommittedStable = kraft.CommittedStable
	// Deprecated: use [kraft.Data].
	Data = kraft.Data
	// Deprecated: use [kraft.DivergenceFound].
	DivergenceFound = kraft.DivergenceFound
	// Deprecated: use [kraft.Down].
	Down = kraft.Down
	// Deprecated: use [kraft.Drop].
	Drop = kraft.Drop
	// Deprecated: use [kraft.Duplicate].
	Duplicate = kraft.Duplicate
	// Deprecated: use [kraft.ElectedFromOutside].
	ElectedFromOutside = kraft.ElectedFromOutside
	// Deprecated: use [kraft.ElectionSafety].
	ElectionSafety = kraft.ElectionSafety
	// Deprecated: use [kraft.EndQuorumEpoch].
	EndQuorumEpoch = kraft.EndQuorumEpoch
	// Deprecated: use [kraft.EpochCommitted].
	EpochCommitted = kraft.EpochCommitted
	// Deprecated: use [kraft.EpochLearnedFromFetch].
	EpochLearnedFromFetch = kraft.EpochLearnedFromFetch
	// Deprecated: use [kraft.EpochLearnedFromResignation].
	EpochLearnedFromResignation = kraft.EpochLearnedFromResignation
	// Deprecated: use [kraft.EpochLearnedFromVote].
	EpochLearnedFromVote = kraft.EpochLearnedFromVote
	// Deprecated: use [kraft.FencedLeaderEpoch].
	FencedLeaderEpoch = kraft.FencedLeaderEpoch
	// Deprecated: use [kraft.Fetch].
	Fetch = kraft.Fetch
	// Deprecated: use [kraft.FetchDiverges].
	FetchDiverges = kraft.FetchDiverges
	// Deprecated: use [kraft.FetchIsValid].
	FetchIsValid = kraft.FetchIsValid
	// Deprecated: use [kraft.FetchSnapshot].
	FetchSnapshot = kraft.FetchSnapshot
	// Deprecated: use [kraft.FirstVote].
	FirstVote = kraft.FirstVote
	// Deprecated: use [kraft.FlushInRange].
	FlushInRange = kraft.FlushInRange
	// Deprecated: use [kraft.Follower].
	Follower = kraft.Follower
	// Deprecated: use [kraft.FollowerLearnedHighWatermark].
	FollowerLearnedHighWatermark = kraft.FollowerLearnedHighWatermark
	// Deprecated: use [kraft.FollowerRestarted].
	FollowerRestarted = kraft.FollowerRestarted
	// Deprecated: use [kraft.FromLeader].
	FromLeader = kraft.FromLeader
	// Deprecated: use [kraft.FromReader].
	FromReader = kraft.FromReader
	// Deprecated: use [kraft.HasMajority].
	HasMajority = kraft.HasMajority
	// Deprecated: use [kraft.HasPreVotes].
	HasPreVotes = kraft.HasPreVotes
	// Deprecated: use [kraft.HighWatermarkMovedByFlush].
	HighWatermarkMovedByFlush = kraft.HighWatermarkMovedByFlush
	// Deprecated: use [kraft.HighWatermarkPastLeaderChange].
	HighWatermarkPastLeaderChange = kraft.HighWatermarkPastLeaderChange
	// Deprecated: use [kraft.HwSound].
	HwSound = kraft.HwSound
	// Deprecated: use [kraft.InVoterSet].
	InVoterSet = kraft.InVoterSet
	// Deprecated: use [kraft.Installed].
	Installed = kraft.Installed
	// Deprecated: use [kraft.IsCandidate].
	IsCandidate = kraft.IsCandidate
	// Deprecated: use [kraft.IsDown].
	IsDown = kraft.IsDown
	// Deprecated: use [kraft.IsFetcher].
	IsFetcher = kraft.IsFetcher
	// Deprecated: use [kraft.IsFollower].
	IsFollower = kraft.IsFollower
	// Deprecated: use [kraft.IsLeader].
	IsLeader = kraft.IsLeader
	// Deprecated: use [kraft.IsNominee].
	IsNominee = kraft.IsNominee
	// Deprecated: use [kraft.IsProspective].
	IsProspective = kraft.IsProspective
	// Deprecated: use [kraft.IsReading].
	IsReading = kraft.IsReading
	// Deprecated: use [kraft.IsReceiving].
	IsReceiving = kraft.IsReceiving
	// Deprecated: use [kraft.IsResigned].
	IsResigned = kraft.IsResigned
	// Deprecated: use [kraft.IsUp].
	IsUp = kraft.IsUp
	// Deprecated: use [kraft.IsVoter].
	IsVoter = kraft.IsVoter
	// Deprecated: use [kraft.KRaftVersion].
	KRaftVersion = kraft.KRaftVersion
	// Deprecated: use [kraft.KRaftVoters].
	KRaftVoters = kraft.KRaftVoters
	// Deprecated: use [kraft.KeepInRange].
	KeepInRange = kraft.KeepInRange
	// Deprecated: use [kraft.Leader].
	Leader = kraft.Leader
	// Deprecated: use [kraft.LeaderAppendOnly].
	LeaderAppendOnly = kraft.LeaderAppendOnly
	// Deprecated: use [kraft.LeaderChange].
	LeaderChange = kraft.LeaderChange
	// Deprecated: use [kraft.LeaderChangeMissing].
	LeaderChangeMissing = kraft.LeaderChangeMissing
	// Deprecated: use [kraft.LeaderChangePresent].
	LeaderChangePresent = kraft.LeaderChangePresent
	// Deprecated: use [kraft.LeaderCompleteness].
	LeaderCompleteness = kraft.LeaderCompleteness
	// Deprecated: use [kraft.LeaderLearnedFromAnswer].
	LeaderLearnedFromAnswer = kraft.LeaderLearnedFromAnswer
	// Deprecated: use [kraft.LeaderReplaced].
	LeaderReplaced = kraft.LeaderReplaced
	// Deprecated: use [kraft.LeaderResigned].
	LeaderResigned = kraft.LeaderResigned
	// Deprecated: use [kraft.LedWithSnapshot].
	LedWithSnapshot = kraft.LedWithSnapshot
	// Deprecated: use [kraft.LinearizableRead].
	LinearizableRead = kraft.LinearizableRead
	// Deprecated: use [kraft.LogContiguity].
	LogContiguity = kraft.LogContiguity
	// Deprecated: use [kraft.LogContinuedSnapshot].
	LogContinuedSnapshot = kraft.LogContinuedSnapshot
	// Deprecated: use [kraft.LogFlushed].
	LogFlushed = kraft.LogFlushed
	// Deprecated: use [kraft.LogMatching].
	LogMatching = kraft.LogMatching
	// Deprecated: use [kraft.LogStartAdvanced].
	LogStartAdvanced = kraft.LogStartAdvanced
	// Deprecated: use [kraft.LogStartIsLater].
	LogStartIsLater = kraft.LogStartIsLater
	// Deprecated: use [kraft.LogTruncated].
	LogTruncated = kraft.LogTruncated
	// Deprecated: use [kraft.MaxReplicas].
	MaxReplicas = kraft.MaxReplicas
	// Deprecated: use [kraft.MayStand].
	MayStand = kraft.MayStand
	// Deprecated: use [kraft.MembershipProperties].
	MembershipProperties = kraft.MembershipProperties
	// Deprecated: use [kraft.MonotonicEpoch].
	MonotonicEpoch = kraft.MonotonicEpoch
	// Deprecated: use [kraft.MonotonicHighWatermark].
	MonotonicHighWatermark = kraft.MonotonicHighWatermark
	// Deprecated: use [kraft.MonotonicLogStart].
	MonotonicLogStart = kraft.MonotonicLogStart
	// Deprecated: use [kraft.MovesForward].
	MovesForward = kraft.MovesForward
	// Deprecated: use [kraft.NamesLeader].
	NamesLeader = kraft.NamesLeader
	// Deprecated: use [kraft.NamesSnapshot].
	NamesSnapshot = kraft.NamesSnapshot
	// Deprecated: use [kraft.NewerEpoch].
	NewerEpoch = kraft.NewerEpoch
	// Deprecated: use [kraft.NoError].
	NoError = kraft.NoError
	// Deprecated: use [kraft.NoErrorCode].
	NoErrorCode = kraft.NoErrorCode
	// Deprecated: use [kraft.NoGuard].
	NoGuard = kraft.NoGuard
	// Deprecated: use [kraft.NoUncommittedChange].
	NoUncommittedChange = kraft.NoUncommittedChange
	// Deprecated: use [kraft.Nobody].
	Nobody = kraft.Nobody
	// Deprecated: use [kraft.NotBelowLog].
	NotBelowLog = kraft.NotBelowLog
	// Deprecated: use [kraft.NotGranted].
	NotGranted = kraft.NotGranted
	// Deprecated: use [kraft.NotInVoterSet].
	NotInVoterSet = kraft.NotInVoterSet
	// Deprecated: use [kraft.NotLastVoter].
	NotLastVoter = kraft.NotLastVoter
	// Deprecated: use [kraft.NotLeaderOrFollower].
	NotLeaderOrFollower = kraft.NotLeaderOrFollower
	// Deprecated: use [kraft.NotReading].
	NotReading = kraft.NotReading
	// Deprecated: use [kraft.NotStale].
	NotStale = kraft.NotStale
	// Deprecated: use [kraft.NumActions].
	NumActions = kraft.NumActions
	// Deprecated: use [kraft.NumGuards].
	NumGuards = kraft.NumGuards
	// Deprecated: use [kraft.NumReplicaActions].
	NumReplicaActions = kraft.NumReplicaActions
	// Deprecated: use [kraft.OfCommit].
	OfCommit = kraft.OfCommit
	// Deprecated: use [kraft.OfElection].
	OfElection = kraft.OfElection
	// Deprecated: use [kraft.OfMembership].
	OfMembership = kraft.OfMembership
	// Deprecated: use [kraft.OfSnapshot].
	OfSnapshot = kraft.OfSnapshot
	// Deprecated: use [kraft.OfVoter].
	OfVoter = kraft.OfVoter
	// Deprecated: use [kraft.OneChange].
	OneChange = kraft.OneChange
	// Deprecated: use [kraft.OthersVote].
	OthersVote = kraft.OthersVote
	// Deprecated: use [kraft.OutsiderVoted].
	OutsiderVoted = kraft.OutsiderVoted
	// Deprecated: use [kraft.OwnKinds].
	OwnKinds = kraft.OwnKinds
	// Deprecated: use [kraft.PartFits].
	PartFits = kraft.PartFits
	// Deprecated: use [kraft.PartInRange].
	PartInRange = kraft.PartInRange
	// Deprecated: use [kraft.PositionInSnapshot].
	PositionInSnapshot = kraft.PositionInSnapshot
	// Deprecated: use [kraft.PositionOutOfRange].
	PositionOutOfRange = kraft.PositionOutOfRange
	// Deprecated: use [kraft.PreVote].
	PreVote = kraft.PreVote
	// Deprecated: use [kraft.PreVoteAbandoned].
	PreVoteAbandoned = kraft.PreVoteAbandoned
	// Deprecated: use [kraft.PreVoteRefusedByFollower].
	PreVoteRefusedByFollower = kraft.PreVoteRefusedByFollower
	// Deprecated: use [kraft.PrefixInRange].
	PrefixInRange = kraft.PrefixInRange
	// Deprecated: use [kraft.Prospective].
	Prospective = kraft.Prospective
	// Deprecated: use [kraft.QuorumOverlap].
	QuorumOverlap = kraft.QuorumOverlap
	// Deprecated: use [kraft.ReadConfirmed].
	ReadConfirmed = kraft.ReadConfirmed
	// Deprecated: use [kraft.ReadServed].
	ReadServed = kraft.ReadServed
	// Deprecated: use [kraft.RemovedLeaderResigned].
	RemovedLeaderResigned = kraft.RemovedLeaderResigned
	// Deprecated: use [kraft.Resigned].
	Resigned = kraft.Resigned
	// Deprecated: use [kraft.ResignedLeft].
	ResignedLeft = kraft.ResignedLeft
	// Deprecated: use [kraft.RoleFieldsClear].
	RoleFieldsClear = kraft.RoleFieldsClear
	// Deprecated: use [kraft.ServesFetch].
	ServesFetch = kraft.ServesFetch
	// Deprecated: use [kraft.SnapshotCommitted].
	SnapshotCommitted = kraft.SnapshotCommitted
	// Deprecated: use [kraft.SnapshotCovers].
	SnapshotCovers = kraft.SnapshotCovers
	// Deprecated: use [kraft.SnapshotGone].
	SnapshotGone = kraft.SnapshotGone
	// Deprecated: use [kraft.SnapshotHeld].
	SnapshotHeld = kraft.SnapshotHeld
	// Deprecated: use [kraft.SnapshotInLog].
	SnapshotInLog = kraft.SnapshotInLog
	// Deprecated: use [kraft.SnapshotInstalled].
	SnapshotInstalled = kraft.SnapshotInstalled
	// Deprecated: use [kraft.SnapshotInstalledOnBehind].
	SnapshotInstalledOnBehind = kraft.SnapshotInstalledOnBehind
	// Deprecated: use [kraft.SnapshotInstalledOnDiverged].
	SnapshotInstalledOnDiverged = kraft.SnapshotInstalledOnDiverged
	// Deprecated: use [kraft.SnapshotInstalledOnEmpty].
	SnapshotInstalledOnEmpty = kraft.SnapshotInstalledOnEmpty
	// Deprecated: use [kraft.SnapshotInstalledOverLaterEpoch].
	SnapshotInstalledOverLaterEpoch = kraft.SnapshotInstalledOverLaterEpoch
	// Deprecated: use [kraft.SnapshotIsLater].
	SnapshotIsLater = kraft.SnapshotIsLater
	// Deprecated: use [kraft.SnapshotNotFound].
	SnapshotNotFound = kraft.SnapshotNotFound
	// Deprecated: use [kraft.SnapshotProperties].
	SnapshotProperties = kraft.SnapshotProperties
	// Deprecated: use [kraft.SnapshotReceived].
	SnapshotReceived = kraft.SnapshotReceived
	// Deprecated: use [kraft.SnapshotTaken].
	SnapshotTaken = kraft.SnapshotTaken
	// Deprecated: use [kraft.SnapshotWanted].
	SnapshotWanted = kraft.SnapshotWanted
	// Deprecated: use [kraft.SnapshotWhole].
	SnapshotWhole = kraft.SnapshotWhole
	// Deprecated: use [kraft.SomethingToFlush].
	SomethingToFlush = kraft.SomethingToFlush
	// Deprecated: use [kraft.Started].
	Started = kraft.Started
	// Deprecated: use [kraft.StateMachineSafety].
	StateMachineSafety = kraft.StateMachineSafety
	// Deprecated: use [kraft.StoodWithoutPreVotes].
	StoodWithoutPreVotes = kraft.StoodWithoutPreVotes
	// Deprecated: use [kraft.SupportsPreVote].
	SupportsPreVote = kraft.SupportsPreVote
	// Deprecated: use [kraft.Tallying].
	Tallying = kraft.Tallying
	// Deprecated: use [kraft.ToLeader].
	ToLeader = kraft.ToLeader
	// Deprecated: use [kraft.ToOther].
	ToOther = kraft.ToOther
	// Deprecated: use [kraft.ToOtherVoter].
	ToOtherVoter = kraft.ToOtherVoter
	// Deprecated: use [kraft.ToPreVoter].
	ToPreVoter = kraft.ToPreVoter
	// Deprecated: use [kraft.TransferOvertaken].
	TransferOvertaken = kraft.TransferOvertaken
	// Deprecated: use [kraft.TransferReplaced].
	TransferReplaced = kraft.TransferReplaced
	// Deprecated: use [kraft.TransferResumed].
	TransferResumed = kraft.TransferResumed
	// Deprecated: use [kraft.Truncated].
	Truncated = kraft.Truncated
	// Deprecated: use [kraft.TruncationFlushed].
	TruncationFlushed = kraft.TruncationFlushed
	// Deprecated: use [kraft.Unattached].
	Unattached = kraft.Unattached
	// Deprecated: use [kraft.UnflushedTailLost].
	UnflushedTailLost = kraft.UnflushedTailLost
	// Deprecated: use [kraft.UniqueEpochOffset].
	UniqueEpochOffset = kraft.UniqueEpochOffset
	// Deprecated: use [kraft.Unknown].
	Unknown = kraft.Unknown
	// Deprecated: use [kraft.UnknownLeaderEpoch].
	UnknownLeaderEpoch = kraft.UnknownLeaderEpoch
	// Deprecated: use [kraft.Vote].
	Vote = kraft.Vote
	// Deprecated: use [kraft.VoteAllowed].
	VoteAllowed = kraft.VoteAllowed
	// Deprecated: use [kraft.VoteOnce].
	VoteOnce = kraft.VoteOnce
	// Deprecated: use [kraft.VoteRefusedForStaleLog].
	VoteRefusedForStaleLog = kraft.VoteRefusedForStaleLog
	// Deprecated: use [kraft.VotedForOutsider].
	VotedForOutsider = kraft.VotedForOutsider
	// Deprecated: use [kraft.VoterAdded].
	VoterAdded = kraft.VoterAdded
	// Deprecated: use [kraft.VoterSetFromLog].
	VoterSetFromLog = kraft.VoterSetFromLog
	// Deprecated: use [kraft.VotersFromSnapshot].
	VotersFromSnapshot = kraft.VotersFromSnapshot
	// Deprecated: use [kraft.WasGranted].
	WasGranted = kraft.WasGranted
)

var (
	// Deprecated: use [kraft.Constants].
	Constants = kraft.Constants
	// Deprecated: use [live.LiveModels].
	LiveModels = live.LiveModels
	// Deprecated: use [live.LiveProperties].
	LiveProperties = live.LiveProperties
	// Deprecated: use [live.LivenessMutations].
	LivenessMutations = live.LivenessMutations
	// Deprecated: use [models.Models].
	Models = models.Models
	// Deprecated: use [models.Mutations].
	Mutations = models.Mutations
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofBreaks = proofs.ProofBreaks
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofMutations = proofs.ProofMutations
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofUnbroken = proofs.ProofUnbroken
	// Deprecated: use [kraft.Properties].
	Properties = kraft.Properties

	// Deprecated: use [kraft.AbandonPreVote].
	AbandonPreVote = kraft.AbandonPreVote
	// Deprecated: use [kraft.AbandonSnapshot].
	AbandonSnapshot = kraft.AbandonSnapshot
	// Deprecated: use [kraft.ActionNamed].
	ActionNamed = kraft.ActionNamed
	// Deprecated: use [kraft.AddVoter].
	AddVoter = kraft.AddVoter
	// Deprecated: use [kraft.AdvanceLogStart].
	AdvanceLogStart = kraft.AdvanceLogStart
	// Deprecated: use [kraft.All].
	All = kraft.All
	// Deprecated: use [kraft.Append].
	Append = kraft.Append
	// Deprecated: use [kraft.AppendLeaderChange].
	AppendLeaderChange = kraft.AppendLeaderChange
	// Deprecated: use [kraft.BecomeCandidate].
	BecomeCandidate = kraft.BecomeCandidate
	// Deprecated: use [kraft.BecomeLeader].
	BecomeLeader = kraft.BecomeLeader
	// Deprecated: use [kraft.BecomeProspective].
	BecomeProspective = kraft.BecomeProspective
	// Deprecated: use [kraft.CheckOne].
	CheckOne = kraft.CheckOne
	// Deprecated: use [kraft.CheckPair].
	CheckPair = kraft.CheckPair
	// Deprecated: use [kraft.CheckQuorumResign].
	CheckQuorumResign = kraft.CheckQuorumResign
	// Deprecated: use [kraft.CheckStep].
	CheckStep = kraft.CheckStep
	// Deprecated: use [kraft.CleanRules].
	CleanRules = kraft.CleanRules
	// Deprecated: use [kraft.CommonPrefix].
	CommonPrefix = kraft.CommonPrefix
	// Deprecated: use [kraft.ConcernOfProperty].
	ConcernOfProperty = kraft.ConcernOfProperty
	// Deprecated: use [kraft.Concerns].
	Concerns = kraft.Concerns
	// Deprecated: use [kraft.Condense].
	Condense = kraft.Condense
	// Deprecated: use [kraft.Crash].
	Crash = kraft.Crash
	// Deprecated: use [kraft.Describe].
	Describe = kraft.Describe
	// Deprecated: use [kraft.Flush].
	Flush = kraft.Flush
	// Deprecated: use [kraft.Guards].
	Guards = kraft.Guards
	// Deprecated: use [kraft.GuardsOf].
	GuardsOf = kraft.GuardsOf
	// Deprecated: use [kraft.HandleBeginQuorumEpochRequest].
	HandleBeginQuorumEpochRequest = kraft.HandleBeginQuorumEpochRequest
	// Deprecated: use [kraft.HandleBeginQuorumEpochResponse].
	HandleBeginQuorumEpochResponse = kraft.HandleBeginQuorumEpochResponse
	// Deprecated: use [kraft.HandleEndQuorumEpochRequest].
	HandleEndQuorumEpochRequest = kraft.HandleEndQuorumEpochRequest
	// Deprecated: use [kraft.HandleEndQuorumEpochResponse].
	HandleEndQuorumEpochResponse = kraft.HandleEndQuorumEpochResponse
	// Deprecated: use [kraft.HandleFetchRequest].
	HandleFetchRequest = kraft.HandleFetchRequest
	// Deprecated: use [kraft.HandleFetchResponse].
	HandleFetchResponse = kraft.HandleFetchResponse
	// Deprecated: use [kraft.HandleFetchSnapshotRequest].
	HandleFetchSnapshotRequest = kraft.HandleFetchSnapshotRequest
	// Deprecated: use [kraft.HandleFetchSnapshotResponse].
	HandleFetchSnapshotResponse = kraft.HandleFetchSnapshotResponse
	// Deprecated: use [kraft.HandleVoteRequest].
	HandleVoteRequest = kraft.HandleVoteRequest
	// Deprecated: use [kraft.HandleVoteResponse].
	HandleVoteResponse = kraft.HandleVoteResponse
	// Deprecated: use [kraft.HandlerOf].
	HandlerOf = kraft.HandlerOf
	// Deprecated: use [kraft.InstallSnapshot].
	InstallSnapshot = kraft.InstallSnapshot
	// Deprecated: use [kraft.Kinds].
	Kinds = kraft.Kinds
	// Deprecated: use [kraft.LeaveResigned].
	LeaveResigned = kraft.LeaveResigned
	// Deprecated: use [kraft.List].
	List = kraft.List
	// Deprecated: use [live.LiveModelNamed].
	LiveModelNamed = live.LiveModelNamed
	// Deprecated: use [live.LivenessMutationNamed].
	LivenessMutationNamed = live.LivenessMutationNamed
	// Deprecated: use [kraft.LoseDisk].
	LoseDisk = kraft.LoseDisk
	// Deprecated: use [kraft.Matches].
	Matches = kraft.Matches
	// Deprecated: use [models.ModelNamed].
	ModelNamed = models.ModelNamed
	// Deprecated: use [models.MutationNamed].
	MutationNamed = models.MutationNamed
	// Deprecated: use [kraft.NewLargeGhost].
	NewLargeGhost = kraft.NewLargeGhost
	// Deprecated: use [kraft.NewLargeLog].
	NewLargeLog = kraft.NewLargeLog
	// Deprecated: use [kraft.NewLargeReplica].
	NewLargeReplica = kraft.NewLargeReplica
	// Deprecated: use [live.NewLiveSystem].
	NewLiveSystem = live.NewLiveSystem
	// Deprecated: use [kraft.NewReplica].
	NewReplica = kraft.NewReplica
	// Deprecated: use [kraft.NewSystem].
	NewSystem = kraft.NewSystem
	// Deprecated: use [kraft.Overlap].
	Overlap = kraft.Overlap
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofDomain = proofs.ProofDomain
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	ProofMutationNamed = proofs.ProofMutationNamed
	// Deprecated: the proof in docs/proofs supersedes package proofs.
	Proofs = proofs.Proofs
	// Deprecated: use [kraft.ReachStep].
	ReachStep = kraft.ReachStep
	// Deprecated: use [kraft.RemoveVoter].
	RemoveVoter = kraft.RemoveVoter
	// Deprecated: use [kraft.Resign].
	Resign = kraft.Resign
	// Deprecated: use [kraft.Restart].
	Restart = kraft.Restart
	// Deprecated: use [kraft.SendBeginQuorumEpoch].
	SendBeginQuorumEpoch = kraft.SendBeginQuorumEpoch
	// Deprecated: use [kraft.SendEndQuorumEpoch].
	SendEndQuorumEpoch = kraft.SendEndQuorumEpoch
	// Deprecated: use [kraft.SendFetch].
	SendFetch = kraft.SendFetch
	// Deprecated: use [kraft.SendFetchSnapshot].
	SendFetchSnapshot = kraft.SendFetchSnapshot
	// Deprecated: use [kraft.SendVoteRequest].
	SendVoteRequest = kraft.SendVoteRequest
	// Deprecated: use [kraft.ServeRead].
	ServeRead = kraft.ServeRead
	// Deprecated: use [kraft.SetOf].
	SetOf = kraft.SetOf
	// Deprecated: use [kraft.StartRead].
	StartRead = kraft.StartRead
	// Deprecated: use [kraft.Survivors].
	Survivors = kraft.Survivors
	// Deprecated: use [kraft.TakeSnapshot].
	TakeSnapshot = kraft.TakeSnapshot
	// Deprecated: use [kraft.UnpackArgs].
	UnpackArgs = kraft.UnpackArgs
	// Deprecated: use [kraft.UpdateVoter].
	UpdateVoter = kraft.UpdateVoter
)
