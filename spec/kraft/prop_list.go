package kraft

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// The properties of the specification, named as in the literature. These 64 fill [contract.PropSet.First].
const (
	ElectionSafety contract.Props = 1 << iota
	LogMatching
	UniqueEpochOffset
	LeaderCompleteness
	CommittedStable
	StateMachineSafety
	LinearizableRead
	LeaderAppendOnly
	MonotonicEpoch
	MonotonicHighWatermark
	VoteOnce
	RoleFieldsClear
	HwSound
	SnapshotCovers
	LogContiguity
	SnapshotWhole
	SnapshotCommitted
	MonotonicLogStart
	VoterSetFromLog
	OneChange
	QuorumOverlap
	HighWatermarkPastLeaderChange
	ClientRecordCommitted
	HighWatermarkMovedByFlush
	FollowerLearnedHighWatermark
	LogTruncated
	DivergenceFound
	UnflushedTailLost
	VoteRefusedForStaleLog
	PreVoteRefusedByFollower
	PreVoteAbandoned
	StoodWithoutPreVotes
	LeaderReplaced
	EpochLearnedFromVote
	EpochLearnedFromFetch
	EpochLearnedFromResignation
	LeaderLearnedFromAnswer
	LeaderResigned
	ResignedLeft
	CandidateRestarted
	FollowerRestarted
	ReadServed
	SnapshotTaken
	LogStartAdvanced
	SnapshotInstalled
	SnapshotInstalledOnEmpty
	SnapshotInstalledOnBehind
	SnapshotInstalledOnDiverged
	SnapshotInstalledOverLaterEpoch
	LogContinuedSnapshot
	TransferResumed
	TransferOvertaken
	TransferReplaced
	SnapshotGone
	LedWithSnapshot
	VoterAdded
	ElectedFromOutside
	AddedVoterElected
	CommittedFromOutside
	RemovedLeaderResigned
	ChangeTakenBack
	VotersFromSnapshot
	OutsiderVoted
	VotedForOutsider
)

// The properties in [contract.PropSet.More]. Append new ones here.
const (
	HighWatermarkExposed contract.MoreProps = 1 << iota
	AnswerPipelined
	FloorLowered
	FloorReached
	VotedWithFloor
)

// SnapshotProperties holds the state and step properties that are vacuous without snapshots.
const SnapshotProperties = SnapshotCovers | LogContiguity | SnapshotWhole | SnapshotCommitted | MonotonicLogStart

// SnapshotBranches holds the Sometimes properties that need a snapshot.
const SnapshotBranches = SnapshotTaken | LogStartAdvanced | SnapshotInstalled | SnapshotInstalledOnEmpty | SnapshotInstalledOnBehind |
	SnapshotInstalledOnDiverged | SnapshotInstalledOverLaterEpoch | LogContinuedSnapshot | TransferResumed | TransferOvertaken |
	TransferReplaced | SnapshotGone | LedWithSnapshot

// MembershipProperties holds the state properties that are vacuous with a static voter set.
const MembershipProperties = VoterSetFromLog | OneChange | QuorumOverlap

// MembershipBranches holds the Sometimes properties that need a change of the voter set.
const MembershipBranches = VoterAdded | ElectedFromOutside | AddedVoterElected | CommittedFromOutside | RemovedLeaderResigned |
	ChangeTakenBack | VotersFromSnapshot | OutsiderVoted | VotedForOutsider

// The subjects of the guarantees.
const (
	withVote         = "BecomeCandidate HandleVoteRequest"
	withWrite        = "AppendLeaderChange Append WriteQueued AddVoter RemoveVoter UpdateVoter UpgradeKRaftVersion"
	withCopy         = "HandleFetchResponse"
	withCommit       = "HighWatermarkPastLeaderChange ClientRecordCommitted FollowerLearnedHighWatermark HighWatermarkMovedByFlush"
	withSharedCommit = "FollowerLearnedHighWatermark"
	withRole         = withVote + " BecomeProspective HandleBeginQuorumEpochRequest Resign CheckQuorumResign Crash " + withCopy
	withSnapshot     = "TakeSnapshot FinishSnapshot InstallSnapshot"
	withChange       = "AddVoter RemoveVoter UpdateVoter UpgradeKRaftVersion ChangeTakenBack"
)

