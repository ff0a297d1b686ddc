package core

// A response with records or a snapshot chunk may have 8 MiB, and a batch cannot be split. On a
// slow link it takes longer than any timeout. Both sides therefore postpone their timers while
// it is in transit. The specification lets a timer fire at any time, so this adds no behaviour.

// slowestLink is the rate, in bytes per millisecond, below which a link counts as broken.
const slowestLink = 8

// TransitTime returns how long a response of the given size may take on the slowest link that a
// leader waits for, which carries 64 kbit/s.
func TransitTime(bytes int64) Ticks { return Ticks(bytes / slowestLink) }

// responseArriving restarts the timers of a fetch whose response has arrived in part.
func (r *Replica) responseArriving(in *Input) {
	p := r.awaited(in)
	if p == nil || p.kind != Fetch && p.kind != FetchSnapshot {
		return
	}
	p.deadline = r.now + r.cfg.RequestTimeout
	// After an EndQuorumEpoch, the timer is this follower's turn to stand. A response that the leader sent before it resigned
	// must not postpone that.
	if r.follows(p) && r.suspicion.sign != endedEpoch {
		r.restartFetchTimer()
	}
}

// noteReceiving counts a voter for check-quorum that has answered BeginQuorumEpoch and cannot
// fetch yet, because the last response to it, of the given size, may still be in transit.
func (r *Replica) noteReceiving(voter int, bytes int64) {
	bytes = max(bytes, r.unackedBytes(r.voters[voter]))
	if v := &r.lead.voters[voter]; v.hasFetch && r.now < v.lastFetch+TransitTime(bytes) {
		r.noteQuorum(voter)
	}
}
