package core

// A record is committed once a majority of the voters has flushed it, and also a record of the leader's own epoch at or after
// it. The high watermark is the offset below which that holds. Two events can raise it: a voter's fetch (countFetch), and the
// leader's own flush (flushed).
//
// For example, the leader's epoch starts at offset 20, and three voters have flushed its log up to these offsets:
//
//	20, 20, unknown   Nothing is committed. A majority has the records below 20, but they are of earlier epochs, and a voter
//	                  whose last record has a later epoch could still be elected and replace them (Raft, figure 8).
//	21, 23, unknown   The high watermark is 21. A majority has the LeaderChange record, and votes for no log without it.
//	23, 23, 21        The high watermark is 23.
//
// Invariants:
//
//   - The leader counts like any voter: with what it has flushed, and only while it is in the voter set.
//   - A leader's high watermark never falls, even if a voter's end does, or the voter set changes.
//   - A client's append succeeds only when it is below the high watermark of the leader that wrote it.

// advanceHighWatermark applies the commit rule (LeaderState.maybeUpdateHighWatermark; KAFKA-12619).
func (r *Replica) advanceHighWatermark() {
	l := &r.lead
	for i := range l.voters {
		l.scratch[i] = l.voters[i].end
	}
	hw := majorityOffset(l.scratch)
	coversOwnEpoch := hw > l.epochStart
	if !coversOwnEpoch || hw <= r.hw {
		return
	}
	r.assert(hw <= r.log.end, "the high watermark is past the log end")
	r.assert(hw >= r.highestHW, "the high watermark decreased")
	r.expectWriters(hw - max(r.hw, l.epochStart))
	r.hw, r.highestHW = hw, hw
	l.committedAt = r.now
}

// askFlush requests a flush of everything written so far. A leader does so once for each step, and a follower after each
// append and truncation. The driver reports the end of the flush with InputFlushed, while further steps may have written more.
func (r *Replica) askFlush() {
	r.needsFlush = false
	r.log.lastFlush++
	r.flushTime.asked(r.log.lastFlush, r.now)
	o := r.op(OpFlush)
	o.Flush, o.End = r.log.lastFlush, r.log.end
}

// flushed is the action Flush: it advances the durable end of the log to where the log ended when the flush was requested.
// That lets a follower fetch again, and is the leader's acknowledgement of its own records.
func (r *Replica) flushed(in *Input) {
	l := &r.log
	r.assert(in.Flush <= l.lastFlush, "a flush completed that was never requested")
	r.flushTime.completed(in.Flush, r.now)
	if predatesTruncation := in.Flush < l.truncFlush; predatesTruncation {
		return // its offsets now belong to other records
	}
	r.assert(in.End <= l.end, "flushed past the log end")
	if in.End <= l.flushed && !l.truncating {
		return // nothing new is durable
	}
	l.truncating = false
	l.flushed = max(l.flushed, in.End)
	r.recording.flushed = l.flushed
	if r.role == Leader {
		if r.self >= 0 {
			r.lead.voters[r.self].end = l.flushed
		}
		r.advanceHighWatermark()
	}
	r.done(actFlush, nil)
}

// completeAppends reports success for the appends that are committed, in the order of the log.
func (r *Replica) completeAppends() {
	c := &r.clients
	first := c.head
	for c.head < len(c.waiting) && c.waiting[c.head].end <= r.hw {
		w := &c.waiting[c.head]
		r.complete(w.client, Result{Offset: w.base})
		c.head++
	}
	if c.head > first {
		r.noteLatency(r.now - c.waiting[c.head-1].at)
	}
	c.dropCompleted()
}

// failAppends fails all appends when the leadership ends. The next leader may still commit those that are in the log, so
// their outcome is unknown. Those that were only queued never take effect.
func (r *Replica) failAppends() {
	c := &r.clients
	for _, w := range c.waiting[c.head:] {
		r.complete(w.client, Result{Error: NotLeaderOrFollower, Unknown: true, Offset: w.base})
	}
	for _, q := range c.queue {
		r.complete(q.client, Result{Error: NotLeaderOrFollower})
	}
	c.waiting, c.head = c.waiting[:0], 0
	c.clearQueue()
}
