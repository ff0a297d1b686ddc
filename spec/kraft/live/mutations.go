package live

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
)

// LivenessMutation is a bug that violates no safety property but stops all or part of the cluster from making
// progress. A liveness model catches it with a lasso.
type LivenessMutation struct {
	// Mutation names the liveness model and property. Its Steps, Action and Guard fields are unused.
	kraft.Mutation
	// Stem and Cycle are the pinned lengths of the lasso. A Cycle of 0 means that no further step happens.
	Stem, Cycle int
}

// LivenessMutations lists all liveness mutations.
var LivenessMutations = []LivenessMutation{
	{
		ID: "etcd-8243", Title: "a pre-vote of an older epoch is dropped, not answered",
		Source: "etcd 8243, 8501; canonical/raft 279",
		Story: "B and C have moved to a newer epoch that A does not know. A requests their pre-votes and gets no response, so it never learns of that epoch, " +
			"repeats its requests forever, and never becomes a candidate. B and C cannot reach a majority of pre-votes without A either.",
		Override: func(r *kraft.Rules) {
			r.AnswersStale = func(_ *kraft.Replica, m *kraft.Msg) bool { return !m.PreVote }
		},
		Model: "live-prevote", Property: "PreVoteEnds",
		Stem: 7, Cycle: 4,
	},
	{
		ID: "newer-epoch-not-heeded", Title: "a nominee ignores the epoch in a response that refuses its vote",
		Source: "a common slip; the other half of etcd 8243",
		Story:  "A asks in an old epoch, and B's answer names the newer one. A only counts that the vote was not granted, and asks in the old epoch again.",
		Override: func(r *kraft.Rules) {
			r.Heeds = func(_ *kraft.Ctx, r *kraft.Replica, _ *kraft.Msg) bool { return r.Role != kraft.Prospective }
		},
		Model: "live-prevote", Property: "PreVoteEnds",
		Stem: 7, Cycle: 4,
	},
	{
		ID: "stuck-in-prospective", Title: "a prospective voter that cannot win never returns to its previous role",
		Source: "the public TLA+ specification of KIP-996, fixed in kafka-tlaplus b0b4d41, 421f170, 42dd2f4",
		Story:  "C's fetch timer fires once, although its leader is healthy. The others still hear from the leader and refuse their pre-votes. C stays prospective and never fetches again.",
		Override: func(r *kraft.Rules) {
			r.MayAbandon = func(*kraft.Replica) bool { return false }
		},
		Model: "live-prevote", Property: "NotProspectiveForEver.B",
		Stem: 6, Cycle: 0,
	},
	{
		ID: "etcd-8334", Title: "a replica that knows a leader refuses pre-votes, even if it no longer hears from that leader",
		Source: "etcd 8334",
		Story:  "The leader is gone, and the timers of both other voters have fired. Each still remembers the leader and therefore refuses the other, so no leader is elected.",
		Override: func(r *kraft.Rules) {
			clean := r.MayGrant
			r.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				return clean(c, r, m) && !(m.PreVote && r.Election.Leader != kraft.Nobody)
			}
		},
		Model: "live-crash", Property: "LeaderElectedAndStays",
		Stem: 8, Cycle: 6,
	},
	{
		ID: "follower-refuses-for-ever", Title: "a follower refuses every pre-vote",
		Source: "KIP-996: a follower refuses only while it has fetched from its leader",
		Story:  "A asks for a pre-vote whenever C is between two attempts of its own, as a follower of the leader that is gone. C refuses as all followers do.",
		Override: func(r *kraft.Rules) {
			clean := r.MayGrant
			r.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				return clean(c, r, m) && r.Role != kraft.Follower
			}
		},
		Model: "live-crash", Property: "LeaderElectedAndStays",
		Stem: 8, Cycle: 5,
	},
	{
		ID: "candidate-never-gives-up", Title: "a candidate without a majority does not stand again",
		Source: "a common slip: the timer is armed for followers only",
		Story:  "The votes of an epoch are split. A has asked every voter, and waits forever for votes that are already cast.",
		Override: func(r *kraft.Rules) {
			clean := r.MayStand
			r.MayStand = func(r *kraft.Replica) bool { return clean(r) && r.Role != kraft.Candidate }
		},
		Model: "live-old", Property: "LeaderElectedAndStays",
		Stem: 3, Cycle: 0,
	},
	{
		ID: "follower-never-gives-up", Title: "the fetch timer of a follower never fires",
		Source: "a common slip: a failed fetch also resets the timer",
		Story:  "The leader crashes, and its followers keep fetching from it.",
		Override: func(r *kraft.Rules) {
			clean := r.MayStand
			r.MayStand = func(r *kraft.Replica) bool { return clean(r) && r.Role != kraft.Follower }
		},
		Model: "live-crash", Property: "LeaderElectedAndStays",
		Stem: 7, Cycle: 0,
	},
	{
		ID: "errors-begin-timer-anew", Title: "any response resets a follower's fetch timer, even an error",
		Source: "a common slip: the timer is reset when a response arrives, before the response is checked",
		Story:  "B has resigned, and responds to each of A's fetches that it is not the leader. Each response resets A's timer, so A fetches forever and never becomes a candidate.",
		Override: func(r *kraft.Rules) {
			r.Hears = func(kraft.Error, kraft.Offset) bool { return true }
		},
		Model: "live-append", Property: "LeaderElectedAndStays",
		Stem: 5, Cycle: 0,
	},
	{
		ID: "records-begin-timer-anew", Title: "only a response with records resets a follower's fetch timer",
		Source: "a common slip: an empty response is treated as no response",
		Story:  "A is a healthy leader with no new records. B and C are caught up, treat its empty responses as silence, and keep requesting pre-votes instead of fetching.",
		Override: func(r *kraft.Rules) {
			r.Hears = func(_ kraft.Error, records kraft.Offset) bool { return records > 0 }
		},
		Model: "live-prevote", Property: "LeaderElectedAndStays",
		Stem: 12, Cycle: 4,
	},
	{
		ID: "KAFKA-15489", Title: "a leader that is cut off from the majority never gives up",
		Source: "KAFKA-15489",
		Story:  "A leads, and both other voters go down. A keeps leading but can never commit the records that it has accepted, so its clients wait forever.",
		Override: func(r *kraft.Rules) {
			r.MayResign = func(*kraft.Replica) bool { return false }
		},
		Model: "live-cut-off", Property: "CutOffLeaderGivesUp",
		Stem: 9, Cycle: 0,
	},
	{
		ID: "resigned-leader-stays", Title: "a leader that has resigned never leaves its epoch",
		Source: "KIP-996: a resigned leader becomes unattached in the next epoch when its election timer fires",
		Story:  "A resigns, and the others do not stand before it. It may neither lead nor follow in its epoch, and waits for somebody to begin another.",
		Override: func(r *kraft.Rules) {
			r.MayLeave = func(*kraft.Replica) bool { return false }
		},
		Model: "live-prevote", Property: "LeaderElectedAndStays",
		Stem: 6, Cycle: 0,
	},
	{
		ID: "high-watermark-not-told", Title: "fetch responses carry no high watermark",
		Source: "MongoDB's commit point series, 2016 to 2019; KIP-1166 is its milder form",
		Story:  "Followers have every record, and never learn that any of them is committed.",
		Override: func(r *kraft.Rules) {
			r.Tells = func(*kraft.Replica, *kraft.Msg) kraft.Offset { return kraft.Unknown }
		},
		Model: "live-old", Property: "CatchesUp",
		Stem: 10, Cycle: 0,
	},
	{
		ID: "KIP-1166-for-ever", Title: "followers hear a high watermark only with new records",
		Source: "KIP-1166, if parked fetches never timed out",
		Story:  "The last record of an idle log is committed, and only its leader knows.",
		Override: func(r *kraft.Rules) {
			r.Tells = func(r *kraft.Replica, m *kraft.Msg) kraft.Offset {
				if m.Offset == r.Log.End() {
					return kraft.Unknown
				}
				return r.HighWatermark
			}
		},
		Model: "live-old", Property: "CatchesUp",
		Stem: 10, Cycle: 0,
	},
	{
		ID: "fetch-not-repeated", Title: "a follower whose fetch was answered does not fetch again",
		Source: "etcd-io/raft, inflight bytes that were never given back (2023)",
		Story:  "B fetches once. The records that it received are never acknowledged, so the high watermark does not move.",
		Override: func(r *kraft.Rules) {
			clean := r.MayAcknowledge
			r.MayAcknowledge = func(r *kraft.Replica) bool { return clean(r) && !r.HasFetched }
		},
		Model: "live-old", Property: "AppendEnds",
		Stem: 8, Cycle: 0,
	},
	{
		ID: "no-truncation-stuck", Title: "a follower that is told it has diverged does not truncate",
		Source: "a common slip",
		Story:  "A keeps a record that its leader never had, asks again from its own log end, and is told again, for ever.",
		Override: func(r *kraft.Rules) {
			r.TruncationPoint = func(r *kraft.Replica, _ *kraft.Msg) kraft.Offset { return r.Log.End() }
		},
		Model: "live-old", Property: "CatchesUp",
		Stem: 13, Cycle: 0,
	},
	{
		ID: "high-watermark-over-strict", Title: "the high watermark must pass the record after LeaderChange",
		Source: "the opposite mistake to KAFKA-12619",
		Story:  "A leader has its LeaderChange record on all replicas, and waits for a client before it takes it as committed.",
		Override: func(r *kraft.Rules) {
			r.MayExpose = func(r *kraft.Replica, hw kraft.Offset) bool { return hw > r.EpochStart+1 }
		},
		Model: "live-old", Property: "AppendEnds",
		Stem: 10, Cycle: 0,
	},
	{
		ID: "openraft-1246", Title: "a leader that has records already writes no LeaderChange",
		Source: "openraft 1246; jgroups-raft 30",
		Story:  "A is elected with records of an older epoch. Without a record of its own epoch it may not count them as committed, and it writes none before a client comes.",
		Override: func(r *kraft.Rules) {
			clean := r.WritesLeaderChange
			r.WritesLeaderChange = func(r *kraft.Replica) bool { return clean(r) && r.Log.End() == 0 }
		},
		Model: "live-old", Property: "AppendEnds",
		Stem: 14, Cycle: 0,
	},
	{
		ID: "KAFKA-19354", Title: "an observer ignores the leader that a response names",
		Source: "KAFKA-19354",
		Story:  "D fetches from a voter, which is not the leader and names the leader. D fetches from the voters again.",
		Override: func(r *kraft.Rules) {
			r.Heeds = func(c *kraft.Ctx, r *kraft.Replica, _ *kraft.Msg) bool { return c.IsVoter(r) }
		},
		Model: "live-observer", Property: "CatchesUp",
		Stem: 10, Cycle: 0,
	},
	{
		ID: "KAFKA-20514", Title: "an observer asks nobody but the leader it knows",
		Source: "KAFKA-20514",
		Story:  "D follows a leader that crashes for good. The others elect one, but D never asks them.",
		Override: func(r *kraft.Rules) {
			r.MayAsk = func(_ *kraft.Ctx, r *kraft.Replica, dst kraft.ID) bool {
				return r.Role == kraft.Unattached || dst == r.Election.Leader
			}
		},
		Model: "live-observer", Property: "CatchesUp",
		Stem: 14, Cycle: 0,
	},
	{
		ID: "NuRaft-112", Title: "a request that is lost keeps its connection busy for ever",
		Source: "ClickHouse/NuRaft 112; eBay/NuRaft 609",
		Story:  "A's request for the vote of C is lost, and A waits for the answer for ever. In the next epoch it needs that vote, and cannot ask for it.",
		Override: func(r *kraft.Rules) {
			r.TimesOut = func(*kraft.Replica) bool { return false }
		},
		Model: "live-lost-request", Property: "LeaderElectedAndStays",
		Stem: 9, Cycle: 0,
	},
	{
		ID: "KAFKA-17030", Title: "a voter without a leader waits to be told, and does not fetch",
		Source: "KAFKA-17030",
		Story:  "C is removed without learning of it, and then learns of a new epoch but not of its leader. The leader notifies only voters, and C, which considers itself a voter, waits forever.",
		Override: func(r *kraft.Rules) {
			clean := r.MayAsk
			r.MayAsk = func(c *kraft.Ctx, r *kraft.Replica, dst kraft.ID) bool {
				return clean(c, r, dst) && !(r.Role == kraft.Unattached && c.IsVoter(r))
			}
		},
		Model: "live-remove", Property: "CatchesUp",
		Stem: 10, Cycle: 0,
	},
	{
		ID: "KAFKA-16531", Title: "check-quorum counts a leader that has left the voter set",
		Source: "KAFKA-16531",
		Story:  "The voters are A, B and C. A removes itself, and one of the others goes down. A counts itself and the remaining follower, and keeps leading although it can never commit.",
		Override: func(r *kraft.Rules) {
			r.KeepsQuorum = func(c *kraft.Ctx, r *kraft.Replica, fetching kraft.Set) bool {
				voters := c.VoterSet(r)
				return (fetching & voters).Len() >= voters.Len()/2
			}
		},
		Model: "live-leader-leaves", Property: "CutOffLeaderGivesUp",
		Stem: 6, Cycle: 0,
	},
	{
		ID: "observer-refuses-for-ever", Title: "an observer that has fetched refuses pre-votes, as a voter does",
		Source: "Kafka's FollowerState.canGrantVote; docs/findings.md",
		Story:  "A adds C, and goes down when only B has the record. B needs C's pre-vote, but C considers itself an observer, so no timer makes it stop following A.",
		Override: func(r *kraft.Rules) {
			clean := r.MayGrant
			r.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
				return clean(c, r, m) && !r.HasFetched
			}
		},
		Model: "live-add", Property: "LeaderElectedAndStays",
		Stem: 5, Cycle: 3,
	},
	{
		ID: "removed-leader-stays", Title: "a leader keeps leading after its removal is committed",
		Source: "KIP-853: the removed leader resigns",
		Story:  "A removes itself and commits that. The voters keep fetching from it, so none of them ever leads.",
		Override: func(r *kraft.Rules) {
			r.IsRemoved = func(*kraft.Ctx, *kraft.Replica) bool { return false }
		},
		Model: "live-leader-removed", Property: "RemovedLeaderGivesUp",
		Stem: 6, Cycle: 0,
	},
}

// LivenessMutationNamed finds a liveness mutation by its id.
func LivenessMutationNamed(id string) (*LivenessMutation, bool) {
	return module.Named(LivenessMutations, func(mu *LivenessMutation) bool { return mu.ID == id })
}
