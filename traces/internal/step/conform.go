package step

import (
	"fmt"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/event"
)

// An event's fields map to the specification's as follows:
//
//	event               spec                          remark
//	node.id             Replica.ID, Msg.Src, Msg.Dst  the ids in ascending order are 1, 2, …
//	leader, voted       Election.Leader, .Voted       -1 is Nobody
//	role                Role                          by name; Down leaves no events
//	hw, offsets         HighWatermark, Offset         both count from 0, ends exclusive, -1 unknown
//	flushed             FlushedEnd()
//	logStart, snapshot  LogStart, Snapshots.Latest()
//	fetching, position  Fetching, Position            bytes are parts of the specification, see snapshots.go
//	floor               Floor                         absent if there is none
//	durable.election    Stored or Floor changed
//	durable.logEnd      the offset of Flush
//	error               Error                         see errorCodes
//	read                ReadRound                     by identity, see below
//	digest              the record before it          one digest for each, see DigestKey
//
// [Differences] lists the tolerated differences, which concern only names and irrelevant values.

// Difference is one field in which specification and trace differ.
type Difference struct {
	Field string `json:"field"`
	// Spec is the specification's value, and Trace the recorded one. Spec is empty if the event contradicts itself.
	Spec  string `json:"spec"`
	Trace string `json:"trace"`
}

// Tolerated names a difference between specification and implementation that does not reject a trace.
type Tolerated string

// Tolerated differences.
const (
	LeaderForgetsVote  Tolerated = "vote of a leader"
	OldFollowerNoVote  Tolerated = "vote of a follower before Pre-Vote"
	ParkedFetchRefused Tolerated = "error of a parked fetch"
	ReadNotOnWire      Tolerated = "read number at the answering side"
	DiedBeforeSending  Tolerated = "nothing sent before the end of an incarnation"
	ElectionRewritten  Tolerated = "quorum state written again at a restart"
	ResignedForgets    Tolerated = "high watermark forgotten by a leader that resigned"
	ObserverRefuses    Tolerated = "pre-vote refused by an observer"
	OutsiderFetched    Tolerated = "fetch of a node outside the run"
)

// Differences are the tolerated differences with the reasons.
var Differences = map[Tolerated]string{
	LeaderForgetsVote: "A current or former leader of an epoch keeps its vote for itself in the specification, and drops it in Kafka " +
		"(LeaderState.election). In both cases it grants no vote in that epoch.",
	OldFollowerNoVote: "Before Kafka 4.0, a follower's quorum-state file has no vote once it has a leader. This is safe, because a replica that knows the leader grants no vote in that epoch.",
	ParkedFetchRefused: "A parked fetch that ends because its leader has stepped down is refused with NOT_LEADER_OR_FOLLOWER, as in Kafka; the specification, " +
		"which checks the epoch first, returns FENCED_LEADER_EPOCH if there is a newer epoch. The follower handles both errors in the same way.",
	ReadNotOnWire: "The number of a read is not in BeginQuorumEpoch. Only the sender knows it, from the correlation id, so the responder may record 0.",
	DiedBeforeSending: "A process may die after an action took effect on disk but before its response was sent, which is equivalent to a lost message. " +
		"Only the last event of an incarnation may omit its message.",
	OutsiderFetched: "A node that does not identify its connections, such as a Kafka broker, is not a replica of the run. Its fetches must change nothing " +
		"at the node that handles them. The responses are not checked.",
	ElectionRewritten: "A process writes the quorum-state file when it starts, even if nothing has changed.",
	ResignedForgets: "A leader that resigns keeps its high watermark in the specification, but forgets it in Kafka (ResignedState.highWatermark). " +
		"Forgetting the high watermark is always safe, and happens at every start. Validation then continues with the high watermark unknown.",
	ObserverRefuses: "An observer that has fetched from its leader refuses pre-votes in Kafka, and grants them in the specification. " +
		"A refusal is always safe, but this one can leave a quorum without a leader (docs/findings.md).",
}

