package core

// The rules of majorities and votes, as pure functions. Any two majorities of one voter set share a voter, and every
// guarantee of the protocol rests on that.

// majority returns the smallest majority of n voters.
func majority(n int) int { return n/2 + 1 }

// majorityOffset returns the largest offset that a majority of the voters has reached, or UnknownOffset
// (LeaderState.maybeUpdateHighWatermark). ends holds each voter's end offset, and is sorted in place.
func majorityOffset(ends []Offset) Offset {
	if len(ends) == 0 {
		return UnknownOffset
	}
	for i := 1; i < len(ends); i++ { // descending; unknown (-1) comes last
		for j := i; j > 0 && ends[j-1] < ends[j]; j-- {
			ends[j-1], ends[j] = ends[j], ends[j-1]
		}
	}
	return ends[len(ends)/2]
}

// ballot is the state of one voter's vote, as a candidate or prospective sees it.
type ballot uint8

const (
	unrecorded ballot = iota
	granted
	rejected
)

// outcome is the current result of an election round.
type outcome uint8

const (
	undecided outcome = iota
	won
	lost
)

// tally returns the outcome of an election. It counts voters, not responses, so a duplicate response has no effect.
func tally(votes []ballot) outcome {
	yes, no := 0, 0
	for _, v := range votes {
		switch v {
		case granted:
			yes++
		case rejected:
			no++
		}
	}
	switch need := majority(len(votes)); {
	case yes >= need:
		return won
	case len(votes)-no < need:
		return lost
	}
	return undecided
}

// matches reports whether known identifies the replica k. The ids must be equal, and so must the directory ids if
// known has one.
func (known ReplicaKey) matches(k ReplicaKey) bool {
	return known.ID == k.ID && (known.Directory == DirectoryID{} || known.Directory == k.Directory)
}

// voterIndex returns the index of a replica in the voter set, or -1 for an observer (VoterSet.isVoter).
func voterIndex(voters []ReplicaKey, k ReplicaKey) int {
	for i, v := range voters {
		if v.matches(k) {
			return i
		}
	}
	return -1
}

// voteInputs determines the response to a vote request, once epochs
// are equal.
type voteInputs struct {
	role      Role
	leader    ReplicaID // known leader of the epoch
	voted     ReplicaKey
	fetched   bool // this voter has fetched successfully from its leader
	candidate ReplicaKey
	upToDate  bool // the candidate's log is at least as up to date as ours
	preVote   bool
}

// grant reports whether to grant a vote or pre-vote (EpochState.canGrantVote of each role; KIP-996).
func grant(q voteInputs) bool {
	switch q.role {
	case Unattached, Prospective:
		switch {
		case q.preVote:
			return q.upToDate
		case q.voted.ID != NoReplica:
			// The same candidate may retry, because the response may have been lost.
			return q.voted.matches(q.candidate)
		case q.leader != NoReplica: // the epoch is decided
			return false
		}
		return q.upToDate
	case Follower:
		// A follower whose leader has answered a fetch defends that leader.
		return q.preVote && q.upToDate && !q.fetched
	case Candidate, Resigned: // its vote in this epoch was for itself
		return q.preVote && q.upToDate
	}
	return false
}

// endQuorumDelay returns how long a follower waits to start an election after the leader resigns. Earlier preferred
// successors wait less (KafkaRaftClient.endEpochElectionBackoff).
func endQuorumDelay(preferred []ReplicaKey, self ReplicaKey, max Ticks) Ticks {
	for p, k := range preferred {
		if !k.matches(self) {
			continue
		}
		if p == 0 {
			return 0
		}
		// The delay doubles from one successor to the next, and would reach max after the last. The shifts must not overflow.
		shortest := max >> min(len(preferred)-1, 62)
		return min(max, shortest<<min(p-1, 32))
	}
	return max
}
