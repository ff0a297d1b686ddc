package core

import (
	"errors"
	"slices"
)

// Replica is one KRaft replica. It is not safe for concurrent use.
type Replica struct {
	cfg Config
	// The current voter set, the keys of its members, and this replica's index among them (-1 for an observer, or
	// while it has a floor).
	history  voterHistory
	voterSet *VoterSet
	voters   []ReplicaKey
	self     int

	now Ticks
	out *Effects // effects of the current Step

	role   Role
	epoch  Epoch
	leader ReplicaID
	voted  ReplicaKey
	floor  Position
	// durable and durableFloor mirror the quorum-state file. persist keeps them equal to (epoch, leader, voted) and
	// floor at the end of every action.
	durable      Election
	durableFloor Position
	log          logState
	flushTime    flushTime
	// hw is the high watermark, or UnknownOffset, as on a new leader. hwFloor is the highest value that this
	// process has ever known. The log must not be truncated below hwFloor.
	hw, hwFloor Offset
	// kept is the committed offset that earlier processes saved. loss is the part below it that a leader
	// lacks.
	kept Offset
	loss *Loss

	electionDeadline Ticks // used by Unattached, Prospective, Candidate and Resigned; Never for observers
	nominee          nomineeState
	lead             leaderState
	change           voterChange
	follow           followerState
	resigned         resignedState
	suspicion        suspicion
	persistedAt      Ticks // the time of the latest step with an OpPersist
	earlyRetries     int   // see maxRetries
	lostQuorum       bool  // its leadership has ended for lack of fetches, and it has not seen a leader with a majority since

	parked    []fetchRequest // voters' fetches waiting for new data
	observers observerQueue
	pipelines []*pipeline
	transfer  transfer
	clients   clientState
	reads     readState
	batch     [][]byte // records of the OpAppendData of this Step
	flush     bool     // this Step wrote records and has not yet requested a flush

	receiving receiving
	received  bool       // this process has started to receive a snapshot
	written   []Snapshot // snapshots that the state machine wrote, awaiting TakeSnapshot

	peers       []peer // the voters come first, in voter set order
	correlation int32
	rng         uint64
	// earlierLeader is also asked for the leader, until one is found. See noteEarlierLeader.
	earlierLeader ReplicaID

	// completed is the response being handled, with the fields taken from its request.
	completed        Input
	completedMessage Message

	recording recording
	directory string // the directory id, formatted for events
	memory    [remembered]memory
	inputs    uint64
}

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
		leader: NoReplica, earlierLeader: NoReplica, voted: NoKey, hw: UnknownOffset, hwFloor: UnknownOffset,
		kept: min(disk.Committed, disk.LogEnd), recording: noRecording, directory: cfg.Directory.String(),
		log: logState{
			start: disk.LogStart, end: disk.LogEnd, flushed: disk.LogEnd,
			epochs: slices.Clone(disk.Epochs), snapshots: slices.Clone(disk.Snapshots),
		},
	}
	if latest := r.log.latest(); latest != NoSnapshot {
		r.hwFloor = latest.End // a snapshot is committed; later offsets must come from the leader
	}
	if !r.log.positionAt(r.log.end).Reaches(disk.Floor) {
		r.floor = disk.Floor
	}
	r.history.static = &VoterSet{Offset: StaticVoters}
	for _, key := range cfg.Voters {
		r.history.static.Voters = append(r.history.static.Voters, Voter{Key: key})
	}
	for _, s := range disk.VoterSets {
		r.history.add(s.Offset, s.Voters)
	}
	r.useVoters()
	for _, id := range cfg.Bootstrap {
		r.peer(id)
	}
	r.restart(disk)
	r.poll()
	return r, nil
}

// Step applies one input. It never blocks and reads no clock: its result is a function of the
// configuration, the disk at the start, and the inputs so far.
func (r *Replica) Step(now Ticks, in *Input, out *Effects) {
	r.now = max(r.now, now)
	r.out = out
	out.reset()
	r.batch = r.batch[:0]
	r.remember(in)
	switch in.Kind {
	case InputRequest:
		r.handleRequest(in)
	case InputResponse:
		r.handleResponse(in)
		r.completed, r.completedMessage = Input{}, Message{}
	case InputRequestFailed:
		r.requestFailed(in)
	case InputDisconnected:
		r.unpark(in.Conn)
	case InputFlushed:
		r.flushed(in)
	case InputAppend:
		r.clientAppend(in)
	case InputRead:
		r.clientRead(in)
	case InputResign:
		if r.role == Leader {
			r.resign(actResign)
		}
	case InputSnapshotTaken:
		r.written = append(r.written, Snapshot{ID: in.SnapshotID, Size: in.Size})
	case InputSnapshotVerified:
		r.snapshotVerified(in)
	case InputAdvanceLogStart:
		r.advanceLogStart(in)
	case InputAddVoter:
		r.addVoter(in)
	case InputVoterChecked:
		r.voterChecked(in)
	case InputRemoveVoter:
		r.removeVoter(in)
	case InputUpdateVoter:
		r.updateVoter(in)
	case InputUpgradeKRaftVersion:
		r.upgradeKRaftVersion(in)
	case InputBootstrap:
		r.addBootstrap(in.Peer)
	case InputResponseArriving:
		r.responseArriving(in)
	case InputFetchServed:
		r.fetchServed(in)
	case InputTransferLeadership:
		r.transferLeadership(in)
	case InputVoteStored:
		r.voteStored()
	}
	r.poll()
}

