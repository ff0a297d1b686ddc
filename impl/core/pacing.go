package core

// This file advises the caller when to start the next batch (Busy). An append is safe at any time.
//
// If the voters are near, one batch is in flight at a time, which minimizes flushes and messages. If they are distant,
// waiting would cost a round trip, so batches start at short intervals.

const (
	// batchesPerTrip is the number of batches per round trip. It leaves part of [MaxFetchWindow] free for jitter
	// and high watermark updates.
	batchesPerTrip = 24
	// maxUncommitted bounds the appends in flight when commits lag or stop.
	maxUncommitted = 64
)

// Patience is how long a leader may commit nothing before it counts as stuck.
const Patience Ticks = 100

// Busy reports whether a caller should hold new records back, to add them to a larger batch.
//
// A leader that is not [Replica.Distant] is busy while it has an uncommitted batch. After a batch of several
// records, it stays busy for up to one tick, until all caught-up voters have fetched again. The writers of such a
// batch often write again together, and can then share the next batch.
func (r *Replica) Busy() bool {
	switch {
	case r.role != Leader:
		return false
	case r.holdsWrites():
		return true
	case r.Distant():
		return r.now < r.nextBatch() || r.clients.uncommitted() >= maxUncommitted
	}
	return r.hw < r.log.end || r.awaitsFetches()
}

// nextBatch returns when a distant leader may start its next batch.
func (r *Replica) nextBatch() Ticks {
	return r.lead.batchAt + (r.lead.latency.get()+batchesPerTrip-1)/batchesPerTrip
}

// Stuck reports whether a leader has uncommitted records and has committed nothing for [Patience]. A stuck leader
// may be partitioned from the other voters.
func (r *Replica) Stuck() bool {
	return r.role == Leader && r.hw < r.log.end && r.now >= r.lead.committedAt+Patience
}

// awaitsFetches reports whether a batch of several records was committed in this tick, and a voter that had all earlier
// records has not acknowledged it yet.
func (r *Replica) awaitsFetches() bool {
	l := &r.lead
	hasSeveralRecords := r.log.end > l.batchBase+1
	if !hasSeveralRecords || r.now > l.committedAt {
		return false
	}
	for i := range l.voters {
		if end := l.voters[i].end; end >= l.batchBase && end < r.log.end {
			return true
		}
	}
	return false
}

// noteBatch records that a client batch was written at base.
func (r *Replica) noteBatch(base Offset) {
	l := &r.lead
	if wasIdle := r.hw == base; wasIdle {
		l.committedAt = r.now // the time without records does not count as stuck
	}
	l.batchBase, l.batchAt = base, r.now
}

// pacingWake returns when Busy may become false without an input, so that the caller asks again.
func (r *Replica) pacingWake() Ticks {
	switch {
	case r.awaitsFetches():
		return r.now + 1
	case r.Distant() && r.now < r.nextBatch():
		return r.nextBatch()
	}
	return Never
}
