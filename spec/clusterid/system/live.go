package system

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/clusterid"
)

// This file has the liveness properties, which concern the first node.

// Atomic propositions about the first node.
const (
	isKnown    contract.Atoms = 1 << iota // the node has an id
	isUnknown                             // the node runs without an id
	isOut                                 // the node has exited with an error, or never ran
	isAway                                // the node is not a voter, and its endpoints belong to another cluster
	isIntact                              // the cluster id in its meta.properties files has never changed
	isReplaced                            // its metadata directory was replaced
)

var atomNames = []string{"known", "unknown", "out", "away", "intact", "replaced"}

// Liveness implements liveness.Spec. It returns nil, since each of [Lives] has its own.
func (m *machine) Liveness() *contract.Liveness { return nil }

// Atoms implements liveness.Spec.
func (m *machine) Atoms(s *clusterid.State) (set contract.Atoms) {
	n := &s.N[0]
	switch n.Stage {
	case clusterid.Known:
		set |= isKnown
		set |= isAway.If(n.Endpoints == atB && n.Mem == clusterid.OfA && n.Role <= clusterid.Observer)
	case clusterid.Unknown:
		set |= isUnknown
	case clusterid.Exited, clusterid.Down:
		set |= isOut
	}
	set |= isIntact.If(n.Meta[clusterid.MetadataDir].ID == clusterid.OfA && n.Meta[clusterid.DataDir].ID == clusterid.OfA)
	set |= isReplaced.If(n.Lost == clusterid.Yes)
	return set
}

// steady assumes that the node and its cluster act fairly, and that power losses, leader changes and snapshots
// eventually stop.
func steady(bounds []contract.Bound, stop []clusterid.Action, deadlines bool, properties ...contract.LivenessProperty) *contract.Liveness {
	l := &contract.Liveness{
		Atoms: atomNames, Properties: properties,
		Fair: module.Fair(1, clusterid.Start, clusterid.WriteMeta, clusterid.FlushMeta, clusterid.SetMemory, clusterid.Adopt),
		Finally: contract.Finally{
			Never: []contract.StepSet{module.Steps(stop...)},
		},
		Assumes: "in the end no power is lost, no leader replaced and no snapshot taken; each step that stays possible is taken",
	}
	if deadlines {
		l.Fair = append(l.Fair, module.Fair(1, clusterid.Timeout)...)
		l.Assumes += ", and a deadline that is set passes"
	}
	for k := range clusterid.MaxClusters {
		fetch := module.Steps(clusterid.Fetch)
		fetch.Processes, fetch.Mask, fetch.Args = []int{0}, 0xff, uint32(k)
		l.Fair = append(l.Fair, contract.Fairness{Name: "Fetch from cluster " + clusterName(k), Steps: []contract.StepSet{fetch}})
		for _, a := range []clusterid.Action{clusterid.AppendNext, clusterid.AdvanceHighWatermark} {
			s := module.Steps(a)
			s.Processes = []int{1 + k}
			l.Fair = append(l.Fair, contract.Fairness{Name: a.String() + " of cluster " + clusterName(k), Steps: []contract.StepSet{s}})
		}
	}
	for i, b := range bounds {
		l.Limits = append(l.Limits, contract.StepLimit{Bound: boundNames[b], Steps: module.Steps(stop[i])})
	}
	return l
}

// Lives lists the liveness models. Each has one node.
var Lives = []module.Live{
	{
		Name: "live-cluster-id", Why: "a node without id, a cluster that has committed one, snapshots, and power that is lost",
		Model: "cluster-id-snapshot", Set: []module.Setting{{Name: "crashes", Value: "2"}, {Name: "failures", Value: "0"}, {Name: "timeouts", Value: "0"}},
		Pin: module.LivePin{Distinct: 8654, Suffix: 8654, Fair: 484},
		Liveness: steady([]contract.Bound{boundCrashes, boundSnapshots, boundEpochs}, []clusterid.Action{clusterid.Crash, clusterid.TakeSnapshot, clusterid.ChangeLeader}, false,
			contract.LivenessProperty{Name: "IDLearned", Form: contract.EventuallyAlways, Q: isKnown, Doc: "a node whose cluster has committed an id knows it in the end, for ever"}),
		Mutations: []module.LiveMutation{{ID: "snapshot-without-id", Property: "IDLearned", Stem: 7}},
	},
	{
		Name: "live-cluster-id-booting", Why: "a node without an id, and a cluster that has yet to write its id, over a change of leader",
		Model: "cluster-id-discovery", Set: []module.Setting{{Name: "crashes", Value: "1"}, {Name: "timeouts", Value: "0"}},
		Pin: module.LivePin{Distinct: 12604, Suffix: 12604, Fair: 91},
		Liveness: steady([]contract.Bound{boundCrashes, boundEpochs}, []clusterid.Action{clusterid.Crash, clusterid.ChangeLeader}, false,
			contract.LivenessProperty{Name: "IDLearned", Form: contract.EventuallyAlways, Q: isKnown, Doc: "a node whose cluster is to commit an id knows it in the end, for ever"}),
	},
	{
		Name: "live-cluster-id-none", Why: "a node whose cluster has a metadata.version from before ids",
		Model: "cluster-id-low", Set: []module.Setting{{Name: "upgrades", Value: "0"}, {Name: "epochs", Value: "2"}},
		Pin: module.LivePin{Distinct: 1330, Suffix: 1330, Fair: 6},
		Liveness: steady([]contract.Bound{boundEpochs}, []clusterid.Action{clusterid.ChangeLeader}, true,
			contract.LivenessProperty{Name: "UnknownEnds", Form: contract.LeadsTo, P: isUnknown, Q: isOut, Doc: "a node that runs without an id, in a cluster that has none, ends"}),
		Mutations: []module.LiveMutation{{ID: "no-deadline", Property: "UnknownEnds", Stem: 11}},
	},
	{
		Name: "live-cluster-id-wrong", Why: "a node with an id and no vote whose endpoints are of another cluster",
		Model: "cluster-id-wrong", Set: []module.Setting{{Name: "crashes", Value: "0"}, {Name: "snapshots", Value: "0"}, {Name: "moves", Value: "0"}},
		Pin: module.LivePin{Distinct: 389, Suffix: 389, Fair: 66},
		Liveness: steady([]contract.Bound{boundEpochs}, []clusterid.Action{clusterid.ChangeLeader}, true,
			contract.LivenessProperty{Name: "StrangerEnds", Form: contract.LeadsTo, P: isAway, Q: isOut | isIntact, Doc: "a node that another cluster refuses ends, its meta.properties as they were"}),
		Mutations: []module.LiveMutation{{ID: "no-deadline", Property: "StrangerEnds", Stem: 3}},
	},
	{
		Name: "live-cluster-id-replaced", Why: "a voter of a dynamic quorum whose metadata directory is replaced",
		Model: "cluster-id-replaced",
		Pin:   module.LivePin{Distinct: 3087, Suffix: 3087, Fair: 350},
		Liveness: steady([]contract.Bound{boundCrashes, boundLosses, boundLosses, boundEpochs}, []clusterid.Action{clusterid.Crash, clusterid.LoseDirectory, clusterid.LoseDisks, clusterid.ChangeLeader}, false,
			contract.LivenessProperty{Name: "ReplacedComesBack", Form: contract.LeadsTo, P: isReplaced, Q: isKnown, Doc: "a controller with a new metadata directory comes to run with its id, though nobody formats it"}),
	},
}
