package core

// Votes and pre-votes (KIP-595, KIP-996). A pre-vote asks whether a vote would be granted, and begins no new epoch, so a
// voter that cannot win disturbs no leader. roles.go has the transitions, and quorum.go the rule for each role.
//
// Invariants:
//
//   - A replica votes for at most one candidate in an epoch, and stores the vote before it responds. Any two majorities
//     share a voter, so an epoch has at most one leader.
//   - It votes only for a log that is at least as up to date as its own. So every leader has all committed records.

// sendVoteRequests sends Vote requests to the voters that have not responded. It waits until the log is durable.
// Otherwise a candidate could crash, lose the records that it advertised, restart as a candidate in the same epoch,
// and receive the same vote again.
func (r *Replica) sendVoteRequests() {
	wantsAnswers := tally(r.nominee.votes) == undecided || r.now < r.awaitsAllUntil()
	if r.nominee.backingOff || !wantsAnswers || !r.log.settled() {
		return
	}
	for i, v := range r.nominee.votes {
		if p := &r.peers[i]; v == unrecorded && r.ready(p) {
			r.sendVoteRequest(p)
		}
	}
}

// sendVoteRequest sends a vote request, or a pre-vote request from a Prospective, to one voter. The request carries
// the log end offset, not the high watermark, because voters compare logs.
func (r *Replica) sendVoteRequest(p *peer) {
	r.request(actSendVoteRequest, p, &Message{
		Kind: Vote, To: r.voters[p.voter], PreVote: r.role == Prospective,
		Offset: r.log.end, LastEpoch: r.log.lastEpoch(),
	})
}

// handleVoteRequest grants at most one vote per epoch, and only to a candidate whose log is up to date. The vote is
// durable before the response is sent. A pre-vote is not recorded. (KafkaRaftClient.handleVoteRequest)
func (r *Replica) handleVoteRequest(in *Input) {
	m := in.Message
	answer := Message{PreVote: m.PreVote}
	answer.Error = r.checkVoteRequest(m)
	if answer.Error == None {
		r.doubtDisk(m.Epoch, m.Offset > 0)
		if m.Epoch > r.epoch {
			r.toUnattached(m.Epoch)
		}
		if r.addressedToSelf(m) {
			answer.Granted = r.vote(m)
		} else {
			answer.Error = InvalidVoterKey
		}
	}
	r.respond(actHandleVoteRequest, in, &answer)
	if m.PreVote && answer.Error == None {
		r.answeredPreVote(m, answer.Granted)
	}
}

// checkVoteRequest returns the error of a Vote request, or None.
func (r *Replica) checkVoteRequest(m *Message) ErrorCode {
	// A candidate's epoch is new, so it has no records of it. A pre-vote is in the sender's current epoch.
	isLogAhead := m.LastEpoch > m.Epoch || m.LastEpoch == m.Epoch && !m.PreVote
	switch {
	case m.PreVote && !r.cfg.PreVote:
		return UnsupportedVersion
	case m.Offset < 0, m.LastEpoch < 0, isLogAhead:
		return InvalidRequest
	}
	return r.fencedVoterRequest(m)
}

// vote reports whether to grant a request in the current epoch, and records the vote unless it is a pre-vote.
func (r *Replica) vote(m *Message) bool {
	r.assert(m.Epoch == r.epoch, "handled a vote request from a different epoch")
	reachesFloor := Position{End: m.Offset, Epoch: m.LastEpoch}.Reaches(r.floor)
	// An observer never times out its leader, and may have been made a voter by a record that it lacks. If it
	// rejected pre-votes because it has a leader, as in Kafka, it would reject them forever.
	yes := grant(voteInputs{
		role: r.role, leader: r.leader, voted: r.voted, fetched: r.follow.fetched && r.self >= 0,
		candidate: m.From, upToDate: r.log.upToDate(m.Offset, m.LastEpoch) && reachesFloor, preVote: m.PreVote,
	})
	if yes && !m.PreVote && r.voted.ID == NoReplica {
		r.assert(r.role == Unattached || r.role == Prospective, "granted a vote in a role that cannot vote")
		r.voted = m.From
		r.restartElectionTimer()
	}
	return yes
}

// handleVoteResponse records one voter's answer. expireRole then checks whether it decides the election.
func (r *Replica) handleVoteResponse(in *Input, p *peer, roleChanged bool) {
	m := in.Message
	nominee := r.role == Candidate && !p.preVote || r.role == Prospective && p.preVote
	if !nominee { // the response has named the leader of this epoch, and so ended the round
		if roleChanged {
			r.done(actHandleVoteResponse, in)
		}
		return
	}
	r.assert(p.voter >= 0, "received a vote from a replica that is not a voter")
	r.assert(r.nominee.votes[p.voter] == unrecorded, "received a second vote response from the same voter")
	r.nominee.votes[p.voter] = rejected
	if m.Granted {
		r.nominee.votes[p.voter] = granted
	}
	r.done(actHandleVoteResponse, in)
	if !m.Granted {
		r.handleRejection(p)
	}
}
