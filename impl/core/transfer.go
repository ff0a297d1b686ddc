package core

// Leadership transfer, with Kafka's messages. The leader waits until the chosen voter has the whole log,
// resigns, and names it as the only preferred successor. The other voters are notified first, so that
// they grant its pre-vote. Timers may fire at any time in the specification, so this adds no behaviour.

// transfer is a request to hand over, from its arrival until the leader resigns or gives up. There is at most one.
type transfer struct {
	active   bool
	client   ClientID // gets the result
	to       ReplicaID
	deadline Ticks // bounds the time for which writes are held
}

// transferLeadership starts a transfer, or refuses it.
func (r *Replica) transferLeadership(in *Input) {
	switch _, voter := r.voterSet.Find(in.Peer); {
	case r.role != Leader:
		r.complete(in.Client, Result{Error: NotLeaderOrFollower, Reason: "only the leader can transfer leadership"})
	case in.Peer == r.cfg.ID:
		r.complete(in.Client, Result{})
	case !voter:
		r.complete(in.Client, Result{Error: VoterNotFound, Reason: "the chosen node is not a voter"})
	case r.transfer.active:
		r.complete(in.Client, Result{Error: RequestTimedOut, Reason: "another transfer is in progress"})
	default:
		r.transfer = transfer{active: true, client: in.Client, to: in.Peer, deadline: r.now + r.cfg.RequestTimeout}
		// The chosen voter must answer a new BeginQuorumEpoch, which shows that an EndQuorumEpoch will reach it too. Only
		// its flag decides the transfer. The others are cleared too, so that each means the same: an answer since this request.
		for i := range r.lead.voters {
			r.lead.voters[i].answered = false
		}
		r.lead.voters[r.voterSet.index(in.Peer)].beginDue = true
	}
}

// canTakeOver reports whether a voter is reachable and can win, and no client would lose the result of an append.
func (r *Replica) canTakeOver(v *voterState) bool {
	return v.answered && v.end == r.log.end && r.hw == r.log.end
}

// advanceTransfer resigns once the chosen voter can take over, or gives up at the deadline.
func (r *Replica) advanceTransfer() {
	t := r.transfer
	i := r.voterSet.index(t.to) // -1 if it was removed meanwhile
	switch {
	case r.role != Leader:
		r.complete(t.client, Result{Error: NotLeaderOrFollower, Reason: "the leader has stepped down"})
	case i >= 0 && r.canTakeOver(&r.lead.voters[i]):
		r.resign(actResign)
		r.resigned.preferred, r.resigned.transfers = []ReplicaKey{r.voters[i]}, true
		r.complete(t.client, Result{})
	case r.now >= t.deadline:
		reason := "the chosen voter is unreachable or has not caught up, so the leader is unchanged"
		r.complete(t.client, Result{Error: RequestTimedOut, Reason: reason})
	default:
		return
	}
	r.transfer = transfer{}
}

// awaitsOthers reports whether a resigned leader must delay its EndQuorumEpoch to a voter: it is the
// chosen successor, and too few others would grant its pre-vote yet.
func (r *Replica) awaitsOthers(voter int) bool {
	if !r.resigned.transfers || r.voters[voter] != r.resigned.preferred[0] {
		return false
	}
	granting := 2 // the successor and this replica
	for _, acked := range r.resigned.acked {
		if acked {
			granting++
		}
	}
	return granting < majority(len(r.voters))
}

// holdsWrites reports whether a transfer needs the log to stop growing. It does not for a voter that seems to be down.
func (r *Replica) holdsWrites() bool {
	if !r.transfer.active {
		return false
	}
	i := r.voterSet.index(r.transfer.to)
	if i < 0 {
		return false
	}
	v := &r.lead.voters[i]
	return v.answered || v.hasFetch && r.now < v.lastFetch+r.heartbeatPeriod()
}
