package catalogue

import (
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/system"
)

// swarm combines every constant of KRaft. It leaves out what is unsafe by design: old copies of disks, and lost
// disks of static voters.
var swarm = module.Swarm{
	Base: "single", Models: 240, Behaviours: 8, Depth: 120,
	Weights: map[string]float64{live.FaultsStop: 0, "Drop": 0.3},
	Features: withKIPs([][]string{
		{"voters=1", "voters=2", "voters=3", "voters=3", "voters=3", "voters=3", "voters=4", "voters=4", "voters=5", "voters=5"},
		{"observers=0", "observers=0", "observers=1", "observers=1", "observers=2"},
		{"epochs=1", "epochs=2", "epochs=3", "epochs=3", "epochs=4", "epochs=4", "epochs=4"},
		{"stand=any silent=none"},
		{"formed=true", "formed=true", "formed=false"},
		{"pre-vote=none", "pre-vote=none", "pre-vote=all", "pre-vote=all", "pre-vote=A"},
		{"immediate=all", "immediate=all", "immediate=all", "immediate=Vote,BeginQuorumEpoch,EndQuorumEpoch", "immediate=Vote,Fetch,FetchSnapshot", "immediate=BeginQuorumEpoch,Fetch", "immediate=none"},
		{"in-flight=1", "in-flight=2", "in-flight=3", "in-flight=4"},
		{"late=0", "late=1", "late=3"},
		{"records=0", "records=1", "records=2", "records=2"},
		{"reads=0", "reads=0", "reads=1", "reads=3 overlap-reads=true"},
		{"resignations=0", "resignations=0", "resignations=1", "resignations=2"},
		{"check-quorum=false", "check-quorum=true"},
		{"crashes=0 merge-flush=true", "crashes=0 merge-flush=false", "crashes=1 merge-flush=false", "crashes=3 merge-flush=false"},
		{"stays-down=false", "stays-down=true"},
		{"slow-flush=false", "slow-flush=false", "slow-flush=true"},
		{"snapshots=0", "snapshots=0", "snapshots=1", "snapshots=2 snapshot-parts=2", "snapshots=3"},
		{"", "", "", "", "removes=1", "adds=1", "adds=2", "removes=2", "adds=1 removes=1", "adds=1 updates=1", "removes=1 updates=1"},
		{"", "", "", "", "begins-static=true", "updates=1 adds=0 removes=1 lost-disks=1", "observers=0 updates=0 adds=1 removes=1 lost-disks=1 rejoins=true"},
		{"queue=false", "queue=false", "queue=true"},
		{"bootstrap=false", "bootstrap=true asks-others=true"},
		{"park=false", "park=false", "park=true"},
		{"pipeline=false", "pipeline=false", "pipeline=false", "pipeline=true"},
		{"settles=false", "settles=true"},
		{"omits-leader=false skips-epochs=false", "omits-leader=true skips-epochs=true"},
		{"slow-snapshots=false", "slow-snapshots=true"},
		{"lost-records=0", "lost-records=0", "lost-records=0", "lost-records=1", "lost-records=2 damaged=A"},
		{
			"", "", "", "", "", "", "", "",
			"start=diverged records=2", "start=diverged-twice records=2 epochs=4",
			"start=uncommitted-add observers=1 adds=1", "start=uncommitted-remove removes=1",
			"start=trimmed records=2 snapshots=3", "start=transfer records=2 snapshots=2 snapshot-parts=2",
			"start=new-disk records=2 removes=1 lost-disks=1", "start=stale-responses records=2 reads=3 late=3 in-flight=4",
			"start=refilled records=2 lost-records=2 late=3 in-flight=3",
		},
	}),
	Small: []module.Derived{
		settling("pre-vote=all epochs=1 stand=A records=1 snapshots=1 merge-flush=true"),   // a timer fires during a transfer
		settling("voters=2 observers=1 stand=A/C adds=1 crashes=1 omits-leader=true"),      // a new voter loses the record of its addition
		settling("stand=A/C removes=1 changing=A crashes=1"),                               // a leader crashes while it leaves
		settling("epochs=3 stand=A/A/A resignations=1 skips-epochs=true merge-flush=true"), // a leader skips epochs
	},
}

// settling returns a small formed quorum whose progress is checked in every state.
func settling(set string) module.Derived {
	return module.Derived{Base: "truncation", Set: set + " formed=true immediate=all settles=true"}
}

// withKIPs adds a feature for each budget and each switch that a KIP declares.
func withKIPs(features [][]string) [][]string {
	budgets, switches := system.ConstantsOfKIPs()
	for _, name := range budgets {
		features = append(features, []string{name + "=0", name + "=2"})
	}
	for _, name := range switches {
		features = append(features, []string{name + "=none", name + "=all", name + "=A"})
	}
	return features
}
