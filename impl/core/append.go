package core

import (
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/shared/event"
)

// How records enter a leader's log. A client's append is queued (clientAppend), written in a batch with others (drain), and
// then waits for its commit (commit.go). The first record of each epoch is the leader's own (appendLeaderChange).
//
// Invariants:
//
//   - An accepted append is in queue or in waiting until it is completed, and they keep the order of arrival.
//   - The records of one append are in one batch, so they are committed together or not at all.

// clientState holds the client appends that this leader has not completed.
type clientState struct {
	// queue holds the appends that are not yet in the log, with their total records and bytes.
	queue                  []queuedAppend
	queueCount, queueBytes int
	drainAt                Ticks // when the queue is written, if it is not empty

	// waiting[head:] holds the appends that are in the log and not committed, by ascending offset.
	waiting []waitingAppend
	head    int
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

func (c *clientState) uncommitted() int { return len(c.waiting) - c.head }

func (c *clientState) pending() int { return len(c.queue) + c.uncommitted() }

func (c *clientState) wake() Ticks {
	if len(c.queue) == 0 {
		return Never
	}
	return c.drainAt
}

func (c *clientState) clearQueue() {
	clear(c.queue) // releases the records
	c.queue = c.queue[:0]
	c.queueCount, c.queueBytes = 0, 0
}

// dropCompleted reuses the memory before head. Under steady load waiting is never empty, so it then moves the remaining
// appends to the front, but only once the completed ones outnumber them and are worth a copy.
func (c *clientState) dropCompleted() {
	const worthCopying = 1024
	if c.uncommitted() == 0 || c.head > max(worthCopying, len(c.waiting)/2) {
		remaining := copy(c.waiting, c.waiting[c.head:])
		c.waiting, c.head = c.waiting[:remaining], 0
	}
}

// clientAppend queues a client's records for the next batch, or refuses them.
func (r *Replica) clientAppend(in *Input) {
	bytes := 0
	for _, record := range in.Records {
		bytes += len(record)
	}
	if refused, reason := r.checkAppend(len(in.Records), bytes); refused != None {
		r.complete(in.Client, Result{Error: refused, Reason: reason})
		return
	}
	c := &r.clients
	if len(c.queue) == 0 {
		c.drainAt = r.now + r.cfg.AppendLinger
	}
	c.queue = append(c.queue, queuedAppend{client: in.Client, records: in.Records, bytes: bytes})
	c.queueCount += len(in.Records)
	c.queueBytes += bytes
}

// checkAppend returns the error of an append, or None. An append that it accepts fits into one batch.
func (r *Replica) checkAppend(records, bytes int) (code ErrorCode, reason string) {
	switch {
	case r.role != Leader:
		return NotLeaderOrFollower, ""
	case records == 0:
		return InvalidRequest, ""
	case records > r.cfg.MaxBatchRecords:
		return MessageTooLarge, overLimit(records, r.cfg.MaxBatchRecords, "records")
	case bytes > r.cfg.MaxBatchBytes:
		return MessageTooLarge, overLimit(bytes, r.cfg.MaxBatchBytes, "bytes")
	case r.clients.pending() >= r.cfg.MaxPendingAppends:
		return ThrottlingQuotaExceeded,
			"the limit of " + strconv.Itoa(r.cfg.MaxPendingAppends) + " uncommitted writes is reached: retry later"
	}
	return None, ""
}

func overLimit(have, limit int, unit string) string {
	return "the write has " + strconv.Itoa(have) + " " + unit +
		", and the limit of a batch is " + strconv.Itoa(limit) + " " + unit + ": split it"
}

// drain writes the whole queue when it has lingered long enough or fills a batch.
func (r *Replica) drain() {
	c := &r.clients
	isFull := c.queueCount >= r.cfg.MaxBatchRecords || c.queueBytes >= r.cfg.MaxBatchBytes
	isDue := isFull || r.now >= c.drainAt
	if len(c.queue) == 0 || !isDue {
		return
	}
	for rest := c.queue; len(rest) > 0; {
		n := r.fitInBatch(rest)
		r.append(rest[:n])
		rest = rest[n:]
	}
	c.clearQueue()
}

// fitInBatch returns how many of the first appends fit into one batch. That is at least one (checkAppend).
func (r *Replica) fitInBatch(appends []queuedAppend) int {
	records, bytes := 0, 0
	for i, q := range appends {
		records += len(q.records)
		bytes += q.bytes
		if records > r.cfg.MaxBatchRecords || bytes > r.cfg.MaxBatchBytes {
			return i
		}
	}
	return len(appends)
}

// append is the action Append: it writes one batch.
func (r *Replica) append(appends []queuedAppend) {
	r.assert(r.role == Leader, "a replica that is not the leader appended a record")
	r.assert(r.lead.changeWritten, "append before the LeaderChange record of the epoch")
	base, end := r.log.end, r.log.end
	first := len(r.stepRecords)
	for _, q := range appends {
		r.stepRecords = append(r.stepRecords, q.records...)
		next := end + Offset(len(q.records))
		r.clients.waiting = append(r.clients.waiting, waitingAppend{client: q.client, base: end, end: next, at: r.now})
		end = next
	}
	count := int64(end - base)
	r.grow(end)
	r.noteBatch(base)
	r.countWriters(count)
	r.recordAppend(base, r.epoch, event.Data, count)
	o := r.op(OpAppendData)
	o.Base, o.End, o.Epoch = base, end, r.epoch
	o.Records = slices.Clip(r.stepRecords[first:]) // the next batch of this step follows in the same array
	r.finish(actAppend, event.Args{Count: count}, nil, nil)
}

// firstVotersIndex is the place of a voter set in an epoch's first batch: after LeaderChange and KRaftVersion.
const firstVotersIndex = 2

// appendLeaderChange writes the first batch of the epoch. A leader can commit earlier records only together with one of its
// own (commit.go), and this one does not wait for a client.
func (r *Replica) appendLeaderChange() {
	l := &r.lead
	r.assert(r.role == Leader, "a replica that is not the leader appended a record")
	r.assert(r.log.end == l.epochStart, "the epoch does not start with its LeaderChange record")
	l.changeWritten = true
	base, set := l.epochStart, r.firstVoterSet()
	end := base + 1
	if set != nil {
		end = base + firstVotersIndex + 1
	}
	r.grow(end)
	r.recordAppend(base, r.epoch, event.LeaderChange, 1)
	o := r.op(OpAppendLeaderChange)
	o.Base, o.End, o.Epoch = base, end, r.epoch
	o.VoterSet = set
	for _, v := range r.voters {
		o.Voters = append(o.Voters, v.ID)
	}
	o.Granting = l.granting
	if set != nil {
		r.history.add(base+firstVotersIndex, set)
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
	isInLog := s.Offset != ZeroCheckpoint
	r.assert(r.self >= 0 || isInLog, "a leader that is not a voter wrote the first voter set")
	isOutdated := r.cfg.Info != "" && r.self >= 0 && s.Voters[r.self].Info != r.cfg.Info
	if isInLog && !isOutdated {
		return nil
	}
	set := slices.Clone(s.Voters)
	if isOutdated {
		set[r.self].Info = r.cfg.Info
	}
	return set
}

// grow extends the leader's log to end. leaderWork requests the flush.
func (r *Replica) grow(end Offset) {
	r.assert(!r.log.truncating, "append before a truncation is durable")
	r.assert(r.epoch >= r.log.lastEpoch(), "appended an epoch lower than the log's last epoch")
	r.assert(r.durable.Epoch == r.epoch, "append before the epoch is durable")
	r.log.grow(r.epoch, end)
	r.needsFlush = true
}
