package core

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/traces/event"
)

// clientState holds the client appends that this leader has not completed.
type clientState struct {
	queue      []queuedAppend // not yet in the log
	queueCount int
	queueBytes int
	drainAt    Ticks           // when the queue is written
	waiting    []waitingAppend // in the log, not committed; ascending
	head       int             // index of the first live entry in waiting
}

type queuedAppend struct {
	client  ClientID
	records [][]byte
	bytes   int
}

type waitingAppend struct {
	client    ClientID
	base, end Offset
	at        Ticks // when it was written
}

func (c *clientState) wake() Ticks {
	if len(c.queue) == 0 {
		return Never
	}
	return c.drainAt
}

// clientAppend queues a client's records for the next batch.
func (r *Replica) clientAppend(in *Input) {
	c := &r.clients
	bytes := 0
	for _, rec := range in.Records {
		bytes += len(rec)
	}
	refused, reason := None, ""
	switch {
	case r.role != Leader:
		refused = NotLeaderOrFollower
	case len(in.Records) == 0:
		refused = InvalidRequest
	case len(in.Records) > r.cfg.MaxBatchRecords:
		refused, reason = MessageTooLarge, overLimit(len(in.Records), r.cfg.MaxBatchRecords, "records")
	case bytes > r.cfg.MaxBatchBytes:
		refused, reason = MessageTooLarge, overLimit(bytes, r.cfg.MaxBatchBytes, "bytes")
	case len(c.queue)+len(c.waiting)-c.head >= r.cfg.MaxPendingAppends:
		refused, reason = ThrottlingQuotaExceeded, "the limit of "+strconv.Itoa(r.cfg.MaxPendingAppends)+" uncommitted writes is reached: retry later"
	}
	if refused != None {
		r.complete(in.Client, Result{Error: refused, Reason: reason})
		return
	}
	if len(c.queue) == 0 {
		c.drainAt = r.now + r.cfg.AppendLinger
	}
	c.queue = append(c.queue, queuedAppend{client: in.Client, records: in.Records, bytes: bytes})
	c.queueCount += len(in.Records)
	c.queueBytes += bytes
}

func overLimit(have, limit int, unit string) string {
	return "the write has " + strconv.Itoa(have) + " " + unit + ", and the limit of a batch is " + strconv.Itoa(limit) + " " + unit + ": split it"
}

// drain writes the queue when it has lingered long enough or a batch is full.
func (r *Replica) drain() {
	c := &r.clients
	full := c.queueCount >= r.cfg.MaxBatchRecords || c.queueBytes >= r.cfg.MaxBatchBytes
	if len(c.queue) == 0 || !full && r.now < c.drainAt {
		return
	}
	for i := 0; i < len(c.queue); {
		n, count, bytes := 0, 0, 0
		for _, q := range c.queue[i:] {
			if count+len(q.records) > r.cfg.MaxBatchRecords || bytes+q.bytes > r.cfg.MaxBatchBytes {
				break
			}
			n, count, bytes = n+1, count+len(q.records), bytes+q.bytes
		}
		r.append(c.queue[i : i+n])
		i += n
	}
	clear(c.queue)
	c.queue = c.queue[:0]
	c.queueCount, c.queueBytes = 0, 0
}

// append writes one batch. A client's records are never split across batches.
func (r *Replica) append(appends []queuedAppend) {
	r.assert(r.role == Leader, "a replica that is not the leader appended a record")
	r.assert(r.lead.changeWritten, "append before the LeaderChange record of the epoch")
	base, first := r.log.end, len(r.batch)
	end := base
	for _, q := range appends {
		r.batch = append(r.batch, q.records...)
		next := end + Offset(len(q.records))
		r.clients.waiting = append(r.clients.waiting, waitingAppend{client: q.client, base: end, end: next, at: r.now})
		end = next
	}
	if r.hw == base {
		r.lead.committed = r.now
	}
	r.grow(end)
	r.lead.batch, r.lead.batchAt = base, r.now
	r.countWriters(int64(end - base))
	r.recordAppend(base, r.epoch, event.Data, int64(end-base))
	o := r.op(OpAppendData)
	o.Base, o.End, o.Epoch, o.Records = base, end, r.epoch, r.batch[first:len(r.batch):len(r.batch)]
	r.finish(actAppend, event.Args{Count: int64(end - base)}, nil, nil)
}

