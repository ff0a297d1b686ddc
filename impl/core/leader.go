package core

// A leader answers requests as they arrive (fetch_leader.go, snapshot_leader.go), and does everything else at the end of each
// step, in leaderWork. This file has its state, that work, and the time at which more of it is due.

// leaderState is what a leader knows in its epoch (LeaderState). None of it is stored or outlives the epoch: an
// acknowledgement from an earlier epoch could be for records that the voter has since truncated.
//
// Invariants:
//
//   - The log's records from epochStart on are of this epoch, and the leader never truncates.
//   - The high watermark is unknown, or above epochStart (advanceHighWatermark).
//   - voters[i] describes Replica.voters[i]. reorder keeps that true when the voter set changes.
type leaderState struct {
	// What is committed.
	epochStart    Offset // the log end at the election, and so the offset of the LeaderChange record
	changeWritten bool   // that record is in the log; it is by the end of the step that elects the leader
	voters        []voterState
	scratch       []Offset // one for each voter, so that advanceHighWatermark does not allocate

	// What the leader reports.
	granting []ReplicaID // the voters that elected it, for the LeaderChange record
	progress []Progress  // of all replicas that fetch, voters or not (describe.go)

	// When it announces itself (begin_end.go) and resigns (checkquorum.go, firstfetch.go, ahead.go).
	heartbeat   Ticks // when to check which voters need a BeginQuorumEpoch
	checkQuorum Ticks // when it resigns unless a majority has fetched
	quorumSince Ticks // when the check-quorum timer was last restarted
	hadQuorum   bool  // a majority has fetched in this epoch
	firstFetch  firstFetch
	ahead       refusals

	// When it starts a batch (pacing.go) and answers a fetch (parked.go).
	batchBase   Offset // the base offset of the last client batch
	batchAt     Ticks  // when that batch was written
	committedAt Ticks  // the last time that the high watermark rose, or the log was fully committed
	returns     returningWriters

	// How far away the voters are (distance.go).
	latency     minLatency // of commits
	readLatency minLatency // of read rounds
	distant     bool       // see Replica.Distant
	nextProbe   Ticks      // when the round trips may be measured again
}

// voterState is a leader's view of one voter. Only the first three fields affect safety.
type voterState struct {
	// end is the offset below which the voter has flushed the leader's log, or UnknownOffset. It is the offset of the
	// voter's last valid fetch, and for the leader itself its flushed end. It is never above the leader's log end. It
	// can fall, if the voter has lost records.
	end Offset
	// confirmed is the last read round that had begun before a request that the voter has answered (reads.go).
	confirmed int64
	// directory is the directory id in the last valid fetch. An upgrade writes it to the first voter set.
	directory DirectoryID

	hasFetch  bool  // a valid Fetch or FetchSnapshot request has arrived in this epoch
	lastFetch Ticks // when the last one did, if hasFetch is set
	fetched   bool  // the voter has counted for check-quorum since that timer was restarted

	beginDue     bool // a BeginQuorumEpoch is to be sent
	answered     bool // the voter has answered one, since any transfer began
	disconnected bool // the idle connection to the voter has ended since the last heartbeat

	response lastResponse // times its fetches (reserve.go)
	trip     minLatency   // of the recent BeginQuorumEpoch requests (distance.go)
}

// start initializes the state of a new leader. It keeps only the memory of the previous state.
func (l *leaderState) start(r *Replica) {
	n := len(r.voters)
	*l = leaderState{
		epochStart:  r.log.end,
		voters:      append(l.voters[:0], make([]voterState, n)...),
		scratch:     append(l.scratch[:0], make([]Offset, n)...),
		granting:    l.granting[:0],
		heartbeat:   r.now,
		committedAt: r.now,
		firstFetch:  firstFetch{isUrgent: r.mayResignEarly(), deadline: Never},
	}
	for i := range l.voters {
		l.voters[i].end = UnknownOffset // includes the leader, until it flushes a record of the epoch
		if r.nominee.votes[i] == granted {
			l.granting = append(l.granting, r.voters[i].ID)
		}
	}
	r.restartCheckQuorum()
}

// leaderWork writes what is due, and then answers what waits. The order lets one step carry a record as far as it can go.
func (r *Replica) leaderWork() {
	if !r.lead.changeWritten {
		r.appendLeaderChange()
	}
	r.drain()
	if r.needsFlush { // one flush covers all that this step has written
		r.askFlush()
	}

	// The records are sent while that flush runs. That is safe, since the leader counts itself only afterwards (flushed).
	r.wakeParked()
	r.wakePipelines()
	r.wakeObservers()

	r.completeAppends()
	r.serveReads()
	r.completeVoterChange()

	if r.now >= r.lead.heartbeat {
		r.scheduleHeartbeats()
	}
}

// failWaiting fails everything that waits for leaderWork. Every other role calls it at the end of each step, so the
// clients and followers of a deposed leader look for its successor at once.
func (r *Replica) failWaiting() {
	r.failParked()
	r.failAppends()
	r.failReads()
	r.failVoterChange()
	if r.needsFlush {
		// The replica has written as the leader in this step, and was deposed before leaderWork. It can neither fetch nor
		// ask for votes until those records are flushed.
		r.askFlush()
	}
}

// leaderWake returns the next time at which a leader has work without an input. A missing timer would stall that work
// until the next input, so each part of leaderWork that waits for a time has a line here.
func (r *Replica) leaderWake() Ticks {
	// The end of the leadership, and the heartbeats that prevent it.
	wake := r.LeadsUntil()
	if !r.isOnlyVoter() {
		wake = min(wake, r.lead.heartbeat)
	}

	// Client operations.
	wake = min(wake, r.clients.wake(), r.pacingWake())
	if due := r.nextRound(); due > r.now { // a read round that is overdue waits for the high watermark, not for a time
		wake = min(wake, due)
	}
	if r.transfer.active {
		wake = min(wake, r.transfer.deadline)
	}
	if r.change.active {
		wake = min(wake, r.change.deadline)
	}

	return min(wake, r.parkedWake())
}
