package kafkatest

import (
	"embed"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cmd/internal/kafkatest/peer"
	"github.com/quorate/quorate/internal/diagnosis"
)

// Bug is a known bug of Kafka's Raft code, from the catalogue [diagnosis.Bugs]. In a release that should not have it,
// its symptom is a new finding.
type Bug struct {
	diagnosis.Bug
	Name string
	recognizers
}

// recognizers find a bug in an exception, a busy loop, a lack of progress, a removed leader that stays, or a snapshot
// inside a batch.
type recognizers struct {
	exits, spins, stalls, stays, splitsBatch func(*symptom) bool
}

// Bugs lists the known bugs, the most harmful first.
var Bugs = func() (all []Bug) {
	for _, known := range diagnosis.Bugs {
		if known.InController {
			continue
		}
		b := Bug{known, string(known.Name), conditions[known.Name]}
		if further := b.exits; known.Throws != "" {
			b.exits = func(s *symptom) bool { return known.ThrownIn(s.exception) && (further == nil || further(s)) }
		}
		all = append(all, b)
	}
	return all
}()

// conditions holds the state that a bug needs, beyond the exception in the catalogue. The judge recognizes the bugs that
// have neither.
var conditions = map[diagnosis.Cause]recognizers{
	"stale-voter-set": {exits: func(s *symptom) bool {
		return s.threw("VoterSetHistory.addAt") && s.judge.SkippedVoters(s.node.Node)
	}},
	"removed-voter-answers": {exits: func(s *symptom) bool {
		return s.threw("handleBeginQuorumEpochResponse")
	}},
	"removed-loser": {exits: func(s *symptom) bool {
		return s.threw("CandidateState.<init>", "QuorumState.initialize")
	}},
	"unknown-leader-resigns": {exits: func(s *symptom) bool { return s.threw("handleEndQuorumEpochRequest") }},
	"leader-without-address": {exits: func(s *symptom) bool { return s.threw("maybeHandleCommonResponse") }},
	"leader-with-new-disk": {exits: func(s *symptom) bool {
		return s.node.Disk > 1 && s.threw(fmt.Sprintf("with leader OptionalInt[%d]", s.node.Node))
	}},
	"snapshot-not-ahead": {exits: func(s *symptom) bool {
		return s.node.state.Snapshot.Epoch < s.node.state.LastEpoch
	}},
	"leader-outside-voters-answers": {exits: func(s *symptom) bool {
		return s.node.state.Leader >= 0 && s.threw("state is Unattached", "handleFetchResponse")
	}},
	"no-last-epoch": {exits: func(s *symptom) bool {
		return s.node.state.LogEnd == s.node.state.Snapshot.End && s.node.state.LogStart < s.node.state.LogEnd
	}},
	"leader-removal-deadlock": {stalls: func(s *symptom) bool {
		n := s.node
		return s.leader() == nil && n.up() && !n.isVoter() && slices.ContainsFunc(s.nodes, func(o *node) bool {
			return o.isVoter() && n.in(o.state.Voters) && o.state.LogEnd < n.state.LogEnd && o.state.LastEpoch <= n.state.LastEpoch
		})
	}},
	"added-voter-refuses": {stalls: func(s *symptom) bool {
		return s.leader() == nil && s.node.standing() == "follower observer" &&
			slices.ContainsFunc(s.nodes, func(o *node) bool { return o.up() && o.isVoter() && s.node.in(o.state.Voters) })
	}},
	"outdated-voter-raises-epoch": {stalls: func(s *symptom) bool {
		return slices.ContainsFunc(s.nodes, func(o *node) bool {
			if l := s.leader(); l != nil { // o was removed, and draws the node away from the leader
				return o.standing() == "candidate" && !o.in(l.state.Voters) && s.node.state.Epoch > l.state.Epoch && s.node.state.Epoch <= o.state.Epoch
			}
			// The node was added and needs o's vote, but o stands for each epoch first.
			return o.standing() == "candidate" && !s.node.in(o.state.Voters) && s.node.isVoter() && o.in(s.node.state.Voters) && o.state.LogEnd < s.node.state.LogEnd
		})
	}},
	"observer-ahead": {stalls: func(s *symptom) bool {
		l, epoch := s.leader(), s.node.state.Epoch
		return l != nil && s.node.standing() == "unattached observer" && epoch > l.state.Epoch &&
			slices.ContainsFunc(s.nodes, func(o *node) bool { return o.lost && o.state.Epoch >= epoch || o.wipedEpoch >= epoch })
	}},
	"removed-leader-stays": {stays: func(s *symptom) bool {
		w := &s.node.watch
		return w.askedToLeave > 0 && w.removedAt-w.askedToLeave >= requestTimeout
	}},
	"observer-spins":            {spins: func(s *symptom) bool { return s.node.standing() == "follower observer" }},
	"unattached-observer-spins": {spins: func(s *symptom) bool { return s.node.standing() == "unattached observer" }},
	"KAFKA-19605":               {spins: func(s *symptom) bool { return s.node.standing() == "follower" }},
	"KAFKA-19354": {stalls: func(s *symptom) bool {
		l := s.leader()
		return s.node.standing() == "follower observer" && l != nil && s.node.state.Epoch == l.state.Epoch && !s.bootstrapsFrom(s.node, l)
	}},
	"KAFKA-18723": {exits: func(s *symptom) bool {
		return s.call.Op == peer.Response && s.call.API == peer.Fetch
	}},
	"KAFKA-14619": {splitsBatch: func(*symptom) bool { return true }},
	"snapshot-error-lost": {stalls: func(s *symptom) bool { // it keeps asking for a snapshot that the leader has deleted
		l, wanted := s.leader(), s.node.state.Fetching.End
		return s.node.standing() == "follower observer" && l != nil && wanted > 0 && wanted < l.state.LogStart
	}},
}

// In reports whether a release has the bug.
func (b *Bug) In(release string) bool { return release != peer.Quorate && b.Bug.In(release) }

// BugNamed returns the bug with a name, or nil.
func BugNamed(name string) *Bug {
	if i := slices.IndexFunc(Bugs, func(b Bug) bool { return b.Name == name }); i >= 0 {
		return &Bugs[i]
	}
	return nil
}

// BugNames returns the names of all bugs.
func BugNames() (names []string) {
	for _, b := range Bugs {
		names = append(names, b.Name)
	}
	return names
}

//go:embed scripts/*.txt
var scripts embed.FS

// Script returns a script that shows the bug.
func (b *Bug) Script() string {
	text, _ := scripts.ReadFile("scripts/" + b.Name + ".txt") // a test checks that each bug has one
	return string(text)
}