var ErrorCodes = [...]int16{
	kraft.NoErrorCode:         0,
	kraft.NotLeaderOrFollower: 6,
	kraft.FencedLeaderEpoch:   74,
	kraft.UnknownLeaderEpoch:  75,
	kraft.SnapshotNotFound:    98,
	kraft.PositionOutOfRange:  99,
}

// SendActions maps each kind of request to the action that sends it.
var SendActions = map[string]kraft.ActionID{
	event.Vote: kraft.ActionSendVoteRequest, event.Fetch: kraft.ActionSendFetch, event.FetchSnapshot: kraft.ActionSendFetchSnapshot,
	event.BeginQuorumEpoch: kraft.ActionSendBeginQuorumEpoch, event.EndQuorumEpoch: kraft.ActionSendEndQuorumEpoch,
}

var RecordKinds = [...]string{
	kraft.LeaderChange: event.LeaderChange, kraft.Data: event.Data, kraft.KRaftVersion: event.KRaftVersion, kraft.KRaftVoters: event.KRaftVoters,
}

// Comparison collects the differences between an event and a step.
type Comparison struct {
	// Verbose keeps the differences. Otherwise they are only counted.
	Verbose bool
	N       int
	List    []Difference
	Blocked bool // a guard disabled the action
	Taken   bool // the action was enabled, whatever its result
	// Guard is the guard that blocked the action, if known, and Values are its inputs.
	Guard  kraft.Guard
	Values string
	// Rule states the rule of the protocol that the differences break, or is empty.
	Rule string
	// Guessed is the action that the message of an unnamed event implies.
	Guessed string
	// Digests counts the differing digests. Seen is the first event that had a digest for the same records.
	Digests int
	Seen    NotedDigest
	// forgets skips the high watermark: see ResignedForgets.
	forgets bool
}

// These describe a field that an event lacks, and one that reads as 0 if it does.
const (
	absent = "absent"
	zero   = "0 or absent"
)

// markAbsent corrects the differences from an index on, which concern fields that the event does not have.
func (c *Comparison) markAbsent(from int) {
	for i := from; i < len(c.List); i++ {
		c.List[i].Trace = absent
	}
}

// optional is Same for a field that is not written if it has a certain value.
func optional[T comparable](c *Comparison, field string, want, seen, unwritten T) {
	listed := len(c.List)
	Same(c, field, want, seen)
	if seen == unwritten && len(c.List) > listed {
		c.List[listed].Trace += " or " + absent
	}
}

func Same[T comparable](c *Comparison, field string, want, seen T) {
	if want != seen {
		c.N++
		if c.Verbose {
			c.List = append(c.List, Difference{field, fmt.Sprint(want), fmt.Sprint(seen)})
		}
	}
}

// sameAt is like Same, for a field of a message. It builds the field's name only if the values differ.
func sameAt[T comparable](c *Comparison, at, field string, want, seen T) {
	if want != seen {
		differsAt(c, at, field, want, seen)
	}
}

func differsAt[T comparable](c *Comparison, at, field string, want, seen T) {
	if field == ".epoch" || field == ".leader" || field == ".hw" { // they are required
		Same(c, at+field, want, seen)
		return
	}
	var unwritten T
	optional(c, at+field, want, seen, unwritten)
}

func (c *Comparison) Differ(field, want, seen string) {
	c.N++
	if c.Verbose {
		c.List = append(c.List, Difference{field, want, seen})
	}
}

