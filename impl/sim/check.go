package sim

// This file checks the events of all nodes as they happen, without the specification. It compares logs by the digests
// at the ends of their batches.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/traces/event"
)

// boundary is the end offset of a batch, with the chained digest at that offset. Two logs that share a boundary
// agree on all earlier records.
type boundary struct {
	end    int64
	digest uint64
	epoch  int32
}

// history is a node's state according to its events.
type history struct {
	id     int32
	voter  bool
	voters []int32    // the current voters, if the voter set is dynamic
	log    []boundary // as recorded, flushed or not
	// durable is the offset below which the log is flushed.
	durable int64
	// cut holds the records removed by a truncation that is not known to be durable.
	cut                  []boundary
	epoch, leader, voted int32 // the content of the quorum-state file
	seen                 bool
	start                int64 // the log start and the latest snapshot; both are durable
	snapshot             event.SnapshotID

	incarnation int32
	role        string
	highest     int64 // high watermark exposed in this incarnation, -1 if none
	epochSeen   int32 // highest epoch exposed
	votedEpoch  int32 // the latest epoch with a vote, and the vote
	votedFor    int32
}

func (h *history) end() int64 {
	if len(h.log) == 0 {
		return 0
	}
	return h.log[len(h.log)-1].end
}

func (h *history) digest() uint64 {
	if len(h.log) == 0 {
		return 0
	}
	return h.log[len(h.log)-1].digest
}

// at finds the boundary that ends at an offset.
func at(log []boundary, end int64) (boundary, bool) {
	if end == 0 {
		return boundary{}, true
	}
	i, ok := find(log, end)
	if !ok {
		return boundary{}, false
	}
	return log[i], true
}

func find(log []boundary, end int64) (int, bool) {
	return slices.BinarySearchFunc(log, end, func(b boundary, end int64) int {
		switch {
		case b.end < end:
			return -1
		case b.end > end:
			return 1
		}
		return 0
	})
}

func (h *history) has(b boundary) bool {
	have, ok := at(h.log, b.end)
	return ok && have.digest == b.digest
}

// isDurable reports whether a prefix of the log is flushed.
func (h *history) isDurable(b boundary) bool { return b.end <= h.durable && h.has(b) }

// checker follows the events of a cluster and reports the first that violates a property. It knows
// properties, not protocol rules.
type checker struct {
	nodes   []*history
	voters  int
	leaders map[int32]int32 // the leader of each epoch
	// committed holds the boundaries below the highest high watermark ever reported, each with the epoch of the
	// replica that reported it first.
	committed []boundary
	acked     int64           // end offset of the highest acknowledged append
	values    map[int64]int64 // maps offsets to acknowledged operations; offsets is the inverse
	offsets   map[int64]int64
	sometimes func(Sometimes)
	stats     *Stats
}

// ViolationError reports a violated property of the cluster.
type ViolationError struct {
	// Property is the name of the violated property.
	Property string
	Detail   string
}

// Error implements error.
func (e *ViolationError) Error() string { return e.Property + ": " + e.Detail }

func violated(property, format string, args ...any) error {
	return &ViolationError{Property: property, Detail: fmt.Sprintf(format, args...)}
}

func newChecker(ids []int32, voters int, stats *Stats, sometimes func(Sometimes)) *checker {
	c := &checker{voters: voters, leaders: map[int32]int32{}, values: map[int64]int64{}, offsets: map[int64]int64{}, stats: stats, sometimes: sometimes}
	for i, id := range ids {
		c.nodes = append(c.nodes, &history{id: id, voter: i < voters, leader: -1, voted: -1, highest: -1, votedFor: -1})
	}
	return c
}

// observe checks one event of node i. appended lists the batches that the event appended.
func (c *checker) observe(i int, e *event.Event, appended []boundary) error {
	h := c.nodes[i]
	if e.Inc != h.incarnation {
		h.incarnation, h.highest = e.Inc, -1
	}
	if err := c.observeLog(h, e, appended); err != nil {
		return err
	}
	if err := c.observeElection(h, e); err != nil {
		return err
	}
	h.role = e.State.Role
	if e.State.Has&event.HasVoters != 0 {
		h.voters = nil
		for _, v := range e.State.Voters {
			h.voters = append(h.voters, v.ID)
		}
	}
	if h.role == "Leader" {
		if err := c.observeLeader(h, e); err != nil {
			return err
		}
	}
	return c.observeHighWatermark(h, e)
}