// appendLeaderChange writes the first record of the epoch. Committing it commits
// everything before (Raft, figure 8; KAFKA-12619).
func (r *Replica) appendLeaderChange() {
	l := &r.lead
	r.assert(r.role == Leader, "a replica that is not the leader appended a record")
	r.assert(r.log.end == l.epochStart, "the epoch does not start with its LeaderChange record")
	l.changeWritten = true
	base, set := l.epochStart, r.firstVoterSet()
	end := base + 1
	if set != nil {
		end += 2
	}
	r.grow(end)
	r.recordAppend(base, r.epoch, event.LeaderChange, 1)
	o := r.op(OpAppendLeaderChange)
	o.Base, o.End, o.Epoch, o.VoterSet = base, end, r.epoch, set
	for _, v := range r.voters {
		o.Voters = append(o.Voters, v.ID)
	}
	o.Granting = l.granting
	if set != nil {
		r.history.add(base+2, set)
		r.recordAppend(base, r.epoch, event.KRaftVersion, 1)
		r.recordVoters(base, r.epoch, r.history.last())
		r.takeEffect()
	}
	r.done(actAppendLeaderChange, nil)
}

// firstVoterSet returns the voter set that a leader writes after its LeaderChange record, or nil. The leader writes
// a set if the current one comes from the zero checkpoint, which is not replicated, or if the leader's own entry is
// out of date (LeaderState.appendStartOfEpochControlRecords).
func (r *Replica) firstVoterSet() []Voter {
	s := r.voterSet
	if !s.Dynamic() {
		return nil
	}
	r.assert(r.self >= 0 || s.Offset >= 0, "a leader that is not a voter wrote the first voter set")
	same := r.cfg.Info == "" || r.self < 0 || s.Voters[r.self].Info == r.cfg.Info
	if s.Offset >= 0 && same {
		return nil
	}
	set := slices.Clone(s.Voters)
	if !same {
		set[r.self].Info = r.cfg.Info
	}
	return set
}

// grow extends the leader's log to end.
func (r *Replica) grow(end Offset) {
	r.assert(!r.log.truncating, "append before a truncation is durable")
	r.assert(r.epoch >= r.log.lastEpoch(), "appended an epoch lower than the log's last epoch")
	r.assert(r.durable.Epoch == r.epoch, "append before the epoch is durable")
	r.log.grow(r.epoch, end)
	r.flush = true
}

// askFlush requests a flush of everything written so far.
func (r *Replica) askFlush() {
	r.flush = false
	r.log.lastFlush++
	r.flushTime.asked(r.log.lastFlush, r.now)
	o := r.op(OpFlush)
	o.Flush, o.End = r.log.lastFlush, r.log.end
}

// flushed implements the Flush action, which advances the durable end of the log. A leader counts its own records
// toward the majority only once they are flushed. A flush that began before the latest truncation does not cover
// later writes.
func (r *Replica) flushed(in *Input) {
	l := &r.log
	r.assert(in.Flush <= l.lastFlush, "a flush completed that was never requested")
	r.flushTime.completed(in.Flush, r.now)
	if in.Flush < l.truncFlush {
		return
	}
	r.assert(in.End <= l.end, "flushed past the log end")
	if in.End <= l.flushed && !l.truncating {
		return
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

// advanceHighWatermark moves a leader's high watermark to the offset that a majority of voters has reached. The
// offset must be strictly past the start of the epoch, so that it covers a record of the epoch (KAFKA-12619).
func (r *Replica) advanceHighWatermark() {
	l := &r.lead
	for i := range l.voters {
		l.scratch[i] = l.voters[i].end
	}
	hw := majorityOffset(l.scratch)
	if hw <= l.epochStart || hw <= r.hw {
		return
	}
	r.assert(hw <= r.log.end, "the high watermark is past the log end")
	r.assert(hw >= r.hwFloor, "the high watermark decreased")
	r.expectWriters(hw - max(r.hw, l.epochStart))
	r.hw, r.hwFloor = hw, hw
	l.committed = r.now
}

// completeAppends completes the appends that are committed.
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
	switch {
	case c.head == len(c.waiting):
		c.waiting, c.head = c.waiting[:0], 0
	case c.head > 1024 && c.head > len(c.waiting)/2:
		c.waiting, c.head = c.waiting[:copy(c.waiting, c.waiting[c.head:])], 0
	}
}

// failAppends fails all appends when leadership is lost. Another leader may still commit the appends that are in
// the log. Appends that were only queued never take effect.
func (r *Replica) failAppends() {
	c := &r.clients
	for _, w := range c.waiting[c.head:] {
		r.complete(w.client, Result{Error: NotLeaderOrFollower, Unknown: true, Offset: w.base})
	}
	for _, q := range c.queue {
		r.complete(q.client, Result{Error: NotLeaderOrFollower})
	}
	c.waiting, c.head = c.waiting[:0], 0
	clear(c.queue)
	c.queue, c.queueCount, c.queueBytes = c.queue[:0], 0, 0
}