// Message compares a message with its recorded form, apart from its id.
func (v *Verifier) Message(c *Comparison, at string, m *kraft.Msg, e *event.Message) {
	sameAt(c, at, ".kind", m.Kind.String(), e.Kind)
	sameAt(c, at, ".dir", Direction(m.Response), Direction(e.Response))
	sameAt(c, at, ".epoch", int32(m.Epoch), e.Epoch)
	leader, code := int32(0), int16(0)
	if m.Response {
		leader, code = v.Members.Node(m.Leader), ErrorCodes[m.Error]
		if m.ToNewDirectory && code == 0 {
			code = invalidVoterKey
		}
	}
	sameAt(c, at, ".leader", leader, e.Leader)
	sameAt(c, at, ".error", code, e.Error)
	sameAt(c, at, ".preVote", m.PreVote, e.PreVote)
	sameAt(c, at, ".granted", m.Granted, e.Granted)
	offset, last, hw := int64(0), int32(0), int64(0)
	switch {
	case !m.Response:
		offset, last = int64(m.Offset), int32(m.LastEpoch)
	case m.Kind == kraft.Fetch:
		hw = int64(m.HighWatermark)
		if PipelinedFrom(e) > 0 {
			offset, last = int64(m.Offset), int32(m.LastEpoch)
		} else if m.Records.End() > 0 {
			offset = int64(m.Offset)
		}
	}
	sameAt(c, at, ".offset", offset, e.Offset)
	sameAt(c, at, ".lastEpoch", last, e.LastEpoch)
	sameAt(c, at, ".hw", hw, e.HighWatermark)
	switch {
	case m.Diverging != (e.Diverging != nil):
		sameAt(c, at, ".diverging", m.Diverging, e.Diverging != nil)
	case m.Diverging:
		sameAt(c, at, ".diverging.epoch", int32(m.DivergingEpoch), e.Diverging.Epoch)
		sameAt(c, at, ".diverging.endOffset", int64(m.DivergingEnd), e.Diverging.EndOffset)
	}
	v.snapshotMessage(c, at, m, e)
	if v.RecordsOmitted(e) {
		sameAt(c, at, ".records", m.Records.End() > 0, e.Bytes > 0)
		return
	}
	if m.Kind == kraft.FetchSnapshot {
		sameAt(c, at, ".records", 0, len(e.Records)) // a snapshot's contents are not recorded
		return
	}
	v.runs(c, at, ".records", m.Records.Runs(), e.Records)
}

func Direction(response bool) string {
	if response {
		return "response"
	}
	return "request"
}

// IsSame reports whether a sent message equals a recorded one.
func (v *Verifier) IsSame(l *SentMessage, m *event.Message) bool {
	var c Comparison
	v.Message(&c, "", &l.Msg, m)
	return c.N == 0 && (v.Kafka == nil || l.Bytes == 0 || l.Bytes == m.Bytes)
}

// WasSent reports whether a message is in a bag. It also tries the responses to copies of the request.
func (v *Verifier) WasSent(bag map[MessageID]*SentMessage, m *event.Message) bool {
	for l := bag[IDOf(m)]; l != nil; l = l.Next {
		if !m.Response || v.IsSame(l, m) {
			return true
		}
	}
	return false
}

// runs compares two lists of records. Runs in the specification also record which leader wrote them. Runs in a
// trace do not, and may be split anywhere.
func (v *Verifier) runs(c *Comparison, at, field string, want []kraft.Run, seen []event.Run) {
	i, j, left, right := 0, 0, int64(0), int64(0)
	for {
		if left == 0 && i < len(want) {
			left = want[i].Count
		}
		if right == 0 && j < len(seen) {
			right = seen[j].Count
		}
		if i == len(want) && j == len(seen) {
			return
		}
		ok := i < len(want) && j < len(seen) && right > 0 &&
			int32(want[i].Epoch) == seen[j].Epoch && RecordKinds[want[i].Kind] == seen[j].Kind &&
			(want[i].Kind != kraft.KRaftVoters || want[i].Voters == v.Members.VoterSet(seen[j].Voters))
		if !ok {
			c.N++
			if c.Verbose {
				c.List = append(c.List, Difference{at + field, RunsText(v.Members.RecordedAs(want)), RunsText(seen)})
			}
			return
		}
		n := min(left, right)
		left -= n
		if left == 0 {
			i++
		}
		right -= n
		if right == 0 {
			j++
		}
	}
}

