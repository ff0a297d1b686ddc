package timeline

// This file recognizes known bugs of Kafka in the errors that end a process.

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkalogs/logline"
)

// exit is a fatal error that may be a known bug of Kafka.
type exit struct {
	*logline.Entry
	thrown string
	node   *nodeLog // nil if the node is unknown
}

func (e *exit) threw(part string) bool   { return strings.Contains(e.thrown, part) }
func (e *exit) number(mark string) int64 { return logline.NumberAfter(e.thrown, mark) }

// handling reports whether the replica was handling a message. It accepts a stack trace without frames.
func (e *exit) handling(message string) bool { return e.Handler == "" || e.Handler == message }

// exitConditions holds what a log must show beyond the exception in the catalogue, for exceptions with several causes.
var exitConditions = map[diagnosis.Cause]func(e *exit) bool{
	diagnosis.StaleVoterSet:       func(*exit) bool { return false }, // see overlapExits
	diagnosis.RemovedLoser:        func(e *exit) bool { return e.threw("Local replica (") },
	diagnosis.UnknownLeaderResign: func(e *exit) bool { return e.handling("EndQuorumEpochRequest") },
	diagnosis.LeaderNoAddress:     func(e *exit) bool { return strings.HasSuffix(e.Handler, "Response") },
	diagnosis.LeaderOutsideVoters: func(e *exit) bool { return e.threw("state is Unattached") && e.handling("FetchResponse") },
	diagnosis.SnapshotNotAhead:    func(e *exit) bool { return e.number("epoch=") < e.number("last fetched ") },
	diagnosis.NoLastEpoch:         func(e *exit) bool { return e.number("offset=") == e.number("log's end offset (") },
	diagnosis.DamagedFetch: func(e *exit) bool { // the wording of an append
		return e.threw(") in topic partition ") && strings.Contains(e.Text, "raft IO thread")
	},
	diagnosis.LeaderWithNewDisk: func(e *exit) bool { // the node is named as the leader of an epoch that it does not remember
		if e.node == nil || e.number("with leader OptionalInt[") != int64(e.Node) {
			return false
		}
		_, own, _ := strings.Cut(e.thrown, "with current leader")
		named := e.number(" and epoch ")
		return logline.NumberAfter(own, " and epoch ") < named || e.node.began && int64(e.node.headed) < named
	},
}

// bugOf returns the known bug of Kafka that a fatal error shows, or "". n is the state of the node that logged it, or nil.
func bugOf(l *logline.Entry, n *nodeLog) diagnosis.Cause {
	e := &exit{l, l.Exception + " " + l.RootCause, n}
	if l.Exception == "" { // some layouts put it on the message's line
		e.thrown = l.Text
	}
	for i := range diagnosis.Bugs {
		b := &diagnosis.Bugs[i]
		if further := exitConditions[b.Name]; b.ThrownIn(e.thrown) && (further == nil || further(e)) {
			return b.Name
		}
	}
	// This bug rarely throws, and its exception says nothing by itself.
	restoredCandidate := n != nil && n.role == "Candidate" && n.restored
	if restoredCandidate && e.threw("Received unexpected invalid request error") && e.handling("VoteResponse") {
		return diagnosis.LostCandidate
	}
	return ""
}

func bugNamed(name diagnosis.Cause) *diagnosis.Bug {
	return &diagnosis.Bugs[slices.IndexFunc(diagnosis.Bugs, func(b diagnosis.Bug) bool { return b.Name == name })]
}

const unknownLeaderAdvice = "Another node has named a leader without the address that this node needs, and the exception does not say which node. " +
	"Restart this node: its files are intact. Then run the doctor on the logs of all controllers, and compare their releases and listeners. " +
	"Upgrade any kraftd of 0.9 or earlier (docs/upgrade.md)."

// unknownResponders withdraws the bug LeaderNoAddress unless the logs show that every node which may have sent the response runs
// Kafka. A kraftd can cause the same exception.
func (d *diagnoser) unknownResponders() {
	for _, s := range d.ongoing(func(s *Symptom) bool { return s.Cause == diagnosis.LeaderNoAddress }) {
		peers := slices.Concat(d.a.Voters, d.a.Nodes)
		peers = slices.DeleteFunc(peers, func(id int32) bool { return id == s.Node })
		mayBeKraftd := func(id int32) bool { return d.nodes[id] == nil || d.nodes[id].state.kraftd }
		if len(d.a.Voters) == 0 || len(peers) == 0 || slices.ContainsFunc(peers, mayBeKraftd) {
			s.Cause = ""
		}
	}
}

// overlapExits names the bug behind Kafka 3.9's refusal of a voter record, if the voter sets in the logs show one. Two
// bugs write such a record: a leader that has missed a change after a truncation, and one that accepts two changes at once.
func (d *diagnoser) overlapExits(p *replay) {
	bug := bugNamed(diagnosis.StaleVoterSet)
	for _, s := range d.ongoing(func(s *Symptom) bool { return s.Fatal && bug.ThrownIn(s.Text+s.Exception) }) {
		ownGap := func(g *gap) bool { return g.truncation.node == s.Node || len(g.elections) > 0 }
		switch r := p.replicas[s.Node]; {
		case slices.ContainsFunc(p.gaps, ownGap):
			s.Cause = diagnosis.StaleVoterSet
		case r != nil && r.undoesChange():
			s.Cause = diagnosis.ChangesOverlap
		}
	}
}
