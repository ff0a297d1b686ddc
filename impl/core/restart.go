package core

import (
	"errors"
	"slices"
)

// A replica starts from its disk alone: the quorum-state file, the log and the snapshots. This is the action Restart of the
// specification, also for the first start. The high watermark and a leader's state are not stored, and begin as unknown.

// New returns the replica of a starting process, from the state on its disk (QuorumState.initialize). It
// fails if the configuration or the disk is invalid.
func New(cfg Config, disk DiskState, now Ticks, out *Effects) (*Replica, error) {
	cfg.defaults()
	if err := cfg.check(); err != nil {
		return nil, err
	}
	if err := errors.Join(disk.check(&cfg), disk.checkVoters()); err != nil {
		return nil, err
	}
	out.reset()
	r := &Replica{
		cfg: cfg, now: now, out: out, rng: cfg.Seed,
		leader: NoReplica, earlierLeader: NoReplica, voted: NoKey,
		recording: noRecording, directory: cfg.Directory.String(),
	}
	r.loadLog(&disk)
	r.loadVoters(&disk)                                    // after loadLog, since a replica with a floor is no voter
	r.isStarting = cfg.AsksAllAtStart && len(r.voters) > 2 // of two voters, each is in every majority
	r.restart(disk)
	r.poll()
	return r, nil
}

// loadLog takes the log from the disk, and what is known about its committed and its lost records.
func (r *Replica) loadLog(disk *DiskState) {
	r.log = logState{
		start: disk.LogStart, end: disk.LogEnd,
		flushed: disk.LogEnd, // the driver flushes the log that it opens
		epochs:  slices.Clone(disk.Epochs), snapshots: slices.Clone(disk.Snapshots),
	}
	r.hw, r.highestHW = UnknownOffset, UnknownOffset
	if latest := r.log.latest(); latest != NoSnapshot {
		r.highestHW = latest.End // a snapshot is committed; later offsets must come from the leader
	}
	r.savedCommit = min(disk.Committed, disk.LogEnd)
	if !r.log.positionAt(r.log.end).Reaches(disk.Floor) {
		r.floor = disk.Floor
	}
}

// loadVoters takes the voter sets from the configuration and the disk, and adds a peer for each bootstrap server.
func (r *Replica) loadVoters(disk *DiskState) {
	r.history.static = &VoterSet{Offset: StaticVoters}
	for _, key := range r.cfg.Voters {
		r.history.static.Voters = append(r.history.static.Voters, Voter{Key: key})
	}
	for _, s := range disk.VoterSets {
		r.history.add(s.Offset, s.Voters)
	}
	r.useVoters()
	for _, id := range r.cfg.Bootstrap {
		r.peer(id)
	}
}

// restart derives the initial role from the stored election state. The order of the cases matters. Restart is the first
// event of an incarnation.
func (r *Replica) restart(disk DiskState) {
	e := Election{Leader: NoReplica, Voted: NoKey}
	if disk.HasElection {
		e = disk.Election
	}
	if last := r.log.lastEpoch(); e.Epoch < last {
		// An epoch is durable before any of its records, so the quorum-state file is stale or from another node.
		e = Election{Epoch: last, Leader: NoReplica, Voted: NoKey}
	}
	r.epoch, r.leader, r.voted = e.Epoch, e.Leader, e.Voted
	r.restartElectionTimer()
	knowsLeader := r.leader != NoReplica
	hasVoted := r.voted.ID != NoReplica
	switch {
	case knowsLeader && r.leader == r.cfg.ID:
		// A restarted leader must not lead this epoch again, because it may have lost unflushed records
		// (KAFKA-10527).
		r.role = Resigned
		r.resigned = resignedState{acked: make([]bool, len(r.voters))}
		r.restartElectionTimerAlways()
	case hasVoted && r.voted.matches(r.key()) && r.mayStand() && !knowsLeader:
		// A candidate that lost and then followed the winner does not resume its candidacy. It may hold records of
		// this epoch, so its request would be rejected as invalid. Kafka checks only the vote (docs/divergence.md).
		r.role = Candidate
		r.nominee.start(r.voters, r.self)
		r.nominee.retries = 1
	case hasVoted && !r.cfg.PreVote:
		// Without Pre-Vote, a replica holds a vote or a leader, never both (toFollower).
		r.role, r.leader = Unattached, NoReplica
	case knowsLeader:
		// The leader's address may be unknown until a response names it. Forgetting the leader instead would allow a
		// second vote in this epoch, since a follower without Pre-Vote has dropped its first.
		r.role = Follower
		r.follow = followerState{deadline: r.now + r.cfg.FetchTimeout}
	default:
		r.role = Unattached
	}
	if r.isOnlyVoter() { // there is no other voter to wait for
		r.electionDeadline = r.now
		r.follow.deadline = r.now
	}
	r.durable.Epoch = -1 // makes persist rewrite an existing file, which may not be durable
	r.recording.flushed = r.log.flushed
	r.recording.voters = true
	r.done(actRestart, nil)
}
