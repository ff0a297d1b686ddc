package users

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
)

var bug = module.Bug[Rules]

// Mutations lists bugs in the code around a correct replica.
var Mutations = []module.Mutated[Rules]{
	bug("answered-by-offset", "a request succeeds when its offset is applied, whatever record is there", "a common slip",
		"A writes a client's record and is replaced. C commits another record at that offset. A applies it, and reports success.",
		"users-client", "CommittedIsTrue", 12, func(r *Rules) {
			r.Answer = func(n *Node) Answer {
				if n.Waiting.End > 0 && n.Applied >= kraft.Offset(n.Waiting.End) {
					return Committed
				}
				return NoAnswer
			}
		}),
	bug("deposed-means-failed", "a deposed leader reports a written request as failed", "a common slip",
		"A writes a client's record, C copies it and is elected. A reports that it failed, and C commits it.",
		"users-client", "FailedIsTrue", 7, func(r *Rules) {
			r.Answer = func(n *Node) Answer { return min(answer(n), Failed) }
		}),
	bug("applies-uncommitted", "a state machine applies the log to its end", "a common slip",
		"A applies a record that only it has, and that a later leader may replace.",
		"users-client", "StateIsReplay", 3, func(r *Rules) { r.ApplyBelow = func(n *Node) kraft.Offset { return n.Log.End() } }),
	bug("snapshot-without-sessions", "a snapshot omits the table of requests that were seen", "Ongaro 2014, 6.3",
		"A applies a request, takes a snapshot and restarts from it. The client repeats the request, and it takes effect again.",
		"users-repeat", "AppliedOnce", 14, func(r *Rules) {
			r.Capture = func(n *Node) State {
				s := n.State
				s.Session = 0
				return s
			}
		}),
	bug("leads-before-applied", "a listener is told that it leads when the epoch is committed, not when it has applied it", "KIP-595",
		"C is elected and commits its first record. Its listener starts to decide on a state that lacks A's last record.",
		"users-read", "LeaderCaughtUp", 11, func(r *Rules) { r.Announces = func(n *Node) bool { return n.HighWatermark > n.EpochStart } }),
	bug("calls-after-close", "a closed node goes on calling its state machine", "a common slip",
		"A is closed while its replica hands over leadership, and its listener is notified afterwards.",
		"users-shutdown", "QuietAfterShutdown", 4, func(r *Rules) { r.CallsMachine = func(*Node) bool { return true } }),
	bug("read-before-applied", "a confirmed read is served before the state machine reaches its offset", "Ongaro 2014, 6.4",
		"A commits a record and confirms a read. It serves the read from a state without that record.",
		"users-read", "ReadSeesWrites", 7, func(r *Rules) { r.MayServe = func(*Node) bool { return true } }),
	bug("damaged-vote-ignored", "an unreadable quorum-state file counts as a missing one", "Alagappan et al., FAST 2018",
		"A votes for B, and restarts without that vote. It votes for C in the same epoch, and both lead.",
		"users-damaged-vote", "ElectionSafety", 9, func(r *Rules) { r.RefusesDamagedVote = false }),
	bug("foreign-fetch-served", "a leader serves fetches of another cluster", "KAFKA-10817",
		"The leader of another cluster gets A's address. B fetches from it, adopts its epoch, and replaces its committed records by the other cluster's.",
		"users-takeover", "CommittedStable", 3, func(r *Rules) { r.ChecksCluster = func(k kraft.Kind) bool { return k != kraft.Fetch } }),
	bug("empty-log-needs-no-repair", "a start completes an install only if it finds the old log", "tikv 12618 is of this kind",
		"A start deletes the old log and crashes. The next one finds no log to delete, and starts with an empty log behind its snapshot.",
		"users-repair", "StartsContiguous", 17, func(r *Rules) { r.NeedsRepair = func(n *Node) bool { return n.Files == OldLog } }),
}
