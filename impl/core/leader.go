package core

import "slices"

// leaderState is a leader's view of the voters (LeaderState).
type leaderState struct {
	epochStart    Offset
	changeWritten bool         // the epoch's LeaderChange record is in the log
	granting      []ReplicaID  // the voters that elected this leader
	voters        []voterState // in the order of the voter set
	scratch       []Offset
	progress      []Progress // progress of all fetching replicas, for Describe
	checkQuorum   Ticks      // when the leader resigns unless a majority has fetched
	quorumSince   Ticks      // when the check-quorum timer was last restarted
	hadQuorum     bool       // a majority has fetched in this epoch
	firstFetch    firstFetch
	heartbeat     Ticks      // when to check which voters need a BeginQuorumEpoch
	batch         Offset     // base offset of the last client batch
	committed     Ticks      // the last time the high watermark rose or the log was fully committed
	batchAt       Ticks      // when the last client batch was written
	latency       minLatency // of commits
	readLatency   minLatency // of read rounds
	distant       bool       // see Replica.Distant
	nextProbe     Ticks      // when the round trips may be measured again
	returns       returningWriters
	ahead         refusals
}

type voterState struct {
	end       Offset      // the last valid fetch offset; for the leader, its flushed end
	directory DirectoryID // directory id in the last valid fetch
	lastFetch Ticks
	response  lastResponse
	trip      minLatency // of the recent BeginQuorumEpoch requests
	confirmed int64      // the last read round that the voter has confirmed
	hasFetch  bool
	fetched   bool // the voter has fetched since the check-quorum timer was set
	beginDue  bool // a BeginQuorumEpoch is to be sent
	answered  bool // the voter has answered a BeginQuorumEpoch, since any transfer began
	// disconnected is set if the idle connection to the voter has ended since the last heartbeat.
	disconnected bool
}

func (l *leaderState) start(r *Replica) {
	n := len(r.voters)
	*l = leaderState{
		epochStart: r.log.end,
		granting:   l.granting[:0],
		voters:     append(l.voters[:0], make([]voterState, n)...),
		scratch:    append(l.scratch[:0], make([]Offset, n)...),
		heartbeat:  r.now,
		committed:  r.now,
		firstFetch: firstFetch{isUrgent: r.mayResignEarly(), deadline: Never},
	}
	for i := range l.voters {
		l.voters[i].end = UnknownOffset // includes the leader, until it flushes a record of the epoch
		if r.nominee.votes[i] == granted {
			l.granting = append(l.granting, r.voters[i].ID)
		}
	}
	r.restartCheckQuorum()
}

// leaderWork performs a leader's duties other than answering requests.
func (r *Replica) leaderWork() {
	l := &r.lead
	if !l.changeWritten {
		r.appendLeaderChange()
	}
	r.drain()
	if r.flush {
		// The followers fetch while the leader flushes: see wakeParked.
		r.askFlush()
	}
	r.wakeParked()
	r.wakePipelines()
	r.wakeObservers()
	r.completeAppends()
	r.serveReads()
	r.completeVoterChange()
	if r.now >= l.heartbeat {
		for i := range l.voters {
			v := &l.voters[i]
			// A voter that fetches knows its leader.
			if i != r.self && (!v.hasFetch || v.lastFetch+r.heartbeatPeriod() <= r.now) {
				v.beginDue = true
			}
			if v.disconnected || r.peers[i].failed { // keeps UnreachedVoters up to date
				v.beginDue, v.disconnected = true, false
			}
		}
		l.heartbeat = r.now + r.heartbeatPeriod()
	}
}

func (r *Replica) heartbeatPeriod() Ticks { return max(1, r.cfg.FetchTimeout/2) }

// sendBeginQuorumEpochs announces the leader to voters, and asks them to confirm reads.
func (r *Replica) sendBeginQuorumEpochs() {
	for i := range r.lead.voters {
		v := &r.lead.voters[i]
		confirm := r.reads.active() && v.confirmed < r.reads.round
		p := &r.peers[i]
		first := (v.beginDue || confirm) && r.ready(p)
		if first || confirm && r.mayAskAgain(p) {
			v.beginDue = false
			r.sendBeginQuorumEpoch(p)
		}
	}
}

func (r *Replica) sendBeginQuorumEpoch(p *peer) {
	m := Message{Kind: BeginQuorumEpoch, To: r.voters[p.voter], Pipelined: p.busy}
	if r.reads.active() {
		m.Read = r.reads.round
	}
	r.request(actSendBeginQuorumEpoch, p, &m)
}

// handleBeginQuorumEpochRequest follows the leader that announces itself.
func (r *Replica) handleBeginQuorumEpochRequest(in *Input) {
	m := in.Message
	answer := Message{Read: m.Read}
	answer.Error = r.fencedVoterRequest(m)
	if answer.Error == None {
		switch {
		case !r.learn(m.Epoch, m.From.ID, true):
			answer.Error = InvalidRequest
		case !r.addressedToSelf(m):
			answer.Error = InvalidVoterKey
		}
	}
	r.respond(actHandleBeginQuorumEpochRequest, in, &answer)
}