// observeLog tracks a node's log, and checks LogMatching between the recorded and the actual log.
func (c *checker) observeLog(h *history, e *event.Event, appended []boundary) error {
	if l := e.Log; l != nil && l.Truncated >= 0 {
		keep, ok := find(h.log, l.Truncated)
		if ok {
			keep++
		}
		if l.Truncated > 0 && !ok {
			return violated("LogMatching", "truncated to offset %d, in the middle of a batch", l.Truncated)
		}
		c.stats.Truncations++
		c.sometimes(TruncatedDivergence)
		h.cut = append(h.cut[:0], h.log[keep:]...)
		h.log = h.log[:keep]
		h.durable = min(h.durable, l.Truncated)
		for _, b := range h.cut {
			if known, ok := at(c.committed, b.end); ok && known.digest == b.digest {
				return violated("CommittedStable", "truncated to offset %d, below the committed offset %d", l.Truncated, b.end)
			}
		}
	}
	if err := c.observeSnapshots(h, e); err != nil {
		return err
	}
	h.log = append(h.log, appended...)
	if d := e.Durable; d != nil && d.LogEnd >= 0 {
		h.durable = max(h.durable, d.LogEnd)
		if d.LogEnd == h.end() {
			h.cut = h.cut[:0]
		}
	}
	if h.end() != e.State.LogEnd || h.digest() != e.State.Digest {
		return violated("LogMatching", "log ends at %d (digest %016x), but its recorded changes end at %d (%016x)",
			e.State.LogEnd, e.State.Digest, h.end(), h.digest())
	}
	return nil
}

// observeSnapshots checks SnapshotCommitted, SnapshotCovers and MonotonicLogStart.
func (c *checker) observeSnapshots(h *history, e *event.Event) error {
	s := &e.State
	if id := s.Snapshot; id != h.snapshot {
		if b, ok := at(c.committed, id.End); !ok || id.End <= h.snapshot.End {
			return violated("SnapshotCommitted", "snapshot %v after %v: offset %d is not the end of a committed batch (%v)", id, h.snapshot, id.End, b)
		}
		h.snapshot = id
	}
	if l := e.Log; l != nil && l.Reset > 0 {
		i, ok := find(c.committed, l.Reset)
		if !ok || c.committed[i].digest != l.Digest {
			return violated("SnapshotCommitted", "log was reset to %d (digest %016x), which does not match the committed log", l.Reset, l.Digest)
		}
		if l.Reset < h.highest {
			return violated("CommittedStable", "log was reset to %d, below the high watermark %d", l.Reset, h.highest)
		}
		c.sometimes(SnapshotInstalled)
		if h.end() >= l.Reset {
			c.sometimes(SnapshotOverRecords)
		}
		h.log, h.cut = slices.Clone(c.committed[:i+1]), h.cut[:0]
		h.durable, h.start = l.Reset, l.Reset
	}
	if s.LogStart < h.start {
		return violated("MonotonicLogStart", "log start moved back to %d from %d", s.LogStart, h.start)
	}
	if s.LogStart > h.start {
		c.sometimes(LogStartAdvanced)
		h.start = s.LogStart
	}
	if h.start > h.snapshot.End || h.start > s.LogEnd {
		return violated("SnapshotCovers", "log covers %d to %d, but the latest snapshot ends at %d", h.start, s.LogEnd, h.snapshot.End)
	}
	return nil
}

// observeElection checks MonotonicEpoch, OneVotePerEpoch and ElectionDurable.
func (c *checker) observeElection(h *history, e *event.Event) error {
	s := &e.State
	if s.Epoch < h.epochSeen {
		return violated("MonotonicEpoch", "epoch %d after epoch %d", s.Epoch, h.epochSeen)
	}
	h.epochSeen = s.Epoch
	if s.Voted >= 0 {
		if h.votedEpoch == s.Epoch && h.votedFor != s.Voted {
			return violated("OneVotePerEpoch", "voted for %d and for %d in epoch %d", h.votedFor, s.Voted, s.Epoch)
		}
		h.votedEpoch, h.votedFor = s.Epoch, s.Voted
	}
	if e.Durable != nil && e.Durable.Election {
		h.epoch, h.leader, h.voted, h.seen = s.Epoch, s.Leader, s.Voted, true
	}
	// A message that reveals this state may follow the event.
	if s.Epoch != h.epoch || s.Voted != h.voted {
		return violated("ElectionDurable", "epoch is %d and vote is %d, but the durable values are %d and %d", s.Epoch, s.Voted, h.epoch, h.voted)
	}
	return nil
}