// State compares the replica after the step with the observed state.
func (v *Verifier) State(c *Comparison, r *kraft.Replica, s *event.State) {
	if s.Has&event.HasRole != 0 {
		Same(c, "state.role", r.Role.String(), s.Role)
	}
	if s.Has&event.HasEpoch != 0 {
		Same(c, "state.epoch", int32(r.Election.Epoch), s.Epoch)
	}
	if s.Has&event.HasLeader != 0 {
		Same(c, "state.leader", v.Members.Node(r.Election.Leader), s.Leader)
	}
	if s.Has&event.HasVoted != 0 {
		// A vote that no longer matters may be absent, but must not be different.
		switch gone := s.Voted == -1 && r.Election.Voted != kraft.Nobody; {
		case gone && r.Election.Leader == r.ID:
			v.Tolerate(LeaderForgetsVote)
		case gone && r.Version&kraft.PreVote == 0 && r.Election.Leader != kraft.Nobody:
			v.Tolerate(OldFollowerNoVote)
		default:
			Same(c, "state.voted", v.Members.Node(r.Election.Voted), s.Voted)
		}
	}
	if s.Has&event.HasHighWatermark != 0 && !c.forgets {
		Same(c, "state.hw", int64(r.HighWatermark), s.HighWatermark)
	}
	v.votersState(c, r, s)
	snapshotState(c, r, s)
	if floor := FloorOf(s); r.Floor != floor {
		c.Differ("state.floor", FloorText(r.Floor), FloorText(floor))
	}
	if s.Has&event.HasLogEnd != 0 {
		Same(c, "state.logEnd", int64(r.Log.End()), s.LogEnd)
	}
	if s.Has&event.HasLastEpoch != 0 {
		Same(c, "state.lastEpoch", int32(r.Log.LastEpoch()), s.LastEpoch)
	}
	if s.Has&event.HasFlushed != 0 {
		Same(c, "state.flushed", int64(r.FlushedEnd()), s.Flushed)
	}
}

// FloorOf returns the floor of an observed state.
func FloorOf(s *event.State) kraft.Position {
	return kraft.Position{End: kraft.Offset(s.Floor.End), Epoch: kraft.Epoch(s.Floor.Epoch)}
}

// FloorText describes a floor.
func FloorText(floor kraft.Position) string {
	switch {
	case floor == kraft.Position{}:
		return "none"
	case floor.End == kraft.Beyond:
		return fmt.Sprintf("the end of epoch %d", floor.Epoch)
	}
	return fmt.Sprintf("offset %d of epoch %d", floor.End, floor.Epoch)
}

// logChange compares a step's change of the log with the recorded one.
func (v *Verifier) logChange(c *Comparison, a kraft.ActionID, old, now *kraft.Replica, l *event.LogChange) {
	common := now.Log.End()
	if old.Log.End() != now.Log.End() || l != nil {
		common = kraft.CommonPrefix(&old.Log, &now.Log)
	}
	truncated := int64(-1)
	if common < old.Log.End() {
		truncated = int64(common)
	}
	changed := truncated >= 0 || common < now.Log.End()
	if l == nil && v.Omitted.Log {
		return
	}
	if l == nil {
		if changed {
			c.Differ("log", "a change", absent)
		}
		return
	}
	if !changed {
		c.Differ("log", "no change", "a change")
		return
	}
	reset := int64(0)
	if a == kraft.ActionInstallSnapshot {
		reset, truncated, common = int64(now.LogStart), -1, now.LogStart
	}
	optional(c, "log.reset", reset, l.Reset, 0)
	optional(c, "log.truncated", truncated, l.Truncated, -1)
	Same(c, "log.base", int64(common), l.Base)
	appended := now.Log.Slice(common, now.Log.End())
	v.runs(c, "log", ".appended", appended.Runs(), l.Appended)
}

