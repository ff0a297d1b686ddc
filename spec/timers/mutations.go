package timers

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
)

var bug = module.Bug[Rules]

// Mutations lists the bugs that only a timed model reveals.
var Mutations = []module.Mutated[Rules]{
	bug("lease-from-response", "a lease starts when the response arrives, not when the heartbeat was sent", "Ongaro 2014, 6.4.1",
		"B confirms A, and the response is late. B's promise ends before A's lease does, and another leader is elected while A serves reads.",
		"timers-lease", "LeaseExclusive", 74, func(r *Rules) { r.LeaseLeft = func(lease, _ uint8) uint8 { return lease } }),
	bug("idle-leader-is-lost", "only a response with records resets the fetch timer", "a common slip",
		"A has nothing new, so its followers time out although it responds to every fetch.",
		"timers-prevote", "FollowerStays", 38, func(r *Rules) {
			r.Replica.Hears = func(_ kraft.Error, records kraft.Offset) bool { return records > 0 }
		}),
	bug("candidate-waits", "a candidate's timer never fires", "a common slip",
		"The leader stops, the two others split the vote, and neither tries again.",
		"timers-failover", "LeaderInTime", 154, func(r *Rules) {
			clean := r.Replica.MayStand
			r.Replica.MayStand = func(r *kraft.Replica) bool { return clean(r) && r.Role != kraft.Candidate }
		}),
	bug("follower-grants-pre-vote", "a follower grants pre-votes although it fetches from its leader", "KIP-996",
		"A voter loses its link to the leader. The other follower grants its pre-vote, so it raises the epoch of a working quorum.",
		"timers-prevote", "LeaderStays", 46, grantsPreVotes(kraft.Follower)),
	bug("leader-grants-pre-vote", "a leader grants pre-votes", "KIP-996",
		"A follower pauses and times out. Its leader grants the pre-vote, which completes a majority.",
		"timers-stall", "LeaderStays", 6, grantsPreVotes(kraft.Leader)),
	bug("pre-votes-not-needed", "a prospective voter stands without a majority of pre-votes", "KIP-996",
		"A follower pauses and times out, and raises the epoch at once.",
		"timers-stall", "LeaderStays", 3, func(r *Rules) {
			clean := r.Replica.VotesSuffice
			r.Replica.VotesSuffice = func(c *kraft.Ctx, r *kraft.Replica) bool { return r.Role == kraft.Prospective || clean(c, r) }
		}),
	bug("check-quorum-wants-all", "a leader resigns unless all voters fetch from it", "a common slip",
		"One link fails, and the leader resigns although the other follower keeps fetching.",
		"timers-prevote", "LeaderStays", 57, func(r *Rules) {
			r.Replica.KeepsQuorum = func(c *kraft.Ctx, r *kraft.Replica, fetching kraft.Set) bool { return fetching.With(r.ID) == c.Voters }
		}),
	bug("no-check-quorum", "a leader that has lost its majority never resigns", "KAFKA-15489",
		"The leader still reaches one follower, which therefore refuses its pre-vote to the only voter that could win.",
		"timers-partial", "LeaderInTime", 402, func(r *Rules) { r.Replica.MayResign = func(*kraft.Replica) bool { return false } }),
	bug("check-quorum-counts-first-voters", "check-quorum counts the initial voters, not the current ones", "a common slip",
		"The sole voter A adds B. The fetches of B do not count, so A resigns.",
		"timers-grow", "LeaderStays", 39, func(r *Rules) {
			r.Replica.KeepsQuorum = func(c *kraft.Ctx, r *kraft.Replica, fetching kraft.Set) bool {
				return (fetching.With(r.ID) & c.Voters).Len() > c.VoterSet(r).Len()/2
			}
		}),
	bug("removed-leader-keeps-quorum", "a leader that is no longer a voter counts itself for check-quorum", "KAFKA-16531",
		"A removes itself and loses its link to one of the two other voters. It cannot commit, but the other's fetches keep it leading.",
		"timers-change", "LeaderGivesUp", 144, func(r *Rules) {
			r.Replica.KeepsQuorum = func(c *kraft.Ctx, r *kraft.Replica, fetching kraft.Set) bool {
				return fetching.With(r.ID).Len() > c.VoterSet(r).Len()/2
			}
		}),
	bug("removed-leader-resigns-early", "a leader resigns before its removal is committed", "KIP-853",
		"A removes itself and resigns at once, although both other voters follow it and lack the record.",
		"timers-change", "LeaderStays", 2, func(r *Rules) {
			r.Replica.IsRemoved = func(c *kraft.Ctx, r *kraft.Replica) bool { return !c.IsVoter(r) }
		}),
}

// grantsPreVotes makes the replicas in a role grant pre-votes as unattached ones do.
func grantsPreVotes(role kraft.Role) func(*Rules) {
	return func(r *Rules) {
		clean := r.Replica.MayGrant
		r.Replica.MayGrant = func(c *kraft.Ctx, r *kraft.Replica, m *kraft.Msg) bool {
			voter := *r
			if m.PreVote && voter.Role == role {
				voter.Role = kraft.Unattached
			}
			return clean(c, &voter, m)
		}
	}
}
