package meaning

// PinnedGuarantees returns the formulas of spec/kraft that must stay proved. Any other may lack a proof.
func PinnedGuarantees() []string {
	return []string{
		// About one replica, step or message.
		"monotonicEpoch", "voteOnce", "grantsStoredVote", "leaderAppendOnly", "monotonicHighWatermark", "snapshotCovers", "logContiguity",
		"snapshotWhole", "monotonicLogStart", "voterSetFromLog", "roleFits", "roleFieldsClear", "onlyCrashStops",
		// About two replicas, or the exposed records.
		"logMatching", "stateMachineSafety", "agreesWithExposed", "highWatermarkExposed", "snapshotCommitted",
	}
}
