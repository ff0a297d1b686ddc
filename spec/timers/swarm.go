package timers

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft/system"
)

// swarm combines the faults of this module. The timeouts leave room for the delays and the drift.
var swarm = module.Swarm{
	Base: "timers-failover", Models: 40, Behaviours: 3, Depth: 600,
	Features: withDrafts([][]string{
		{"fetch-timeout=7 election-timeout=4 deadline=70 epochs=30"},
		{"voters=2", "voters=3", "voters=3", "voters=4", "voters=5"},
		{"formed=1", "formed=0"},
		{"pre-vote=0", "pre-vote=1", "pre-vote=1"},
		{"records=0", "records=1", "records=3"},
		{"crashes=0", "crashes=1", "crashes=2"},
		{"stays-down=0", "stays-down=1"},
		{"cuts=0", "cuts=1 pre-vote=1", "cuts=3 pre-vote=1"}, // without Pre-Vote, a replica that is cut off from the leader deposes it
		{"delays=0 max-delay=0", "delays=1 max-delay=1", "delays=2 max-delay=2"},
		{"drift=0", "drift=1"},
		{"lease=0", "lease=5"},
		{"fast-failover=0", "fast-failover=0", "fast-failover=1 pre-vote=1"},
		{"stalls=0", "stalls=0", "stalls=2 pre-vote=1"},
		{"resignations=0", "resignations=0", "resignations=2"},
		{"changes=0", "changes=0", "changes=2 lease=0", "changes=3 lease=0 voters=1 observers=2", "changes=3 lease=0 voters=3 observers=2"},
	}),
}

// withDrafts lets half of the models have the drafts' switches, if there are any.
func withDrafts(features [][]string) [][]string {
	if _, switches := system.ConstantsOfKIPs(); len(switches) > 0 {
		return append(features, []string{"drafts=0", "drafts=1"})
	}
	return features
}
