package recovery

import "github.com/quorate/quorate/checker/module"

var mutations = []module.Mutated[Rules]{
	module.Bug("longest-log-wins", "recovery chooses the longest copy", "",
		"A deposed leader has a long uncommitted tail. Its log is chosen over a shorter one that has a later commit.",
		"recovery-choice", "MajorityLosesNothing", 5, func(r *Rules) { r.Longest = true }),
	module.Bug("newest-epoch-wins", "recovery chooses by epoch and end offset alone", "figure 8 of the Raft paper",
		"A copy knows that a record of epoch 1 was committed in epoch 3. Another copy has an uncommitted record of epoch 2 in its place, and is chosen.",
		"recovery-choice", "KnownCommitsKept", 8, func(r *Rules) { r.IgnoreCommitted = true }),
	module.Bug("replaced-is-uncommitted", "the plan calls a record uncommitted because a newer epoch replaced it", "figure 8 of the Raft paper",
		"The lost voters committed the older record in a third epoch. It is dropped without a warning.",
		"recovery-choice", "LossAnnounced", 8, func(r *Rules) { r.TrustNewerEpoch = true }),
	module.Bug("epoch-reused", "recovery continues after the last epoch of the chosen log", "",
		"The broker has followed a leader of a later epoch. The new quorum uses that epoch again with another leader, and the broker exits.",
		"recovery-epochs", "OneLeaderPerEpoch", 13, func(r *Rules) { r.ReuseEpoch = true }),
	module.Bug("snapshot-covers-uncommitted", "each voter gets a snapshot at the end of its own log", "a public prototype of KIP-1347",
		"A voter's snapshot covers an uncommitted record. The others elect a leader without it, and the voter must truncate below its snapshot.",
		"recovery-snapshot", "NoCommittedCut", 19, func(r *Rules) { r.SnapshotAtEnd = true }),
	module.Bug("each-voter-decides", "each new voter is recovered from its own log", "",
		"Two logs of different lengths get a record of the same new epoch. They differ below it, and no fetch notices.",
		"recovery-snapshot", "LogMatching", 16, func(r *Rules) { r.EachVoterDecides = true }),
	module.Bug("new-voters-empty", "only one new voter gets the recovered log", "",
		"The two empty voters elect one of themselves, and commit over the recovered log.",
		"recovery-snapshot", "OneHistory", 19, func(r *Rules) { r.EmptyVoters = true }),
	module.Bug("start-during-recovery", "a node can start while its log is being replaced", "",
		"The tool crashes after it has moved the old log away. The node starts empty, and helps to elect a leader without the recovered log.",
		"recovery-snapshot", "OneHistory", 11, func(r *Rules) { r.NoBlock = true }),
	module.Bug("broker-keeps-copy", "a broker that is ahead keeps its copy", "",
		"The broker has applied a record that the recovered log lacks. It is told to truncate below its high watermark, and exits.",
		"recovery", "NoCommittedCut", 13, func(r *Rules) { r.KeepBrokerCopy = true }),
}
