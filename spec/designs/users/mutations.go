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
		"users-repeat", "AppliedOnce", 16, func(r *Rules) {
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
		"users-repair", "StartsContiguous", 19, func(r *Rules) { r.NeedsRepair = func(n *Node) bool { return n.Files == OldLog } }),
	bug("snapshot-omits-keys", "a snapshot lacks a part of the machine's state", "a common slip",
		"A applies a record and takes a snapshot without its key. A node that loads the snapshot lacks the key.",
		"users-snapshot", "StateIsReplay", 5, func(r *Rules) {
			r.Capture = func(n *Node) State {
				s := n.State
				s.Keys = 0
				return s
			}
		}),
	bug("queued-again", "a leader that is elected again writes a request that it had written before", "a common slip",
		"A writes a client's record, resigns and is elected again. It writes the unanswered request once more, and commits both records.",
		"users-shutdown", "WrittenOnce", 12, func(r *Rules) {
			r.Requeues = func(n *Node) bool { return n.Role == kraft.Leader && n.Waiting.Epoch != n.Election.Epoch }
		}),
	bug("duplicate-before-commit", "a retry is told that the voter exists, although its addition is not committed", "a common slip",
		"A writes the addition of B, and the request times out. Its retry gets DUPLICATE_VOTER, which the sender takes for success. A later leader may drop the record.",
		"users-join", "ChangeIsTrue", 4, func(r *Rules) { r.ReportsFulfilled = func(*Node) bool { return true } }),
	bug("change-outlives-leadership", "a deposed leader answers its pending voter change when that offset is committed", "a common slip",
		"A writes the removal of B and is replaced. C commits another record at that offset, and A reports that B is removed.",
		"users-voters-deposed", "ChangeIsTrue", 10, func(r *Rules) { r.KeepsChange = true }),
	bug("timeout-ends-change", "a leader takes the next voter change once the last request has timed out", "a common slip",
		"A writes a change, whose request times out before it is committed. A writes a second one.",
		"users-voters", "OneChangeAtATime", 4, func(r *Rules) { r.MayBegin = func(n *Node, _ ChangeFlags) bool { return !n.Change.pending() } }),
	bug("removal-during-probe", "a removal does not wait for a pending addition", "a common slip",
		"A probes C before adding it, and meanwhile writes its own removal. The probe ends, and A writes the addition too.",
		"users-voters", "OneChangeAtATime", 3, func(r *Rules) {
			r.MayBegin = func(n *Node, kind ChangeFlags) bool {
				return votersCommitted(n) && (kind == Remove || !n.Change.pending())
			}
		}),
	bug("join-answered-at-commit", "a leader answers a joiner only when its addition is committed", "KIP-1186",
		"B asks the sole voter A to add it. The commit needs B's fetch, but B waits for the answer on its only connection.",
		"users-join", "JoinCanCommit", 3, func(r *Rules) { r.AnswersJoinAtOnce = false }),
	bug("removed-voter-joins", "a removed voter joins again at once", "KAFKA-19850",
		"An operator removes B. B reads its removal, finds that it is no voter, and asks to be added.",
		"users-join", "RemovedStaysOut", 8, func(r *Rules) { r.MayJoin = func(*Node) bool { return true } }),
}
