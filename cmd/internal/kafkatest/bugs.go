package kafkatest

import (
	"embed"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cmd/internal/kafkatest/judge"
	"github.com/quorate/quorate/cmd/internal/kafkatest/peer"
	"github.com/quorate/quorate/spec/kraft"
)

// Bug is a known bug of Apache Kafka. docs/findings.md has its cause, conditions and workaround.
type Bug struct {
	Name, Title string
	// From is the first release with the bug, and Fixed the first without it. "" means no limit. In other releases,
	// its symptom is a new finding.
	From, Fixed string
	// Also names a later release that still has the bug, because it was branched before the fix.
	Also string
	// These functions recognize the bug in an exception, a busy loop, a lack of progress, a removed leader that stays,
	// or a snapshot inside a batch. The judge recognizes the bugs that have none of them.
	exits, spins, stalls, stays, splitsBatch func(*symptom) bool
}

// Bugs lists the known bugs, the most harmful first.
var Bugs = []Bug{
	{Name: judge.SplitBrain, Title: "two leaders commit different records at the same offsets"},
	{Name: judge.LostCommit, Title: "a leader lacks a committed record"},
	{
		Name: kraft.StaleVoterSet.ID, Title: "after a truncation, a replica misses voter changes",
		exits: func(s *symptom) bool {
			return s.threw("overlapping majority", "VoterSetHistory.addAt") && s.judge.SkippedVoters(s.node.Node)
		},
	},
	{Name: judge.MisjudgedFetch, Title: "after late-snapshot, a leader lets a follower keep and apply uncommitted records"},
	{Name: judge.LateSnapshot, Title: "a snapshot that is finished after a later one was installed stops the cleaning of the log"},
	{Name: kraft.EmptyVoterSet.ID, Title: "after a snapshot and a truncation, a replica has no voter set"},
	{Name: judge.CommitBeforeFlush, Title: "a sole voter commits records before it flushes them"},
	{Name: judge.ChangesOverlap, Title: "while the controller prepares a write, a voter change can undo the one before it"},
	{Name: kraft.LostCandidateRestarts.ID, Title: "a candidate that lost restarts as a candidate of that epoch", From: "4.0.0"},
	{
		Name: "removed-voter-answers", Title: "the leader exits when a voter that it has just removed answers BeginQuorumEpoch",
		exits: func(s *symptom) bool {
			return s.threw("Unexpected acknowledgement from non-voter", "handleBeginQuorumEpochResponse")
		},
	},
	{
		Name: "removed-loser", Title: "a removed voter that lost the last election never starts again", From: "4.0.0",
		exits: func(s *symptom) bool {
			return s.threw("must be in the set of voters", "CandidateState.<init>", "QuorumState.initialize")
		},
	},
	{
		Name: "unknown-leader-resigns", Title: "a voter exits on EndQuorumEpoch from a leader outside its voter set",
		exits: func(s *symptom) bool { return s.threw("Unknown leader endpoints", "handleEndQuorumEpochRequest") },
	},
	{
		Name: "leader-without-address", Title: "a replica exits on a response that names a leader without its address",
		exits: func(s *symptom) bool { return s.threw("Unknown leader endpoints", "maybeHandleCommonResponse") },
	},
	{
		Name: "leader-with-new-disk", Title: "a leader that returns with a new disk exits while others still name it",
		exits: func(s *symptom) bool {
			return s.node.Disk > 1 && s.threw(fmt.Sprintf("with leader OptionalInt[%d]", s.node.Node), "which is inconsistent with current leader")
		},
	},
	{
		Name: kraft.SnapshotNotAhead.ID, Title: "a follower exits, and then stays stuck, if a snapshot is not ahead of its log",
		exits: func(s *symptom) bool {
			return s.threw("Full log truncation expected but didn't happen") && s.node.state.Snapshot.Epoch < s.node.state.LastEpoch
		},
	},
	{
		Name: "leader-outside-voters-answers", Title: "a replica that restarts with a leader outside its voter set exits when that leader answers",
		exits: func(s *symptom) bool {
			return s.node.state.Leader >= 0 && s.threw("Expected to be Follower", "state is Unattached", "handleFetchResponse")
		},
	},
	{
		Name: "no-last-epoch", Title: "a replica exits when it has restarted and truncates its log to the end of its snapshot",
		exits: func(s *symptom) bool {
			return s.threw("Log doesn't have a last fetch epoch") && s.node.state.LogEnd == s.node.state.Snapshot.End && s.node.state.LogStart < s.node.state.LogEnd
		},
	},
	{
		Name: "leader-removal-deadlock", Title: "a leader that stops before others have its removal leaves the quorum without a leader",
		stalls: func(s *symptom) bool {
			n := s.node
			return s.leader() == nil && n.up() && !n.isVoter() && slices.ContainsFunc(s.nodes, func(o *node) bool {
				return o.isVoter() && n.in(o.state.Voters) && o.state.LogEnd < n.state.LogEnd && o.state.LastEpoch <= n.state.LastEpoch
			})
		},
	},
	{
		Name: "added-voter-refuses", Title: "a voter that has not yet fetched its addition refuses pre-votes for ever", From: "4.0.0",
		stalls: func(s *symptom) bool {
			return s.leader() == nil && s.node.standing() == "follower observer" &&
				slices.ContainsFunc(s.nodes, func(o *node) bool { return o.up() && o.isVoter() && s.node.in(o.state.Voters) })
		},
	},
	{
		Name: "outdated-voter-raises-epoch", Title: "a voter that has missed a voter change keeps raising the epoch", Fixed: "4.0.0",
		stalls: func(s *symptom) bool {
			return slices.ContainsFunc(s.nodes, func(o *node) bool {
				if l := s.leader(); l != nil { // o was removed, and draws the node away from the leader
					return o.standing() == "candidate" && !o.in(l.state.Voters) && s.node.state.Epoch > l.state.Epoch && s.node.state.Epoch <= o.state.Epoch
				}
				// The node was added and needs o's vote, but o stands for each epoch first.
				return o.standing() == "candidate" && !s.node.in(o.state.Voters) && s.node.isVoter() && o.in(s.node.state.Voters) && o.state.LogEnd < s.node.state.LogEnd
			})
		},
	},
	{
		Name: "observer-ahead", Title: "an observer that has heard of a later epoch than the leader's is stuck until the next election",
		stalls: func(s *symptom) bool {
			l, epoch := s.leader(), s.node.state.Epoch
			return l != nil && s.node.standing() == "unattached observer" && epoch > l.state.Epoch &&
				slices.ContainsFunc(s.nodes, func(o *node) bool { return o.lost && o.state.Epoch >= epoch || o.wipedEpoch >= epoch })
		},
	},
	{
		Name: "removed-leader-stays", Title: "a leader does not resign if its removal commits after the request has timed out",
		stays: func(s *symptom) bool {
			w := &s.node.watch
			return w.askedToLeave > 0 && w.removedAt-w.askedToLeave >= requestTimeout
		},
	},
	{
		Name: "observer-spins", Title: "an observer whose fetch timer has expired polls without waiting", From: "4.2.0",
		spins: func(s *symptom) bool { return s.node.standing() == "follower observer" },
	},
	{
		Name: "unattached-observer-spins", Title: "an observer that finds no leader after its start polls without waiting",
		spins: func(s *symptom) bool { return s.node.standing() == "unattached observer" },
	},
	{
		Name: "KAFKA-19605", Title: "a follower that waits to send UpdateRaftVoter polls without waiting", From: "4.1.0", Fixed: "4.2.0",
		spins: func(s *symptom) bool { return s.node.standing() == "follower" },
	},
	{
		Name: "KAFKA-19354", Title: "an observer whose fetch timer has expired never returns to its leader", Fixed: "4.2.0",
		stalls: func(s *symptom) bool {
			l := s.leader()
			return s.node.standing() == "follower observer" && l != nil && s.node.state.Epoch == l.state.Epoch && !s.bootstrapsFrom(s.node, l)
		},
	},
	{
		Name: "KAFKA-18001", Title: "a voter exits when it has to send UpdateRaftVoter", Fixed: "3.9.1",
		exits: func(s *symptom) bool { return s.threw("Unexpected type for requestData: UpdateRaftVoterRequestData") },
	},
	{
		Name: "KAFKA-18723", Title: "a follower exits on a damaged batch in a Fetch response", Fixed: "3.9.1", Also: "4.0.0",
		exits: func(s *symptom) bool {
			return s.threw("Record is corrupt") && s.call.Op == peer.Response && s.call.API == peer.Fetch
		},
	},
	{
		Name: "KAFKA-14619", Title: "a snapshot may end inside a batch", Fixed: "4.0.0",
		splitsBatch: func(*symptom) bool { return true },
	},
	{
		Name: judge.SnapshotErrorLost, Title: "every FetchSnapshot error becomes UNKNOWN_SERVER_ERROR",
		stalls: func(s *symptom) bool { // it keeps asking for a snapshot that the leader has deleted
			l, wanted := s.leader(), s.node.state.Fetching.End
			return s.node.standing() == "follower observer" && l != nil && wanted > 0 && wanted < l.state.LogStart
		},
	},
}

// In reports whether a release has the bug.
func (b *Bug) In(release string) bool {
	if release == peer.Quorate {
		return false
	}
	atLeast := func(other string) bool { return slices.Compare(versionNumbers(release), versionNumbers(other)) >= 0 }
	return atLeast(b.From) && (b.Fixed == "" || !atLeast(b.Fixed) || release == b.Also)
}

func versionNumbers(release string) []int {
	n := make([]int, 3)
	_, _ = fmt.Sscanf(release, "%d.%d.%d", &n[0], &n[1], &n[2]) // missing numbers are 0
	return n
}

// Releases describes the releases that have the bug.
func (b *Bug) Releases() string {
	switch {
	case b.From != "" && b.Fixed != "":
		return fmt.Sprintf("from %v, before %v", b.From, b.Fixed)
	case b.From != "":
		return fmt.Sprintf("from %v", b.From)
	case b.Also != "":
		return fmt.Sprintf("before %v, and %v", b.Fixed, b.Also)
	case b.Fixed != "":
		return fmt.Sprintf("before %v", b.Fixed)
	}
	return "all"
}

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