// handleBeginQuorumEpochResponse notes that a voter follows this leader. A change of role forgets the request, and handleResponse
// has dealt with any other epoch.
func (r *Replica) handleBeginQuorumEpochResponse(in *Input, p *peer) {
	r.assert(r.role == Leader, "awaited a response to BeginQuorumEpoch without being the Leader")
	r.confirmRead(p)
	r.awaitLater(p)
	r.noteReceiving(p.voter, in.Size)
	if p.voter >= 0 {
		r.lead.voters[p.voter].answered = true
		r.noteTrip(p.voter, r.now-p.sent)
		r.expectFirstFetches()
	}
	r.done(actHandleBeginQuorumEpochResponse, in)
}

// successors returns the other voters, in descending order of log end offset.
func (r *Replica) successors() []ReplicaKey {
	var order []int
	for i := range r.voters {
		if i != r.self {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int {
		x, y := r.lead.voters[a].end, r.lead.voters[b].end
		switch {
		case x > y:
			return -1
		case x < y:
			return 1
		}
		return int(r.voters[a].ID - r.voters[b].ID)
	})
	keys := make([]ReplicaKey, len(order))
	for i, v := range order {
		keys[i] = r.voters[v]
	}
	return keys
}

func (r *Replica) sendEndQuorumEpochs() {
	for i, acked := range r.resigned.acked {
		if p := &r.peers[i]; !acked && r.ready(p) && !r.awaitsOthers(i) {
			r.sendEndQuorumEpoch(p)
		}
	}
}

// sendEndQuorumEpoch asks one voter to elect another leader.
func (r *Replica) sendEndQuorumEpoch(p *peer) {
	r.request(actSendEndQuorumEpoch, p, &Message{Kind: EndQuorumEpoch, Preferred: r.resigned.preferred})
}

// handleEndQuorumEpochRequest shortens the fetch timer of a follower of the leader
// that resigned.
func (r *Replica) handleEndQuorumEpochRequest(in *Input) {
	m := in.Message
	answer := Message{}
	answer.Error = r.fencedVoterRequest(m)
	if answer.Error == None && !r.learn(m.Epoch, m.From.ID, true) {
		answer.Error = InvalidRequest
	}
	follows := answer.Error == None && r.role == Follower && r.leader == m.From.ID
	if follows && r.cfg.GrantPreVoteAfterEnd {
		r.follow.fetched = false
	}
	r.respond(actHandleEndQuorumEpochRequest, in, &answer)
	if follows {
		r.leaderResigns(m.Preferred)
	}
}

func (r *Replica) handleEndQuorumEpochResponse(in *Input, p *peer, changed bool) {
	acked := r.role == Resigned && in.Message.Epoch == r.epoch
	if acked {
		r.resigned.acked[p.voter] = true
	}
	if acked || changed {
		r.done(actHandleEndQuorumEpochResponse, in)
	}
}

// restartCheckQuorum gives the leader another 1.5 fetch timeouts. A sole voter has no deadline.
func (r *Replica) restartCheckQuorum() {
	l := &r.lead
	for i := range l.voters {
		l.voters[i].fetched = false
	}
	l.quorumSince = r.now
	l.checkQuorum = r.now + r.cfg.FetchTimeout + r.cfg.FetchTimeout/2
	if len(l.voters) == 1 && r.self == 0 {
		l.checkQuorum = Never
	}
}

// LeadsUntil returns the time at which a leader resigns, unless a majority fetches before. It is undefined in other roles.
func (r *Replica) LeadsUntil() Ticks { return min(r.lead.checkQuorum, r.lead.firstFetch.deadline) }

// noteQuorum records a voter's fetch for check-quorum. The leader counts toward the majority if it is a voter.
func (r *Replica) noteQuorum(voter int) {
	l := &r.lead
	l.voters[voter].fetched = true
	l.firstFetch.arrived()
	n := 0
	if r.self >= 0 {
		n = 1
	}
	for i := range l.voters {
		if l.voters[i].fetched {
			n++
		}
	}
	if n >= majority(len(l.voters)) {
		l.hadQuorum, r.lostQuorum = true, false
		r.restartCheckQuorum()
	}
}

func (r *Replica) leaderWake() Ticks {
	wake := min(r.LeadsUntil(), r.clients.wake())
	if len(r.lead.voters) > 1 || r.self < 0 {
		wake = min(wake, r.lead.heartbeat)
	}
	if r.awaitsFetches() {
		wake = min(wake, r.now+1)
	}
	if r.Distant() && r.now < r.nextBatch() {
		wake = min(wake, r.nextBatch())
	}
	if r.awaitsWriters() && len(r.parked) > 0 {
		wake = min(wake, r.lead.returns.awaited)
	}
	if due := r.nextRound(); due > r.now {
		wake = min(wake, due)
	}
	if r.transfer.active {
		wake = min(wake, r.transfer.deadline)
	}
	for _, p := range r.pipelines {
		wake = min(wake, p.due(r))
	}
	if r.change.active {
		wake = min(wake, r.change.deadline)
	}
	if len(r.observers.parked) > 0 {
		wake = min(wake, r.observers.due)
	}
	for i := range r.parked {
		wake = min(wake, r.parked[i].deadline)
	}
	return wake
}