// durable compares the data that a step made durable with the recorded data.
func (v *Verifier) durable(c *Comparison, a kraft.ActionID, old, now *kraft.Replica, d *event.Durable) {
	election, logEnd, snapshot := now.Stored != old.Stored || now.Floor != old.Floor, int64(-1), event.SnapshotID{}
	switch a {
	case kraft.ActionFlush:
		logEnd = int64(now.Disk.End())
	case kraft.ActionInstallSnapshot:
		logEnd, snapshot = int64(now.Disk.End()), NameOf(now.Snapshots.Latest())
	case kraft.ActionTakeSnapshot:
		snapshot = NameOf(now.Snapshots.Latest())
	case kraft.ActionRestart:
		logEnd = int64(now.Log.End())
		if d != nil {
			if d.Election != election {
				v.Tolerate(ElectionRewritten)
			}
			optional(c, "durable.logEnd", logEnd, d.LogEnd, -1)
			Same(c, "durable.snapshot", snapshot, d.Snapshot)
			return
		}
		logEnd = -1 // nothing was written, so the log is as it was found
	}
	seen := event.Durable{LogEnd: -1}
	if d == nil && v.Omitted.Durable {
		return
	}
	if d != nil {
		seen = *d
		if seen == (event.Durable{LogEnd: -1}) {
			c.Differ("durable", "a non-empty object, or no field", "nothing")
		}
	}
	listed := len(c.List)
	optional(c, "durable.election", election, seen.Election, false)
	optional(c, "durable.logEnd", logEnd, seen.LogEnd, -1)
	optional(c, "durable.snapshot", snapshot, seen.Snapshot, event.SnapshotID{})
	if d == nil {
		c.markAbsent(listed)
	}
}

// RecordsOmitted reports whether a message is a Fetch response whose records are not logged.
func (v *Verifier) RecordsOmitted(m *event.Message) bool {
	return v.Omitted.Records && m.Kind == event.Fetch && m.Response && m.Records == nil
}

// subject returns the voter that an action adds, removes or updates.
func (m *Members) subject(e *event.Event, c *Comparison) kraft.ID {
	if e.Args.Voter == nil {
		c.Differ("args.voter", "a voter", "none")
		return kraft.Nobody
	}
	id, _ := m.Spec(e.Args.Voter.ID)
	return id
}

// votersState compares the current voter set with the observed set. A replica that was formatted to join a quorum
// has no voter set until it fetches one. That is equivalent to the initial set, as long as the replica is not an
// initial voter.
func (v *Verifier) votersState(c *Comparison, r *kraft.Replica, s *event.State) {
	if s.Has&event.HasVoters == 0 {
		return
	}
	want, seen := v.Ctx.VotersOf(r), v.Members.VoterSet(s.Voters)
	static := v.Kafka != nil && v.Ctx.BeginsStatic // an empty set then stands for the static voters
	if want == seen || r.Voters == 0 && seen == 0 && (static || !want.Has(r.ID)) {
		return
	}
	c.Differ("state.voters", fmt.Sprint(v.Members.nodeIDs(want)), fmt.Sprint(v.Members.nodeIDs(seen)))
}

// Round converts the leader's number for the read that a message confirms to the specification's number, which
// identifies either a pending read or an earlier read.
func (v *Verifier) Round(w *View, l *SentMessage, e *event.Message) uint32 {
	if e.Kind != event.BeginQuorumEpoch {
		return 0
	}
	leader := v.Members.Index(e.Conn.From)
	r := &w.Replicas[leader]
	newer := w.Reading[leader] - e.Read
	pending := r.Reading && 0 <= newer && newer <= int64(r.LaterReads())
	if e.Response && e.Read != 0 && pending {
		return r.LastRead() - uint32(newer)
	}
	if !e.Response {
		l.Unread = true // the number is not on the wire, so the receiver may omit it
	}
	return 0
}

// known returns the message with the read number filled in. Only the leader knows that number.
func (v *Verifier) known(w *View, l *SentMessage, e *event.Message) *SentMessage {
	if !l.Unread || !e.Response {
		return l
	}
	k := *l
	k.Unread, k.Read = false, e.Read
	k.Msg.Read = v.Round(w, &k, e)
	return &k
}

func (v *Verifier) Tolerate(t Tolerated) {
	if v.Quiet {
		return
	}
	if v.Tolerated == nil {
		v.Tolerated = map[Tolerated]int{}
	}
	v.Tolerated[t]++
}
