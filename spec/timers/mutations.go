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
}