// AllProperties lists the properties in the order of their bits. Append a new one with Added set.
var AllProperties = []contract.Property{
	{Name: "ElectionSafety", Kind: contract.Always, Subject: "BecomeLeader", Doc: "an epoch has at most one leader, ever"},
	{Name: "LogMatching", Kind: contract.Invariant, Subject: withCopy, Doc: "two logs that hold a record of the same epoch at the same offset are equal up to it"},
	{Name: "UniqueEpochOffset", Kind: contract.Invariant, Subject: withWrite, Doc: "an epoch and an offset identify a record, and all records before it"},
	{Name: "LeaderCompleteness", Kind: contract.Invariant, Subject: "BecomeLeader", Doc: "a leader has every record that a majority flushed in its epoch or before, followed by a record of that epoch"},
	{Name: "CommittedStable", Kind: contract.Invariant, Subject: withCommit, Doc: "a committed record is never lost: every later leader has it, and no log ends below its high watermark"},
	{Name: "StateMachineSafety", Kind: contract.Invariant, Subject: withSharedCommit, Doc: "two replicas have the same records below their high watermarks"},
	{Name: "LinearizableRead", Kind: contract.Always, Doc: "a read sees at least everything acknowledged before it began", Subject: "ServeRead"},
	{Name: "LeaderAppendOnly", Kind: contract.Always, Subject: withWrite, Doc: "a leader never changes or removes a record of its log"},
	{Name: "MonotonicEpoch", Kind: contract.Always, Subject: withRole, Doc: "a replica's epoch never decreases, even in a restart", Restates: "NotStale"},
	{Name: "MonotonicHighWatermark", Kind: contract.Always, Subject: withCommit, Doc: "a high watermark never decreases, except that a new process and a new leader begin without one", Restates: "MovesForward"},
	{Name: "VoteOnce", Kind: contract.Always, Subject: withVote, Doc: "within an epoch a replica never changes or forgets its vote", Restates: "FirstVote"},
	// This property also covers RoleFitsElection and OnlyCrashStops, which
	// counterexamples report under their own names (see ViolatedClause).
	{Name: "RoleFieldsClear", Kind: contract.Always, Subject: withRole, Doc: "the fields of other roles than a replica's own are zero"},
	{Name: "HwSound", Kind: contract.Always, Subject: withCommit, Doc: "a leader commits only records that a majority has flushed, and the last of them has the leader's epoch", Restates: "MayExpose"},
	{Name: "SnapshotCovers", Kind: contract.Invariant, Doc: "every record below a replica's log start is in one of its snapshots on disk", Subject: withSnapshot},
	{Name: "LogContiguity", Kind: contract.Invariant, Doc: "each snapshot of a replica ends inside its log, with the record that the log has there", Subject: withSnapshot},
	{Name: "SnapshotWhole", Kind: contract.Invariant, Doc: "a snapshot holds each record below its end, and no other", Subject: withSnapshot},
	{Name: "SnapshotCommitted", Kind: contract.Invariant, Doc: "a snapshot has only committed records", Subject: withSnapshot},
	{Name: "MonotonicLogStart", Kind: contract.Always, Doc: "a log start never decreases, even in a restart, unless records are lost", Restates: "LogStartIsLater", Subject: "AdvanceLogStart InstallSnapshot"},
	{Name: "VoterSetFromLog", Kind: contract.Invariant, Doc: "the voter set in force is the last one in the log or its snapshot, committed or not", Restates: "VotersFrom", Subject: withChange},
	{Name: "OneChange", Kind: contract.Invariant, Doc: "a log has at most one uncommitted change of the voter set", Restates: "NoUncommittedChange", Subject: withChange},
	{Name: "QuorumOverlap", Kind: contract.Invariant, Doc: "no voter set is empty, and the majorities of successive voter sets overlap", Subject: "AddVoter RemoveVoter"},
	{Name: "HighWatermarkPastLeaderChange", Kind: contract.Sometimes, Doc: "a leader commits its LeaderChange record alone, without a client"},
	{Name: "ClientRecordCommitted", Kind: contract.Sometimes, Doc: "a leader commits a client's record"},
	{Name: "HighWatermarkMovedByFlush", Kind: contract.Sometimes, Doc: "a leader's own flush completes a majority"},
	{Name: "FollowerLearnedHighWatermark", Kind: contract.Sometimes, Doc: "a follower learns a high watermark"},
	{Name: "LogTruncated", Kind: contract.Sometimes, Doc: "a follower truncates its log"},
	{Name: "DivergenceFound", Kind: contract.Sometimes, Doc: "a leader finds that a follower has diverged"},
	{Name: "UnflushedTailLost", Kind: contract.Sometimes, Doc: "a crash loses records that were not flushed"},
	{Name: "VoteRefusedForStaleLog", Kind: contract.Sometimes, Doc: "a vote is refused because the log of the candidate is behind"},
	{Name: "PreVoteRefusedByFollower", Kind: contract.Sometimes, Doc: "a follower that hears its leader refuses a pre-vote"},
	{Name: "PreVoteAbandoned", Kind: contract.Sometimes, Doc: "a prospective voter goes back to waiting or to its leader"},
	{Name: "StoodWithoutPreVotes", Kind: contract.Sometimes, Doc: "a prospective voter stands without pre-votes, since another voter does not support them"},
	{Name: "LeaderReplaced", Kind: contract.Sometimes, Doc: "a leader learns of a newer epoch"},
	{Name: "EpochLearnedFromVote", Kind: contract.Sometimes, Doc: "a replica learns a newer epoch from a Vote response"},
	{Name: "EpochLearnedFromFetch", Kind: contract.Sometimes, Doc: "a replica learns a newer epoch from a Fetch response"},
	{Name: "EpochLearnedFromResignation", Kind: contract.Sometimes, Doc: "a replica learns a newer epoch from an EndQuorumEpoch request"},
	{Name: "LeaderLearnedFromAnswer", Kind: contract.Sometimes, Doc: "a replica learns the leader of its epoch from a response"},
	{Name: "LeaderResigned", Kind: contract.Sometimes, Doc: "a leader resigns"},
	{Name: "ResignedLeft", Kind: contract.Sometimes, Doc: "a resigned leader goes on to the next epoch"},
	{Name: "CandidateRestarted", Kind: contract.Sometimes, Doc: "a candidate restarts with its own vote"},
	{Name: "FollowerRestarted", Kind: contract.Sometimes, Doc: "a follower restarts as a follower"},
	{Name: "ReadServed", Kind: contract.Sometimes, Doc: "a linearizable read is served"},
	{Name: "SnapshotTaken", Kind: contract.Sometimes, Doc: "a replica takes a snapshot"},
	{Name: "LogStartAdvanced", Kind: contract.Sometimes, Doc: "a log start moves to the end of a snapshot"},
	{Name: "SnapshotInstalled", Kind: contract.Sometimes, Doc: "a follower installs the snapshot that it fetched"},
	{Name: "SnapshotInstalledOnEmpty", Kind: contract.Sometimes, Doc: "a follower with an empty log installs a snapshot"},
	{Name: "SnapshotInstalledOnBehind", Kind: contract.Sometimes, Doc: "a follower installs a snapshot of which its log is a prefix"},
	{Name: "SnapshotInstalledOnDiverged", Kind: contract.Sometimes, Doc: "a follower installs a snapshot from which its log has diverged"},
	{Name: "SnapshotInstalledOverLaterEpoch", Kind: contract.Sometimes, Doc: "a follower whose log ends in a later epoch than the snapshot installs it"},
	{Name: "LogContinuedSnapshot", Kind: contract.Sometimes, Doc: "a follower appends the first records after a snapshot"},
	{Name: "TransferResumed", Kind: contract.Sometimes, Doc: "a follower asks for the next part of a snapshot"},
	{Name: "TransferOvertaken", Kind: contract.Sometimes, Doc: "a newer epoch ends a transfer that has begun"},
	{Name: "TransferReplaced", Kind: contract.Sometimes, Doc: "a follower that receives a snapshot is sent to another"},
	{Name: "SnapshotGone", Kind: contract.Sometimes, Doc: "a transfer ends because the leader has deleted the snapshot"},
	{Name: "LedWithSnapshot", Kind: contract.Sometimes, Doc: "a replica leads whose log does not begin at 0"},
	{Name: "VoterAdded", Kind: contract.Sometimes, Doc: "a leader commits that a replica joins the voter set"},
	{Name: "ElectedFromOutside", Kind: contract.Sometimes, Doc: "a replica is elected that is no voter in its own set, since its removal may not be committed"},
	{Name: "AddedVoterElected", Kind: contract.Sometimes, Doc: "a replica leads that was no voter in the beginning"},
	{Name: "CommittedFromOutside", Kind: contract.Sometimes, Doc: "a leader that is not a voter commits without counting itself"},
	{Name: "RemovedLeaderResigned", Kind: contract.Sometimes, Doc: "a leader resigns once its removal is committed"},
	{Name: "ChangeTakenBack", Kind: contract.Sometimes, Doc: "a follower truncates a voter set, and the previous one is in force again"},
	{Name: "VotersFromSnapshot", Kind: contract.Sometimes, Doc: "a follower learns a change of the voter set from a snapshot"},
	{Name: "OutsiderVoted", Kind: contract.Sometimes, Doc: "a replica grants its vote though it is no voter in its own set"},
	{Name: "VotedForOutsider", Kind: contract.Sometimes, Doc: "a replica votes for a candidate that is no voter in its own set"},
	{Name: "HighWatermarkExposed", Kind: contract.Invariant, Added: true, Subject: withCommit,
		Doc: "no replica's high watermark is above the records that a leader has committed"},
	{Name: "AnswerPipelined", Kind: contract.Sometimes, Added: true,
		Doc: "a leader answers a fetch with records that follow an earlier response"},
	{Name: "FloorLowered", Kind: contract.Sometimes, Added: true, Doc: "a follower replaces the unknown offset of its floor with its leader's log end"},
	{Name: "FloorReached", Kind: contract.Sometimes, Added: true, Doc: "a replica that has lost records reaches its floor, and drops it"},
	{Name: "VotedWithFloor", Kind: contract.Sometimes, Added: true, Doc: "a replica with a floor votes for a candidate whose log reaches it"},
}

// Inherited returns some of these properties for a specification that has KRaft's actions, but not its goals. The
// actions in which a high watermark moves then stand for a commit.
func Inherited(properties ...contract.Property) []contract.Property {
	properties = slices.Clone(properties)
	for i := range properties {
		switch p := &properties[i]; p.Subject {
		case withCommit:
			p.Subject = "HandleFetchRequest Flush"
		case withSharedCommit:
			p.Subject = withCopy
		}
	}
	return properties
}

// PropertyNames returns the names of the properties in a set.
func PropertyNames(set contract.PropSet) []string {
	var names []string
	for i := range set.All() {
		names = append(names, AllProperties[i].Name)
	}
	return names
}
