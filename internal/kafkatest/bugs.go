package kafkatest

// This file recognizes the known bugs of Kafka in the findings of a run.

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/kafkalogs/diagnosis"
	"github.com/quorate/quorate/internal/kafkatest/judge"
	"github.com/quorate/quorate/internal/kafkatest/peer"
)

// Bug is a known bug of Kafka's Raft code or its listeners, from the catalogue [diagnosis.Bugs]. In a release that has fixed it,
// its symptom is a new finding.
type Bug struct {
	diagnosis.Bug
	Name string
	recognizers
}

// recognizers find a bug in an exception, a busy loop, a lack of progress, a removed leader that stays, a snapshot
// inside a batch, or a start after a crash.
type recognizers struct {
	exits, spins, stalls, stays, splitsBatch, recovers func(*symptom) bool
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

const (
	emptyLastBatch     = "empty-last-batch"
	gapBetweenSegments = "gap-between-segments"
	tornSegment        = "torn-segment-stops-start"
)

// conditions holds the state that a bug needs, beyond the exception in the catalogue. The judge recognizes the bugs that
// have neither.
var conditions = map[diagnosis.Cause]recognizers{
	"stale-voter-set": {exits: func(s *symptom) bool {
		return s.threw("VoterSetHistory.addAt") && s.judge.SkippedVoters(s.node.Node)
	}, stalls: func(s *symptom) bool {
		// A node does not send an address that its own voter set has. A leader may have skipped its own record.
		wasStored := !s.node.hasFormerAddress(s.node) || s.node == s.leader()
		return s.owesAddress(s.node) && wasStored && s.judge.MissedVoterRecord()
	}},
	"stale-leader-address": {stalls: func(s *symptom) bool {
		l, state := s.leader(), &s.node.state
		if l == nil || l.moves == 0 || s.node.lost {
			return false
		}
		return state.Epoch == l.state.Epoch && state.LeaderPort != 0 && int(state.LeaderPort) != l.port()
	}},
	judge.InterruptedBootstrap: {exits: func(s *symptom) bool {
		return s.threw("metadataVersionOrThrow") && s.outcome.Shows(judge.InterruptedBootstrap) != nil
	}, stalls: func(s *symptom) bool {
		return s.node.state.Level == 0 && s.outcome.Shows(judge.InterruptedBootstrap) != nil
	}},
	judge.AbortedRecordsLoaded: {exits: func(s *symptom) bool { // aborted records count as the first ones
		return s.threw("metadataVersionOrThrow", "MetadataLoader") && s.judge.AbortedBootstrap()
	}},
	judge.TransactionForgotten: {exits: func(s *symptom) bool {
		return s.threw("there is no open transaction") && s.judge.ForgotTransaction(s.node.Node)
	}, stalls: func(s *symptom) bool {
		return s.node == s.leader() && s.node.state.Level == 0 && s.judge.ForgotTransaction(s.node.Node)
	}},
	emptyLastBatch: {exits: func(s *symptom) bool {
		return s.threw("there are no records", "QuorumController.appendRecords") && s.script.Setup.get("batch") < settings["batch"].fallback
	}},
	"removed-voter-answers": {exits: func(s *symptom) bool {
		return s.threw("handleBeginQuorumEpochResponse")
	}},
	"removed-loser": {exits: func(s *symptom) bool {
		return s.threw("CandidateState.<init>", "QuorumState.initialize")
	}},
	"unknown-leader-resigns": {exits: func(s *symptom) bool { return s.threw("handleEndQuorumEpochRequest") }},
	"leader-without-address": {exits: func(s *symptom) bool {
		return s.threw("maybeHandleCommonResponse") && s.message.LacksAddress()
	}},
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
	"observer-spins":            {spins: func(s *symptom) bool { return s.overdue && s.node.standing() == "follower observer" }},
	"unattached-observer-spins": {spins: func(s *symptom) bool { return s.overdue && s.node.standing() == "unattached observer" }},
	"KAFKA-19605":               {spins: func(s *symptom) bool { return s.node.standing() == "follower" }},
	"KAFKA-19354": {stalls: func(s *symptom) bool {
		l := s.leader()
		return s.node.standing() == "follower observer" && l != nil && s.node.state.Epoch == l.state.Epoch && !s.bootstrapsFrom(s.node, l)
	}},
	"KAFKA-18723": {exits: func(s *symptom) bool {
		return s.call.Op == peer.Response && s.call.API == peer.Fetch
	}},
	gapBetweenSegments: {recovers: func(s *symptom) bool { return s.breach == peer.GapBetweenSegments }},
	"KAFKA-14619":      {splitsBatch: func(*symptom) bool { return true }},
	tornSegment:        {recovers: func(s *symptom) bool { return s.breach == peer.TornSegment }},
	"snapshot-error-lost": {stalls: func(s *symptom) bool {
		l, wanted := s.leader(), s.node.state.Fetching.End
		if l == nil || wanted == 0 || s.outcome.Shows(judge.SnapshotErrorLost) == nil {
			return false
		}
		// It is never told that the snapshot was deleted, or that its epoch is over.
		return s.node.standing() == "follower observer" && (wanted < l.state.LogStart || s.node.state.Epoch < l.state.Epoch)
	}},
}

// In reports whether a release has the bug.
func (b *Bug) In(release string) bool { return release != peer.Quorate && b.Bug.In(release) }

// mayBeIn reports whether a release is not known to have fixed the bug. An older one may have got it by a backport.
func (b *Bug) mayBeIn(release string) bool {
	unbounded := *b
	unbounded.From = ""
	return unbounded.In(release)
}

// Kind returns "defect" for a mistake in Kafka's code, "effect of" a defect whose fix also cures this bug, or "limit"
// if only a change of the protocol does.
func (b *Bug) Kind() string {
	switch b.Name {
	case judge.SplitBrain, judge.LostCommit:
		return "effect of stale-voter-set"
	case judge.MisjudgedFetch:
		return "effect of late-snapshot"
	case "removed-loser":
		return "effect of lost-candidate-restarts"
	case "observer-ahead", "outdated-voter-raises-epoch":
		return "limit"
	}
	return "defect"
}

// cause returns the name of the defect of which the bug is an effect, or "".
func (b *Bug) cause() string {
	if name, isEffect := strings.CutPrefix(b.Kind(), "effect of "); isEffect {
		return name
	}
	return ""
}

// BugNamed returns the bug with a name in any case, or nil.
func BugNamed(name string) *Bug {
	if i := slices.IndexFunc(Bugs, func(b Bug) bool { return strings.EqualFold(b.Name, name) }); i >= 0 {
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

// schedule parses the bug's script. That tries no crashes unless it asks for them, since they would show other bugs.
func (b *Bug) schedule() (*Script, error) {
	s, err := ParseScript(b.Script())
	if err != nil {
		return nil, err
	}
	if _, asks := s.Setup["crashpoints"]; !asks {
		s.Setup["crashpoints"] = 0
	}
	return s, nil
}

// Script returns a script that shows the bug.
func (b *Bug) Script() string {
	text, _ := scripts.ReadFile("scripts/" + b.Name + ".txt") // a test checks that each bug has one
	return string(text)
}
