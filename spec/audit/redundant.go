package audit

import (
	"strings"

	"github.com/quorate/quorate/spec/kraft"
)

// reason explains why removing a guard or an effect violates no property in the models tried. It looks up the full
// name, then *.Guard for a guard, and *.Field or Action.* for an effect.
func reason(d Deletion) string {
	name := d.Name()
	_, part, _ := strings.Cut(name, ".")
	keys := []string{name, "*." + part}
	if d.Guard == kraft.NoGuard {
		keys = append(keys, d.Action.String()+".*")
	}
	for _, key := range keys {
		if r, ok := redundant[key]; ok {
			return r
		}
	}
	return ""
}

var redundant = map[string]string{
	// A replica that is down.
	"*.IsUp":             "a message to a stopped process acts like a message right after its restart, which reads the same disk; a second crash changes nothing",
	"Restart.IsDown":     "a second start loses the in-memory state, as the first start did",
	"Restart.*":          "the starting role affects how soon a replica makes progress, but not safety; KAFKA-10527 and KAFKA-10661 concern roles in which it must not start",
	"Crash.Role":         "shown by LeaderAppendOnly in models where a leader has records to lose",
	"Crash.Log":          "a crash that loses no records is a valid crash",
	"Crash.Disk":         "the records that survive the crash are on disk in either case",
	"Crash.*":            "the restart clears the field again",
	"*.FlushInRange":     "the models always flush to the end of the log",
	"Flush.*":            "flushing durable records has no effect",
	"*.KeepInRange":      "the models only choose values that are in range",
	"*.PrefixInRange":    "too many records means all records; returning none only costs another fetch",
	"*.SomethingToFlush": "flushing durable records has no effect",

	// Snapshots.
	"AdvanceLogStart.LogStartIsLater":         "no stored snapshot ends before the log start, so the log start could not move",
	"SendFetchSnapshot.IsReceiving":           "a replica that has the whole snapshot requests a position past its end, is refused, and starts over",
	"HandleFetchSnapshotRequest.SnapshotHeld": "a part of a missing snapshot does not match the request, and ends the transfer just as the error does",
	"HandleFetchSnapshotRequest.PartInRange":  "a part that goes past the end of the snapshot does not fit",
	"HandleFetchSnapshotResponse.NotStale":    "an epoch change discards the transfer, and in these models no leader of an older epoch leads the current epoch",
	"HandleFetchSnapshotResponse.IsReceiving": "a part of another snapshot does not match, and there is no transfer to abandon",
	"HandleFetchSnapshotResponse.Election":    "as HandleVoteResponse",
	"HandleFetchSnapshotResponse.Role":        "as HandleVoteResponse",
	"BecomeCandidate.Fetching":                "these models have one candidate per epoch, so a candidate follows no leader in its epoch, and the next epoch clears the field",
	"InstallSnapshot.Fetching":                "the log now covers the snapshot, so the replica does not request it again and may abandon the transfer",
	"AbandonSnapshot.Fetching":                "a replica may delay abandoning a transfer",

	// The recipient of a message.
	"*.ToOtherVoter": "a message to the sender itself or to an observer is handled like any other message",
	"*.ToOther":      "a replica answers its own fetch like any other fetch, and nothing advances",
	"*.ToLeader":     "a non-leader refuses the fetch and names the leader",
	"*.NotGranted":   "the vote is granted again to the same candidate",

	// Candidates.
	"*.IsVoter":                     "a candidate needs a majority of the voters and counts only voters; KIP-853 lets voters vote for replicas outside their voter set",
	"BecomeProspective.MayStand":    "requesting pre-votes commits no replica to anything; a leader that requests them stops leading",
	"BecomeCandidate.MayStand":      "becoming a candidate begins a new epoch, which is safe from any role",
	"BecomeCandidate.IsProspective": "as for MayStand: Pre-Vote avoids disruption and is not needed for safety",
	"BecomeCandidate.HasPreVotes":   "as for MayStand: Pre-Vote avoids disruption and is not needed for safety",
	"*.SupportsPreVote":             "as for MayStand: Pre-Vote support affects only disruption",
	"BecomeProspective.*":           "as MayStand",
	"AbandonPreVote.IsProspective":  "stepping down is safe from any role: no replica leads the same epoch again after it has stepped down",
	"AbandonPreVote.*":              "a prospective voter that keeps its role requests pre-votes again",
	"SendVoteRequest.IsNominee":     "only a nominee counts the response, so the vote is wasted",
	"LeaveResigned.IsResigned":      "going to the next epoch is safe from any role",
	"LeaveResigned.*":               "a replica that stays resigned only waits",
	"Resign.IsLeader":               "only a leader has leadership to give up; the other replicas already cannot lead its epoch",
	"CheckQuorumResign.IsLeader":    "as Resign.IsLeader",
	"CheckQuorumResign.OthersVote":  "a single voter that resigns elects itself again",
	"SendEndQuorumEpoch.send":       "without the request, followers wait for their timers",

	// Messages from another epoch.
	"HandleVoteRequest.NotStale":              "the response carries the voter's epoch, in which the requester is not a candidate, so the vote is wasted",
	"HandleVoteResponse.NotStale":             "caught by ElectionSafety in the model upgrade, which takes longer",
	"HandleFetchResponse.NotStale":            "caught by LeaderCompleteness in the model reads, which takes longer",
	"HandleFetchRequest.FetchIsValid":         "caught by CommittedStable in the model divergence, which takes longer",
	"HandleBeginQuorumEpochResponse.NotStale": "an old confirmation names an old round",
	"HandleEndQuorumEpochRequest.NotStale":    "caught by ElectionSafety in the model check-quorum, which takes longer",
	"HandleEndQuorumEpochResponse.NotStale":   "a resigned leader reacts only to a newer epoch",
	"*.NewerEpoch":                            "a transition to the current epoch resets the role but no durable state",
	"*.NamesLeader":                           "a replica that does not learn the leader from a response learns it from BeginQuorumEpoch; learning it twice has no effect",
	"*.NoError":                               "an error response has no payload for a handler to use",
	"*.FirstVote":                             "a second vote for the same candidate is the same vote",
	"*.Tallying":                              "only a nominee's vote count matters, and a role change clears the count",
	"*.FromReader":                            "a confirmation is counted for the round that it names",
	"*.ToPreVoter":                            "old software that handles pre-votes responds as new software does",
	"*.FromLeader":                            "a follower sent all of its requests in this epoch to its leader",
	"*.AnswersFetch":                          "only one request is in flight; models with late messages show the difference",

	// Leaders.
	"*.IsLeader":                             "implied by the next guard: only a leader has its own LeaderChange, reads, or a high watermark in its epoch",
	"AppendLeaderChange.LeaderChangeMissing": "one more record of the epoch commits nothing else",
	"Append.LeaderChangePresent":             "any first record of the epoch is safe; Kafka's listeners expect it to be LeaderChange",
	"*.IsReading":                            "without a pending read there are no confirmations, so ReadConfirmed refuses",
	"StartRead.NotReading":                   "another round starts over",
	"StartRead.ReadRound":                    "the field distinguishes rounds only when two reads overlap with late responses",
	"ServeRead.*":                            "the round is over, and its fields are never read again",
	"*.OfVoter":                              "an observer's end offset is recorded but not counted: the high watermark considers only voters",
	"*.MovesForward":                         "nothing depends on a follower's high watermark",
	"*.TruncationFlushed":                    "the LogFlushed guard of SendFetch already prevents a fetch before the truncation is flushed",

	// Effects that other actions repeat.
	"HandleVoteResponse.*":                     "a replica that misses the epoch here learns it from the next message",
	"HandleFetchResponse.Election":             "as HandleVoteResponse",
	"HandleFetchResponse.Stored":               "a replica may forget an epoch in which it has not voted: it votes as if it had never seen the epoch, and its records restore the epoch",
	"HandleFetchResponse.Role":                 "as HandleVoteResponse",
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
