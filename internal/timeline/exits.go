package timeline

import (
	"strings"

	"github.com/quorate/quorate/internal/diagnosis"
	"github.com/quorate/quorate/internal/logline"
)

// bugOf returns the known bug of Kafka that an error shows, or "". n is the state of the node that logged it, or nil.
func bugOf(l *logline.Entry, n *nodeLog, fatal bool) diagnosis.Cause {
	thrown := l.Exception + " " + l.RootCause
	if l.Exception == "" { // some layouts put it on the message's line
		thrown = l.Text
	}
	threw := func(part string) bool { return strings.Contains(thrown, part) }
	// handling accepts a stack trace without frames.
	handling := func(message string) bool { return l.Handler == "" || l.Handler == message }
	number := func(mark string) int64 { return logline.NumberAfter(thrown, mark) }
	switch {
	case !fatal:
	case threw("doesn't have an overlapping majority with the new voter set"): // only 3.9 throws this
		return diagnosis.StaleVoterSet
	case threw("Unexpected acknowledgement from non-voter"):
		return diagnosis.RemovedVoterAnswers
	case threw("Local replica (") && threw("must be in the set of voters"):
		return diagnosis.RemovedLoser
	case threw("Unknown leader endpoints") && handling("EndQuorumEpochRequest"):
		return diagnosis.UnknownLeaderResign
	case threw("Unknown leader endpoints") && strings.HasSuffix(l.Handler, "Response"):
		return diagnosis.LeaderNoAddress
	case threw("Expected to be Follower") && threw("state is Unattached") && handling("FetchResponse"):
		return diagnosis.LeaderOutsideVoters
	case threw("Full log truncation expected but didn't happen") && number("epoch=") < number("last fetched "):
		return diagnosis.SnapshotNotAhead
	case threw("Log doesn't have a last fetch epoch") && number("offset=") == number("log's end offset ("):
		return diagnosis.NoLastEpoch
	case threw("Unexpected type for requestData: UpdateRaftVoterRequestData"):
		return diagnosis.UpdateVoterExit
	case threw("Record is corrupt") && threw(") in topic partition ") && strings.Contains(l.Text, "raft IO thread"): // the wording of an append
		return diagnosis.DamagedFetch
	case n == nil:
	case threw("Received unexpected invalid request error") && handling("VoteResponse") && n.role == "Candidate" && n.restored:
		return diagnosis.LostCandidate
	case threw("which is inconsistent with current leader") && number("with leader OptionalInt[") == int64(l.Node):
		// The node is named as the leader of an epoch that it does not remember.
		_, own, _ := strings.Cut(thrown, "with current leader")
		if named := number(" and epoch "); logline.NumberAfter(own, " and epoch ") < named || n.began && int64(n.headed) < named {
			return diagnosis.LeaderWithNewDisk
		}
	}
	return ""
}
