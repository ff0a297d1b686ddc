package core

import "slices"

// The role transitions (QuorumState.transitionTo...). A replica takes these by itself (timers.go):
//
//	Unattached, Follower ──► Prospective ──► Candidate ──► Leader ──► Resigned ──► Unattached, in the next epoch
//	         ▲                 │    ▲            │
//	         └─────────────────┘    └────────────┘
//	          a pre-vote fails       an election times out
//
// Without Pre-Vote, there is no Prospective. Besides, a message with a later epoch makes any role Unattached, or a Follower
// if it names the leader (learn).
//
// Invariants:
//
//   - The epoch never falls, and the leader of an epoch never changes once it is known.
//   - A transition changes only memory. finish stores the election state at the end of the action, before any message.
//   - Every transition forgets the requests in flight, so that their late responses are ignored.

// nomineeState is one round of votes or pre-votes.
type nomineeState struct {
	votes []ballot // one for each voter
	// stood is when the latest pre-vote began.
	stood Ticks
	// oldPeer is set if a voter does not support Pre-Vote. A Prospective then becomes a Candidate directly.
	oldPeer bool
	// retriesEarly is set once a rejection has shortened this round.
	retriesEarly bool
	// hasRival is set once another voter has asked for a pre-vote during this round.
	hasRival bool
	// Without Pre-Vote, a candidate backs off after each lost election, for longer each time.
	retries      int
	backingOff   bool
	backoffUntil Ticks
}

func (n *nomineeState) start(voters []ReplicaKey, self int) {
	n.votes = append(n.votes[:0], make([]ballot, len(voters))...)
	if self >= 0 {
		n.votes[self] = granted
	}
	n.backingOff, n.oldPeer = false, false
	n.retriesEarly, n.hasRival = false, false
}

// followerState is a follower's view of its leader.
type followerState struct {
	deadline Ticks // the fetch timer
	// fetched is set once the leader has answered a fetch, since this replica last became its Follower. With
	// GrantPreVoteAfterEnd, its resignation clears it.
	fetched bool
	// mayBeRemoved makes a voter send its next fetch to any peer that mayAsk admits, such as a bootstrap server, because it
	// may have missed its removal. In a dynamic quorum, each pre-vote for which votersMayBeGone holds sets it again.
	mayBeRemoved bool
}

// resignedState is the progress of a former leader's EndQuorumEpoch requests.
type resignedState struct {
	acked     []bool // voters that know that we resigned
	preferred []ReplicaKey
	transfers bool // leadership is being transferred to the only voter in preferred
}

// toUnattached moves to a higher epoch with no known leader.
func (r *Replica) toUnattached(epoch Epoch) {
	r.assert(epoch > r.epoch, "became Unattached without a higher epoch")
	r.noteDeposal()
	switch r.role {
	case Follower, Leader:
		r.restartElectionTimer()
	default: // keep the running election timer, or a candidate that cannot win could delay this replica for ever
	}
	if !r.mayStand() {
		r.electionDeadline = Never
	}
	r.role, r.epoch, r.leader, r.voted = Unattached, epoch, NoReplica, NoKey
	r.resetConnections()
}

// toFollower makes the replica a follower of leader in epoch.
func (r *Replica) toFollower(epoch Epoch, leader ReplicaID) {
	r.assert(leader != r.cfg.ID, "became a Follower of itself")
	r.assert(leader >= 0, "became a Follower without a leader")
	r.assert(epoch >= r.epoch, "became a Follower in an older epoch")
	mayFindLeader := r.role == Unattached || r.role == Prospective || r.role == Candidate
	r.assert(epoch > r.epoch || mayFindLeader, "a Leader, Follower or Resigned replica became a Follower in the same epoch")
	r.assert(epoch > r.epoch || r.leader == NoReplica || r.leader == leader, "two leaders in one epoch")
	r.noteDeposal()
	if epoch > r.epoch || !r.cfg.PreVote {
		// A follower never votes, so without Pre-Vote the vote is cleared once the leader is known. With Pre-Vote,
		// a follower may become Prospective in the same epoch and must keep its vote.
		r.voted = NoKey
	}
	if epoch > r.epoch || leader != r.leader {
		r.suspicion, r.earlyRetries = suspicion{}, 0
	}
	r.role, r.epoch, r.leader = Follower, epoch, leader
	r.follow = followerState{deadline: r.now + r.cfg.FetchTimeout + r.handicap()}
	r.earlierLeader = NoReplica
	r.peer(leader) // the leader need not be a voter that this replica knows
	r.resetConnections()
}

// source is the sender of a message that names a leader.
type source bool

const (
	fromLeader source = true // that leader itself, in a request
	fromPeer   source = false
)

// learn adopts the epoch and leader of a message (KafkaRaftClient.maybeTransition). It returns false and does nothing if
// the message contradicts the replica's state. Kafka stops in that case, but a peer must not be able to stop a replica.
func (r *Replica) learn(epoch Epoch, leader ReplicaID, from source) bool {
	if r.contradicts(epoch, leader) {
		return false
	}
	switch {
	case epoch > r.epoch && leader != NoReplica:
		r.doubtDisk(epoch, true)
		r.toFollower(epoch, leader)
	case epoch > r.epoch:
		r.toUnattached(epoch)
	case epoch < r.epoch || leader == NoReplica: // nothing new
	case r.leader == NoReplica:
		r.toFollower(epoch, leader)
	case from == fromLeader && (r.role == Unattached || r.role == Prospective):
		// A leader that had timed out or was unreachable has announced itself. Responses that merely name the
		// leader must not end a pre-vote round.
		r.toFollower(epoch, leader)
	}
	return true
}

