package judge

// This file lists the actions of a run for its report.

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/kafkatest/peer"
	"github.com/quorate/quorate/spec/kraft"
)

// Entry is an action of the specification in a run.
type Entry struct {
	// Time is on the cluster's clock, in milliseconds.
	Time   int64
	Node   int32
	Action string
	// Sentence describes what changed. It is empty for routine steps, such as an idle fetch. It begins with
	// "expected" if only the specification made that change.
	Sentence string
	// Received and Sent describe messages, or are empty. Sender is the index of the entry that sent the received one,
	// or -1.
	Received, Sent string
	Sender         int
	// Fields and Replica are the node's state after the step.
	Fields  []contract.Field
	Replica kraft.Replica
}

func (j *Judge) record(r *replica, a kraft.ActionID, old *kraft.Replica, in, out *Message) {
	e := Entry{Time: j.now, Node: r.key.Node, Action: a.String(), Sender: -1, Fields: j.fields(r), Replica: r.Replica}
	if changes := j.changes(r, a, old); len(changes) > 0 {
		e.Sentence = fmt.Sprintf("node %v %s", r.key, strings.Join(changes, ", and "))
	}
	if in != nil && in.entry >= 0 {
		e.Received, e.Sender = j.Story[in.entry].Sent, in.entry
	}
	if out != nil {
		out.entry = len(j.Story)
		e.Sent = j.messageText(&out.spec)
	}
	j.Story = append(j.Story, e)
}

// told has the parts of a replica's state that sentences tell of.
type told [8]struct {
	name  string
	value any
}

func newTold(role kraft.Role, e peer.Election, logStart, logEnd, highWatermark, snapshot int64) told {
	return told{
		{"role", role}, {"epoch", e.Epoch}, {"leader", e.Leader}, {"vote", e.Voted},
		{"log start", logStart}, {"log end", logEnd}, {"high watermark", highWatermark}, {"snapshot", snapshot},
	}
}

// expected returns the replica's state in the specification.
func (j *Judge) expected(r *replica) told {
	e := peer.Election{Epoch: int32(r.Election.Epoch), Leader: j.keyOf(r.Election.Leader).Node, Voted: j.keyOf(r.Election.Voted).Node}
	return newTold(r.Role, e, int64(r.LogStart), int64(r.Log.End()), int64(r.HighWatermark), int64(r.Snapshots.Latest().End))
}

// markExpected corrects the entries of a step, from an index on, if the step was rejected or interrupted and the replica
// has not made the changes that they tell of. Only a complete step is known to agree with the specification.
func (j *Judge) markExpected(r *replica, from int, before told, interrupted bool) {
	if !j.stopped && !interrupted {
		return
	}
	s := &r.seen
	seen := newTold(r.role(), s.Election, s.LogStart, s.LogEnd, s.HighWatermark, s.Snapshot.End)
	var instead []string
	for i, want := range j.expected(r) {
		if want != before[i] && want != seen[i] {
			instead = append(instead, fmt.Sprint(want.name, " ", seen[i].value))
		}
	}
	if len(instead) == 0 {
		return
	}
	for i := from; i < len(j.Story); i++ {
		e := &j.Story[i]
		e.Fields = stateFields(r, r.role(), s.Epoch, s.LogEnd, s.HighWatermark, fmt.Sprint(s.Voters))
		if e.Sentence != "" {
			e.Sentence = fmt.Sprintf("expected by the specification: %s. Seen after the step: %s", e.Sentence, strings.Join(instead, ", "))
		}
	}
}

func (j *Judge) messageText(m *kraft.Msg) string {
	kind := m.Kind.String()
	if m.PreVote {
		kind = "PreVote"
	}
	if m.Response {
		kind += " response"
	}
	return fmt.Sprintf("%s from %v, epoch %d, at %d ms", kind, j.keyOf(m.Src), m.Epoch, j.now)
}

// changes describes the effects of an action that a reader of the run needs.
func (j *Judge) changes(r *replica, a kraft.ActionID, old *kraft.Replica) (list []string) {
	say := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	e, from, to := r.Election, old.Log.End(), r.Log.End()
	switch {
	case a == kraft.ActionCrash && to < from:
		say("stops, and loses its log from offset %d", to)
		return list
	case a == kraft.ActionCrash:
		return []string{"stops"}
	case a == kraft.ActionRestart && e.Epoch > 0:
		say("starts as %s in epoch %d", strings.ToLower(r.Role.String()), e.Epoch)
	case r.Role == old.Role && e == old.Election:
	case r.Role == kraft.Leader:
		say("leads epoch %d with the votes of %s", e.Epoch, j.names(old.Granted))
	case r.Role == kraft.Candidate:
		say("stands for epoch %d", e.Epoch)
	case r.Role == kraft.Resigned:
		say("resigns")
	case r.Role == kraft.Follower && e != old.Election:
		say("follows %v in epoch %d", j.keyOf(e.Leader), e.Epoch)
	case e.Voted != kraft.Nobody && (e.Voted != old.Election.Voted || e.Epoch != old.Election.Epoch):
		say("votes for %v in epoch %d", j.keyOf(e.Voted), e.Epoch)
	case e.Epoch != old.Election.Epoch:
		say("moves to epoch %d", e.Epoch)
	}
	switch {
	case a == kraft.ActionInstallSnapshot:
		say("replaces its log, which ended at offset %d, with the snapshot below offset %d", from, to)
	case a == kraft.ActionTakeSnapshot:
		say("takes a snapshot below offset %d", r.Snapshots.Latest().End)
	case a == kraft.ActionAdvanceLogStart:
		say("deletes its log below offset %d", r.LogStart)
	case to < from:
		say("truncates its log from offset %d to %d", from, to)
	case to > from:
		verb, voters := "fetches", ""
		if r.Role == kraft.Leader {
			verb = "writes"
		}
		if set, at := r.Log.VotersBelow(to); at >= from {
			voters = fmt.Sprintf(", with the voters %s at %d", j.names(set), at)
		}
		say("%s offsets %d to %d%s", verb, from, to-1, voters)
	}
	if r.Role == kraft.Leader && r.HighWatermark > max(old.HighWatermark, 0) {
		say("commits below offset %d", r.HighWatermark)
	}
	return list
}

func (j *Judge) fields(r *replica) []contract.Field {
	return stateFields(r, r.Role, int32(r.Election.Epoch), int64(r.Log.End()), int64(r.HighWatermark), j.names(r.ctx.VoterSet(&r.Replica)))
}

func stateFields(r *replica, role kraft.Role, epoch int32, logEnd, highWatermark int64, voters string) []contract.Field {
	field := func(name string, value any) contract.Field {
		return contract.Field{Path: fmt.Sprintf("node %d.%s", r.key.Node, name), Value: fmt.Sprint(value)}
	}
	return []contract.Field{
		field("role", role), field("epoch", epoch), field("logEnd", logEnd), field("hw", highWatermark), field("voters", voters),
	}
}

// describe formats a replica's state in the specification.
func (j *Judge) describe(r *replica) string {
	return fmt.Sprintf("%v in epoch %d, leader %v, voted for %v, log %d to %d, last epoch %d, flushed %d, high watermark %d, snapshots [%v], voters %s",
		r.Role, r.Election.Epoch, j.keyOf(r.Election.Leader), j.keyOf(r.Election.Voted), r.LogStart, r.Log.End(), r.Log.LastEpoch(),
		r.FlushedEnd(), r.HighWatermark, &r.Snapshots, j.names(r.ctx.VoterSet(&r.Replica)))
}
