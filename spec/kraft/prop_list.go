package kraft

import "github.com/quorate/quorate/checker/contract"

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

// AllProperties lists the properties in the order of their bits. Append a new one with Added set.
var AllProperties = []contract.Property{
	{Name: "ElectionSafety", Kind: contract.Always, Doc: "an epoch has at most one leader, ever"},
	{Name: "LogMatching", Kind: contract.Invariant, Doc: "two logs that hold a record of the same epoch at the same offset are equal up to it"},
	{Name: "UniqueEpochOffset", Kind: contract.Invariant, Doc: "a pair (epoch, offset) names one record for ever, and one past of it: each epoch in a log begins where its leader began it"},
	{Name: "LeaderCompleteness", Kind: contract.Invariant, Doc: "a leader holds every record chosen in its epoch or before: flushed, in that epoch, by a majority with a record of that epoch behind it"},
	{Name: "CommittedStable", Kind: contract.Invariant, Doc: "a record below any high watermark ever exposed is never lost: each leader of that epoch or later holds it, and no replica's log ends before its high watermark"},
	{Name: "StateMachineSafety", Kind: contract.Invariant, Doc: "below their high watermarks two replicas hold the same records"},
	{Name: "LinearizableRead", Kind: contract.Always, Doc: "a read sees at least everything acknowledged before it began", Subject: "ServeRead"},
	{Name: "LeaderAppendOnly", Kind: contract.Always, Doc: "a leader never changes or removes a record of its log"},
	{Name: "MonotonicEpoch", Kind: contract.Always, Doc: "the epoch of a replica never goes back, over restarts too", Restates: "NotStale"},
	{Name: "MonotonicHighWatermark", Kind: contract.Always, Doc: "the high watermark of a replica does not go back while its process lives, but for a new leader that starts without one", Restates: "MovesForward"},
	{Name: "VoteOnce", Kind: contract.Always, Doc: "within an epoch a replica never changes or forgets its vote", Restates: "FirstVote"},
	// This property also covers RoleFitsElection and OnlyCrashStops, which
	// counterexamples report under their own names (see ViolatedClause).
	{Name: "RoleFieldsClear", Kind: contract.Always, Doc: "what belongs to one role is zero in every other, so that equal states are equal"},
	{Name: "HwSound", Kind: contract.Always, Doc: "a high watermark is on the disks of a majority, behind a record of the leader's epoch", Restates: "MayExpose"},
	{Name: "SnapshotCovers", Kind: contract.Invariant, Doc: "whatever is below the start of a log is in a snapshot that its replica holds, on disk"},
	{Name: "LogContiguity", Kind: contract.Invariant, Doc: "a log goes on from each snapshot that its replica holds: none ends before the log starts or behind its end, or with another record than the log has there"},
	{Name: "SnapshotWhole", Kind: contract.Invariant, Doc: "a snapshot holds each record below its end, and no other"},
	{Name: "SnapshotCommitted", Kind: contract.Invariant, Doc: "a snapshot holds nothing that has not been exposed, as it was exposed"},
	{Name: "MonotonicLogStart", Kind: contract.Always, Doc: "the start of a log never goes back, over restarts too", Restates: "LogStartIsLater"},
	{Name: "VoterSetFromLog", Kind: contract.Invariant, Doc: "the voter set in force is that of the last KRaftVoters record in log and snapshot, committed or not", Restates: "VotersFrom"},
	{Name: "OneChange", Kind: contract.Invariant, Doc: "of the records that change the voter set a log has at most one that was never exposed", Restates: "NoUncommittedChange"},
	{Name: "QuorumOverlap", Kind: contract.Invariant, Doc: "no voter set in a log is empty, and any majority of one meets any of the next"},
	{Name: "HighWatermarkPastLeaderChange", Kind: contract.Sometimes, Doc: "a leader commits its LeaderChange record alone, without a client"},
	{Name: "ClientRecordCommitted", Kind: contract.Sometimes, Doc: "a leader commits a client's record"},
	{Name: "HighWatermarkMovedByFlush", Kind: contract.Sometimes, Doc: "the flush of the leader is what completes a majority"},
	{Name: "FollowerLearnedHighWatermark", Kind: contract.Sometimes, Doc: "a follower learns a high watermark"},
	{Name: "LogTruncated", Kind: contract.Sometimes, Doc: "a follower cuts its log"},
	{Name: "DivergenceFound", Kind: contract.Sometimes, Doc: "a leader finds that a follower has diverged"},
	{Name: "UnflushedTailLost", Kind: contract.Sometimes, Doc: "a crash takes records that were not flushed"},
	{Name: "VoteRefusedForStaleLog", Kind: contract.Sometimes, Doc: "a vote is refused because the log of the candidate is behind"},
	{Name: "PreVoteRefusedByFollower", Kind: contract.Sometimes, Doc: "a follower that hears its leader refuses a pre-vote"},
	{Name: "PreVoteAbandoned", Kind: contract.Sometimes, Doc: "a prospective voter goes back to waiting or to its leader"},
	{Name: "StoodWithoutPreVotes", Kind: contract.Sometimes, Doc: "a prospective voter stands although only itself would vote for it, since a voter knows no pre-votes"},
	{Name: "LeaderReplaced", Kind: contract.Sometimes, Doc: "a leader learns of a newer epoch"},
	{Name: "EpochLearnedFromVote", Kind: contract.Sometimes, Doc: "the answer to a vote request brings a newer epoch"},
	{Name: "EpochLearnedFromFetch", Kind: contract.Sometimes, Doc: "the answer to a fetch brings a newer epoch"},
	{Name: "EpochLearnedFromResignation", Kind: contract.Sometimes, Doc: "the resignation of a leader brings a newer epoch"},
	{Name: "LeaderLearnedFromAnswer", Kind: contract.Sometimes, Doc: "an answer names the leader of the epoch to one who did not know"},
	{Name: "LeaderResigned", Kind: contract.Sometimes, Doc: "a leader gives up"},
	{Name: "ResignedLeft", Kind: contract.Sometimes, Doc: "a resigned leader goes on to the next epoch"},
	{Name: "CandidateRestarted", Kind: contract.Sometimes, Doc: "a candidate comes back from a restart with its own vote"},
	{Name: "FollowerRestarted", Kind: contract.Sometimes, Doc: "a follower comes back from a restart as follower"},
	{Name: "ReadServed", Kind: contract.Sometimes, Doc: "a linearizable read is served"},
	{Name: "SnapshotTaken", Kind: contract.Sometimes, Doc: "a replica takes a snapshot"},
	{Name: "LogStartAdvanced", Kind: contract.Sometimes, Doc: "a log starts later than it did, at a snapshot"},
	{Name: "SnapshotInstalled", Kind: contract.Sometimes, Doc: "a follower installs the snapshot that it fetched"},
	{Name: "SnapshotInstalledOnEmpty", Kind: contract.Sometimes, Doc: "a follower that has nothing installs a snapshot"},
	{Name: "SnapshotInstalledOnBehind", Kind: contract.Sometimes, Doc: "a follower whose log is a part of what the snapshot holds installs it"},
	{Name: "SnapshotInstalledOnDiverged", Kind: contract.Sometimes, Doc: "a follower with records that the snapshot does not hold installs it"},
	{Name: "SnapshotInstalledOverLaterEpoch", Kind: contract.Sometimes, Doc: "a follower whose log ends in a later epoch than the snapshot installs it"},
	{Name: "LogContinuedSnapshot", Kind: contract.Sometimes, Doc: "a follower appends the first records behind a snapshot"},
	{Name: "TransferResumed", Kind: contract.Sometimes, Doc: "a follower asks for the next part of a snapshot"},
	{Name: "TransferOvertaken", Kind: contract.Sometimes, Doc: "a newer epoch ends a transfer that has begun"},
	{Name: "TransferReplaced", Kind: contract.Sometimes, Doc: "a follower that receives a snapshot is sent to another"},
	{Name: "SnapshotGone", Kind: contract.Sometimes, Doc: "the leader has a snapshot no more that is being received"},
	{Name: "LedWithSnapshot", Kind: contract.Sometimes, Doc: "a replica leads whose log does not begin at 0"},
	{Name: "VoterAdded", Kind: contract.Sometimes, Doc: "a leader commits that a replica joins the voter set"},
	{Name: "ElectedFromOutside", Kind: contract.Sometimes, Doc: "a replica is elected that is no voter in its own set, since its removal may not be committed"},
	{Name: "AddedVoterElected", Kind: contract.Sometimes, Doc: "a replica leads that was no voter in the beginning"},
	{Name: "CommittedFromOutside", Kind: contract.Sometimes, Doc: "a leader that is no voter moves its high watermark, by the logs of others alone"},
	{Name: "RemovedLeaderResigned", Kind: contract.Sometimes, Doc: "a leader that is no voter any more resigns, once that is committed"},
	{Name: "ChangeTakenBack", Kind: contract.Sometimes, Doc: "a follower cuts a KRaftVoters record off its log, and the set before is in force again"},
	{Name: "VotersFromSnapshot", Kind: contract.Sometimes, Doc: "a follower learns a change of the voter set from a snapshot"},
	{Name: "OutsiderVoted", Kind: contract.Sometimes, Doc: "a replica grants its vote though it is no voter in its own set"},
	{Name: "VotedForOutsider", Kind: contract.Sometimes, Doc: "a replica votes for a candidate that is no voter in its own set"},
	{Name: "HighWatermarkExposed", Kind: contract.Invariant, Added: true,
		Doc: "no replica takes a record for committed that no leader has exposed"},
	{Name: "AnswerPipelined", Kind: contract.Sometimes, Added: true,
		Doc: "a leader answers a fetch with records that follow an earlier response"},
	{Name: "FloorLowered", Kind: contract.Sometimes, Added: true, Doc: "a follower replaces the unknown offset of its floor with its leader's log end"},
	{Name: "FloorReached", Kind: contract.Sometimes, Added: true, Doc: "a replica that has lost records reaches its floor, and drops it"},
	{Name: "VotedWithFloor", Kind: contract.Sometimes, Added: true, Doc: "a replica with a floor votes for a candidate whose log reaches it"},
}

// PropertyNames returns the names of the properties in a set.
func PropertyNames(set contract.PropSet) []string {
	var names []string
	for i := range set.All() {
		names = append(names, AllProperties[i].Name)
	}
	return names
}