// State returns the replica's observable state.
func (r *Replica) State() State {
	s := State{
		Role: r.role, Epoch: r.epoch, Leader: r.leader, Voted: r.voted, HighWatermark: r.hw,
		LogStart: r.log.start, LogEnd: r.log.end, LastEpoch: r.log.lastEpoch(), Flushed: r.log.flushed,
		EpochStart: UnknownOffset, Floor: r.floor,
		Snapshot: r.log.latest(), Fetching: r.receiving.id, Position: r.receiving.position,
	}
	if r.role == Leader {
		s.EpochStart = r.lead.epochStart
	}
	return s
}

// poll handles expired timers, performs the leader's duties and sends requests.
func (r *Replica) poll() {
	r.expireRequests()
	for n := 0; r.expireRole(); n++ {
		r.assert(n < 16, "endless role transitions within one step")
	}
	if r.role == Leader {
		r.leaderWork()
		if r.leaves() {
			r.resign(actResign)
		}
	}
	if r.transfer.active {
		r.advanceTransfer()
	}
	if r.role != Leader {
		r.failWaiting()
	}
	if len(r.written) > 0 {
		r.takeSnapshots()
	}
	r.sendRequests()
	r.out.Wake = r.nextWake()
}

// restart derives the initial role from the disk state. The order of the cases matters. Restart is the first event
// of an incarnation.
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
	switch {
	case r.leader != NoReplica && r.leader == r.cfg.ID:
		// A restarted leader must not lead this epoch again, because it may have lost unflushed records
		// (KAFKA-10527).
		r.role = Resigned
		r.resigned = resignedState{acked: make([]bool, len(r.voters))}
		r.restartElectionTimerAlways()
	case r.voted.ID != NoReplica && r.voted.matches(r.key()) && r.mayStand() && r.leader == NoReplica:
		// A candidate that lost and then followed the winner does not resume its candidacy. It may hold records of
		// this epoch, so its request would be rejected as invalid. Kafka checks only the vote (docs/divergence.md).
		r.role = Candidate
		r.nominee.start(r.voters, r.self)
		r.nominee.retries = 1
	case r.voted.ID != NoReplica && !r.cfg.PreVote:
		r.role, r.leader = Unattached, NoReplica
	case r.leader != NoReplica:
		// The leader's address may be unknown until a response names it. Forgetting the leader instead would allow a
		// second vote in this epoch, since a follower without Pre-Vote has dropped its first.
		r.role = Follower
		r.follow = followerState{deadline: r.now + r.cfg.FetchTimeout}
	default:
		r.role = Unattached
	}
	if len(r.voters) == 1 && r.self == 0 {
		r.electionDeadline, r.follow.deadline = r.now, r.now // no other voter to wait for
	}
	r.durable.Epoch = -1 // rewrite an existing file: it may not be durable
	r.recording.flushed, r.recording.voters = r.log.flushed, true
	r.done(actRestart, nil)
}

// persist emits OpPersist if the election state has changed, ahead of all later effects.
func (r *Replica) persist() {
	if now := (Election{Epoch: r.epoch, Leader: r.leader, Voted: r.voted}); r.durable != now || r.durableFloor != r.floor {
		r.assert(r.epoch >= r.durable.Epoch, "the epoch decreased")
		r.durable, r.durableFloor = now, r.floor
		r.persistedAt = r.now
		r.recording.persisted = true
		o := r.op(OpPersist)
		o.Election, o.Floor, o.Dynamic = r.durable, r.floor, r.voterSet.Dynamic()
	}
}

// op appends an effect. The returned pointer is valid until the next call.
func (r *Replica) op(kind OpKind) *Op {
	ops := append(r.out.Ops, Op{})
	r.out.Ops = ops
	o := &ops[len(ops)-1]
	o.Kind = kind
	return o
}

func (r *Replica) complete(client ClientID, result Result) {
	o := r.op(OpComplete)
	o.Client, o.Result = client, result
}

func (out *Effects) reset() {
	clear(out.Ops) // release references for the garbage collector
	out.Ops = out.Ops[:0]
	out.Wake = Never
	out.used = 0
}

func (c *Config) defaults() {
	*c = c.WithTimes()
	if c.MaxBatchRecords == 0 {
		c.MaxBatchRecords = 10_000
	}
	if c.MaxBatchBytes == 0 {
		c.MaxBatchBytes = 8 << 20
	}
	if c.MaxPendingAppends == 0 {
		c.MaxPendingAppends = PendingAppends
	}
	if c.MaxFetchBytes == 0 {
		c.MaxFetchBytes = 8 << 20
	}
	if c.MaxSnapshotBytes == 0 {
		c.MaxSnapshotBytes = 8 << 20
	}
	c.FetchWindow = min(c.FetchWindow, MaxFetchWindow)
	c.Voters, c.Bootstrap = slices.Clone(c.Voters), slices.Clone(c.Bootstrap)
}

func (c *Config) check() error {
	if err := c.CheckTimes(); err != nil {
		return err
	}
	if c.MaxBatchRecords < 0 || c.MaxBatchBytes < 0 || c.MaxPendingAppends < 0 ||
		c.MaxFetchBytes < 0 || c.MaxSnapshotBytes < 0 {
		return errors.New("core: a limit is negative")
	}
	if c.ID < NoReplica {
		return errors.New("core: the replica id is negative")
	}
	for i, v := range c.Voters {
		if v.ID < 0 {
			return errors.New("core: the id of a voter is negative")
		}
		for _, w := range c.Voters[:i] {
			if v.ID == w.ID {
				return errors.New("core: two voters have the same id")
			}
		}
	}
	return nil
}
