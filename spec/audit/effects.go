package audit

import "github.com/quorate/quorate/spec/kraft"

// This file explains the effects of KRaft's actions whose removal no property detects. Package guards explains the guards.

// reason explains why removing a guard or an effect violates no property in the models tried, or returns "".
func reason(d Deletion) string {
	if d.Guard != kraft.NoGuard {
		return rowText("election", d.Name())
	}
	for _, key := range []string{d.Name(), "*." + d.Field, d.Action.String() + ".*"} {
		if r, ok := redundantEffects[key]; ok {
			return r
		}
	}
	return ""
}

// redundantEffects has the reasons of effects, by Action.Field. A * stands for any action or field.
var redundantEffects = map[string]string{
	// A replica that is down.
	"Restart.*":  "the starting role affects how soon a replica makes progress, but not safety; KAFKA-10527 and KAFKA-10661 concern roles in which it must not start",
	"Crash.Role": "shown by LeaderAppendOnly in models where a leader has records to lose",
	"Crash.Log":  "a crash that loses no records is a valid crash",
	"Crash.Disk": "the records that survive the crash are on disk in either case",
	"Crash.*":    "the restart clears the field again",
	"Flush.*":    "flushing durable records has no effect",

	// Snapshots.
	"HandleFetchSnapshotResponse.Election": "a replica that misses the epoch here learns it from the next message",
	"HandleFetchSnapshotResponse.Role":     "a replica that misses the epoch here learns it from the next message",
	"BecomeCandidate.Fetching":             "these models have one candidate per epoch, so a candidate follows no leader in its epoch, and the next epoch clears the field",
	"InstallSnapshot.Fetching":             "the log now covers the snapshot, so the replica does not request it again and may abandon the transfer",
	"AbandonSnapshot.Fetching":             "a replica may delay abandoning a transfer",

	// Candidates.
	"BecomeProspective.*":     "requesting pre-votes commits no replica to anything",
	"AbandonPreVote.*":        "a prospective voter that keeps its role requests pre-votes again",
	"LeaveResigned.*":         "a replica that stays resigned only waits",
	"SendEndQuorumEpoch.send": "without the request, followers wait for their timers",

	// Leaders.
	"StartRead.ReadRound": "the field distinguishes rounds only when two reads overlap with late responses",
	"ServeRead.*":         "the round is over, and its fields are never read again",

	// Effects that other actions repeat.
	"HandleVoteResponse.*":                     "a replica that misses the epoch here learns it from the next message",
	"HandleFetchResponse.Election":             "a replica that misses the epoch here learns it from the next message",
	"HandleFetchResponse.Stored":               "a replica may forget an epoch in which it has not voted: it votes as if it had never seen the epoch, and its records restore the epoch",
	"HandleFetchResponse.Role":                 "a replica that misses the epoch here learns it from the next message",
	"HandleFetchResponse.HasFetched":           "refusing pre-votes only avoids disruption",
	"HandleFetchResponse.HighWatermark":        "a follower that does not know the high watermark exposes nothing",
	"*.Stored":                                 "a replica may forget an epoch in which it has not voted; otherwise the epoch was already persisted with the vote",
	"BecomeLeader.Election":                    "the role already shows that the replica leads, and Stored has everything that a restart needs",
	"BecomeLeader.HighWatermark":               "a known high watermark is committed; a new leader starts without one so that reads wait (StartRead.EpochCommitted) and its exposed offset never decreases",
	"HandleBeginQuorumEpochResponse.*":         "a leader learns of a newer epoch from others too",
	"HandleEndQuorumEpochResponse.*":           "a resigned leader waits in any case",
	"HandleEndQuorumEpochRequest.*":            "a replica that misses the resignation waits for its timer",
	"HandleBeginQuorumEpochRequest.send":       "the response only confirms reads and carries newer epochs",
	"HandleVoteRequest.send":                   "equivalent to a lost response",
	"AppendLeaderChange.LeaderChangeWritten":   "the leader writes LeaderChange again: one more record of the epoch",
	"HandleFetchRequest.HighWatermark":         "the next flush or fetch moves the high watermark; HighWatermarkPastLeaderChange shows that a fetch alone can move it when the leader flushes first",
	"HandleBeginQuorumEpochRequest.HasFetched": "refusing pre-votes only avoids disruption",
	"Append.Log":                               "equivalent to a client that writes nothing",
}

// undetectedEffects lists the removals that no property detects in deletionModels. Showing that takes a complete search of
// each model, and cannot reveal a weakened property, so only `quorate check -deep` repeats it. Each needs a reason.
var undetectedEffects = []string{
	"AbandonSnapshot.Fetching", "AppendLeaderChange.LeaderChangeWritten", "BecomeCandidate.Fetching",
	"BecomeLeader.HighWatermark", "Crash.Disk", "HandleBeginQuorumEpochRequest.HasFetched",
	"HandleBeginQuorumEpochRequest.Stored", "HandleEndQuorumEpochRequest.HasFetched", "HandleEndQuorumEpochRequest.send",
	"HandleEndQuorumEpochResponse.Stored", "HandleFetchSnapshotResponse.Stored", "InstallSnapshot.Fetching",
	"StartRead.ReadRound",
}