// contradicts reports whether a message names an invalid leader, a second leader of this epoch, or this replica as the
// leader of an epoch that it has not won.
func (r *Replica) contradicts(epoch Epoch, leader ReplicaID) bool {
	switch {
	case leader < 0:
		return leader != NoReplica
	case leader == r.cfg.ID:
		return epoch != r.epoch || r.leader != leader
	}
	return epoch == r.epoch && r.leader != NoReplica && r.leader != leader
}

// becomeProspective starts a pre-vote (KIP-996). The epoch, leader and vote do not change, so nothing is persisted.
func (r *Replica) becomeProspective() {
	r.assert(r.mayStand(), "an observer became Prospective")
	r.assert(r.cfg.PreVote, "Prospective without Pre-Vote")
	r.assert(r.role == Follower || r.role == Unattached || r.role == Candidate, "became Prospective from an invalid role")
	r.role = Prospective
	r.suspicion.active = true
	r.nominee.stood = r.now
	r.nominee.start(r.voters, r.self)
	r.restartElectionTimer()
	r.resetConnections()
	r.done(actBecomeProspective, nil)
}

// abandonPreVote ends a pre-vote, and returns to the known leader if there is one.
func (r *Replica) abandonPreVote() {
	r.assert(r.role == Prospective, "abandoned a pre-vote without being Prospective")
	gone := r.votersMayBeGone()
	if r.leader != NoReplica {
		r.toFollower(r.epoch, r.leader)
		if gone && r.self < 0 { // a fetch from a silent leader would last until the next pre-vote
			r.peer(r.leader).failed = true
		}
		r.follow.mayBeRemoved = gone && r.self >= 0 && r.voterSet.Dynamic()
	} else {
		// After a mere timeout, the timer stays expired, and the next pre-vote begins at once.
		if tally(r.nominee.votes) == lost || gone {
			r.restartElectionTimer()
		}
		r.role = Unattached
		r.resetConnections()
	}
	r.done(actAbandonPreVote, nil)
}

// losePreVote ends a pre-vote that was rejected or has timed out. An early retry keeps its time (failover rule 17).
func (r *Replica) losePreVote() {
	switch {
	case r.mustGiveWayAtStart():
		r.isStarting = false
		r.standAt(r.now + r.cfg.ElectionTimeout + r.turn())
	case r.nominee.retriesEarly:
		r.standAt(max(r.electionDeadline, r.now+1))
	default:
		r.abandonPreVote()
	}
}

// votersMayBeGone reports whether no voter has answered the pre-vote, while a bootstrap server is not among them. The
// voter set may be outdated, so the replica needs time to fetch from that server before its next pre-vote.
func (r *Replica) votersMayBeGone() bool {
	for i, vote := range r.nominee.votes {
		if i != r.self && (vote == granted || vote == rejected) {
			return false
		}
	}
	return slices.ContainsFunc(r.cfg.Bootstrap, func(id ReplicaID) bool { return id != r.cfg.ID && r.voterSet.index(id) < 0 })
}

// becomeCandidate starts a new epoch with a vote for itself.
func (r *Replica) becomeCandidate() {
	r.assert(r.mayStand(), "an observer became a Candidate")
	r.assert(r.role != Leader, "a Leader became a Candidate")
	r.assert(r.cfg.PreVote == (r.role == Prospective), "a Candidate must have been Prospective if and only if Pre-Vote is enabled")
	passedPreVote := tally(r.nominee.votes) == won || r.nominee.oldPeer
	r.assert(r.role != Prospective || passedPreVote, "became a Candidate without a majority of pre-votes")
	if r.role == Candidate {
		r.nominee.retries++
	} else {
		r.nominee.retries = 1
	}
	if r.leader != NoReplica {
		r.earlyRetries = 0 // voters that noticed the loss late, such as Kafka's, must not use up those for a split vote
	}
	r.role, r.leader = Candidate, NoReplica
	r.epoch++
	r.voted = r.key()
	r.nominee.start(r.voters, r.self)
	r.restartElectionTimer()
	r.resetConnections()
	r.done(actBecomeCandidate, nil)
}

// becomeLeader makes a candidate with a majority of votes the leader of its epoch.
func (r *Replica) becomeLeader() {
	r.assert(r.role == Candidate, "became the Leader without being a Candidate")
	r.assert(tally(r.nominee.votes) == won, "became the Leader without a majority of votes")
	r.assert(r.epoch > r.log.lastEpoch(), "a new leader's log already has records of its epoch")
	// A leader never votes in its epoch, and is Resigned in it after a restart.
	r.role, r.leader, r.voted = Leader, r.cfg.ID, NoKey
	r.hw = UnknownOffset // unknown until a record of this epoch is committed
	r.earlyRetries, r.isStarting = 0, false
	r.lead.start(r)
	r.suspicion = suspicion{}
	r.resetConnections()
	r.done(actBecomeLeader, nil)
}

// resign gives up the leadership without writing to disk: the file still records that this replica leads
// the epoch, so it will not vote in it. action is Resign or CheckQuorumResign.
func (r *Replica) resign(action string) {
	r.assert(r.role == Leader, "resigned without being the Leader")
	r.role = Resigned
	r.resigned.acked = append(r.resigned.acked[:0], make([]bool, len(r.voters))...)
	r.resigned.preferred, r.resigned.transfers = r.successors(), false
	r.restartElectionTimerAlways()
	r.resetConnections()
	r.done(action, nil)
}

// leaveResigned moves a resigned leader to the next epoch.
func (r *Replica) leaveResigned() {
	r.assert(r.role == Resigned, "left the Resigned role without being Resigned")
	r.toUnattached(r.epoch + 1)
	r.done(actLeaveResigned, nil)
}