// observeLeader checks ElectionSafety, and LeaderCompleteness for a new leader.
func (c *checker) observeLeader(h *history, e *event.Event) error {
	epoch := e.State.Epoch
	if id, ok := c.leaders[epoch]; ok {
		if id != h.id {
			return violated("ElectionSafety", "replicas %d and %d both lead epoch %d", id, h.id, epoch)
		}
		return nil
	}
	c.leaders[epoch] = h.id
	c.stats.Elections++
	for _, other := range c.nodes {
		if other.epochSeen > epoch {
			c.sometimes(LateLeader)
			break
		}
	}
	for _, b := range slices.Backward(c.committed) {
		if b.epoch < epoch {
			return c.complete(h, b, epoch)
		}
	}
	return nil
}

func (c *checker) complete(h *history, b boundary, epoch int32) error {
	if h.has(b) {
		return nil
	}
	return violated("LeaderCompleteness", "replica %d leads epoch %d but lacks records committed in epoch %d up to offset %d",
		h.id, epoch, b.epoch, b.end)
}

// observeHighWatermark checks MonotonicHighWatermark and StateMachineSafety.
func (c *checker) observeHighWatermark(h *history, e *event.Event) error {
	hw := e.State.HighWatermark
	if hw < 0 || hw == h.highest {
		return nil
	}
	if hw < h.highest {
		return violated("MonotonicHighWatermark", "high watermark decreased to %d from %d", hw, h.highest)
	}
	h.highest = hw
	b, ok := at(h.log, hw)
	if !ok {
		return violated("StateMachineSafety", "high watermark %d is not the end of a batch in a log that ends at %d", hw, h.end())
	}
	n := len(c.committed)
	last := boundary{}
	if n > 0 {
		last = c.committed[n-1]
	}
	if hw <= last.end {
		known, ok := at(c.committed, hw)
		if !ok || known.digest != b.digest {
			return violated("StateMachineSafety", "log up to high watermark %d (digest %016x) differs from the committed log (%016x)", hw, b.digest, known.digest)
		}
		return nil
	}
	if !h.has(last) {
		return violated("StateMachineSafety", "high watermark is %d, but the log lacks records committed up to %d", hw, last.end)
	}
	return c.extend(h, e, last.end, b)
}

// extend records newly committed records. It checks HighWatermarkOnMajority, and LeaderCompleteness for existing
// leaders of later epochs.
func (c *checker) extend(h *history, e *event.Event, from int64, to boundary) error {
	first, ok := find(h.log, from)
	if ok {
		first++
	}
	for _, b := range h.log[first:] {
		if b.end > to.end {
			break
		}
		b.epoch = e.State.Epoch
		c.committed = append(c.committed, b)
	}
	have, voters := 0, c.voters
	if h.voters != nil {
		voters = len(h.voters)
	}
	for _, other := range c.nodes {
		voter := other.voter
		if h.voters != nil {
			voter = slices.Contains(h.voters, other.id)
		}
		if voter && other.isDurable(to) {
			have++
		}
	}
	if have <= voters/2 {
		return violated("HighWatermarkOnMajority", "offset %d is committed, but durable on only %d of %d voters", to.end, have, voters)
	}
	to.epoch = e.State.Epoch
	for _, other := range c.nodes {
		if other.role == "Leader" && other.epochSeen > to.epoch {
			if err := c.complete(other, to, other.epochSeen); err != nil {
				return err
			}
		}
	}
	return nil
}

// crashed clears the role of a crashed node.
func (c *checker) crashed(i int) { c.nodes[i].role = "" }

// ack checks and records an acknowledged append.
func (c *checker) ack(operation, offset int64) error {
	n := len(c.committed)
	if n == 0 || c.committed[n-1].end <= offset {
		return violated("AckCommitted", "append at offset %d was acknowledged, but that offset is not committed", offset)
	}
	if other, ok := c.values[offset]; ok && other != operation {
		return violated("AckUnique", "operations %d and %d both acknowledged at offset %d", other, operation, offset)
	}
	if other, ok := c.offsets[operation]; ok && other != offset {
		return violated("AckUnique", "operation %d acknowledged at offsets %d and %d", operation, other, offset)
	}
	c.values[offset], c.offsets[operation] = operation, offset
	c.acked = max(c.acked, offset+1)
	return nil
}

// read checks the result of a read. All appends below floor were acknowledged before the read reached its replica.
func (c *checker) read(offset, floor int64) error {
	if offset < floor {
		return violated("ReadSeesAcknowledged", "read up to offset %d began after offset %d was acknowledged", offset, floor-1)
	}
	if n := len(c.committed); offset > 0 && (n == 0 || c.committed[n-1].end < offset) {
		return violated("ReadCommitted", "read up to offset %d, which is not committed", offset)
	}
	return nil
}
