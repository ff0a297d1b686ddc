package core

import (
	"cmp"
	"slices"
)

// Followers pull, so a voter that does not know the leader would never hear from it. A leader therefore sends two requests
// of its own (KIP-595): BeginQuorumEpoch announces it, and EndQuorumEpoch announces its resignation, so that the voters
// need not wait for their fetch timeouts. Neither carries records or acknowledges any. Reads also use the response to
// BeginQuorumEpoch, as proof that the voter still follows (reads.go).

// heartbeatPeriod is short enough for a voter to hear of the leader before its fetch timeout.
func (r *Replica) heartbeatPeriod() Ticks { return max(1, r.cfg.FetchTimeout/2) }

// scheduleHeartbeats marks the voters that need a BeginQuorumEpoch. A voter that fetches knows its leader.
func (r *Replica) scheduleHeartbeats() {
	l := &r.lead
	for i := range l.voters {
		v := &l.voters[i]
		isSilent := i != r.self && (!v.hasFetch || v.lastFetch+r.heartbeatPeriod() <= r.now)
		mayBeUnreachable := v.disconnected || r.peers[i].failed // a new attempt keeps UnreachedVoters up to date
		if isSilent || mayBeUnreachable {
			v.beginDue = true
		}
		v.disconnected = false
	}
	l.heartbeat = r.now + r.heartbeatPeriod()
}

// sendBeginQuorumEpochs announces the leader to voters, and asks them to confirm reads.
func (r *Replica) sendBeginQuorumEpochs() {
	for i := range r.lead.voters {
		v, p := &r.lead.voters[i], &r.peers[i]
		mustConfirm := r.reads.active() && v.confirmed < r.reads.round
		asksIdlePeer := (v.beginDue || mustConfirm) && r.ready(p)
		if asksIdlePeer || mustConfirm && r.mayAskAgain(p) {
			v.beginDue = false
			r.sendBeginQuorumEpoch(p)
		}
	}
}

// sendBeginQuorumEpoch sends the request to one voter. Its response will confirm the read rounds that have begun by now.
func (r *Replica) sendBeginQuorumEpoch(p *peer) {
	m := Message{Kind: BeginQuorumEpoch, To: r.voters[p.voter], Pipelined: p.busy}
	if r.reads.active() {
		m.Read = r.reads.round
	}
	r.request(actSendBeginQuorumEpoch, p, &m)
}

// handleBeginQuorumEpochRequest follows the leader that announces itself. (KafkaRaftClient.handleBeginQuorumEpochRequest)
func (r *Replica) handleBeginQuorumEpochRequest(in *Input) {
	m := in.Message
	answer := Message{Read: m.Read}
	answer.Error = r.fencedVoterRequest(m)
	if answer.Error == None {
		switch {
		case !r.learn(m.Epoch, m.From.ID, fromLeader):
			answer.Error = InvalidRequest
		case !r.addressedToSelf(m): // a replaced disk follows the leader too, but must not confirm reads as the voter
			answer.Error = InvalidVoterKey
		}
	}
	r.respond(actHandleBeginQuorumEpochRequest, in, &answer)
}

// handleBeginQuorumEpochResponse notes that a voter follows this leader. A change of role forgets the request, and
// handleResponse has dealt with errors and other epochs.
func (r *Replica) handleBeginQuorumEpochResponse(in *Input, p *peer) {
	r.assert(r.role == Leader, "awaited a response to BeginQuorumEpoch without being the Leader")
	r.awaitLater(p)
	if isStillVoter := p.voter >= 0; isStillVoter {
		r.confirmRead(p)
		r.noteReceiving(p.voter, in.Size)
		r.lead.voters[p.voter].answered = true
		r.noteTrip(p.voter, r.now-p.sent)
		r.expectFirstFetches()
	}
	r.done(actHandleBeginQuorumEpochResponse, in)
}

// successors returns the other voters in the order in which they should stand: the longest log first, since it can win.
func (r *Replica) successors() []ReplicaKey {
	var order []int
	for i := range r.voters {
		if i != r.self {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int {
		longerFirst := cmp.Compare(r.lead.voters[b].end, r.lead.voters[a].end)
		return cmp.Or(longerFirst, cmp.Compare(r.voters[a].ID, r.voters[b].ID))
	})
	keys := make([]ReplicaKey, len(order))
	for i, v := range order {
		keys[i] = r.voters[v]
	}
	return keys
}

// sendEndQuorumEpochs repeats a resigned leader's request until each voter has answered it.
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

// handleEndQuorumEpochRequest shortens the fetch timer of a follower of the leader that resigned.
// (KafkaRaftClient.handleEndQuorumEpochRequest)
func (r *Replica) handleEndQuorumEpochRequest(in *Input) {
	m := in.Message
	answer := Message{}
	answer.Error = r.fencedVoterRequest(m)
	if answer.Error == None && !r.learn(m.Epoch, m.From.ID, fromLeader) {
		answer.Error = InvalidRequest
	}
	follows := answer.Error == None && r.role == Follower && r.leader == m.From.ID
	if follows && r.cfg.GrantPreVoteAfterEnd {
		r.follow.fetched = false
	}
	r.respond(actHandleEndQuorumEpochRequest, in, &answer)
	if follows { // after the response, since it may take further actions
		r.leaderResigns(m.Preferred)
	}
}

// handleEndQuorumEpochResponse notes that a voter knows of the resignation. Like a response to BeginQuorumEpoch, it has no
// error and is of this epoch, in which a resigned leader takes no other role.
func (r *Replica) handleEndQuorumEpochResponse(in *Input, p *peer) {
	r.assert(r.role == Resigned, "awaited a response to EndQuorumEpoch without being Resigned")
	r.resigned.acked[p.voter] = true
	r.done(actHandleEndQuorumEpochResponse, in)
}
