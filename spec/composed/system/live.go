package system

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
)

// Atomic propositions for the liveness properties.
const (
	led        contract.Atoms = 1 << iota // a replica leads the latest epoch
	served                                // its controller is active, and has committed a metadata.version
	identified                            // every node knows the cluster id
)

// Atoms implements contract.LiveSystem. They concern only the nodes of this cluster.
func (s *System) Atoms(processes []*composed.Process, _ []*composed.Msg, _ *kraft.Ghost) contract.Atoms {
	set, latest := identified, kraft.Epoch(0)
	processes = slices.DeleteFunc(slices.Clone(processes), func(p *composed.Process) bool { return s.model.Foreign.Has(p.ID) })
	for _, p := range processes {
		latest = max(latest, p.Election.Epoch)
		set &^= identified.If(p.Node.Stage != clusterid.Known)
	}
	for _, p := range processes {
		if p.Role == kraft.Leader && p.Election.Epoch == latest {
			set |= led | served.If(p.Controller.Phase == bootstrap.Active && p.Contents(p.Known()).Version != bootstrap.NoContent)
		}
	}
	return set
}

// Liveness implements contract.LiveSystem.
func (s *System) Liveness() *contract.Liveness {
	l := &contract.Liveness{
		Atoms: []string{"led", "served", "identified"},
		Properties: []contract.LivenessProperty{
			{Name: "LeaderServes", Form: contract.EventuallyAlways, Q: served, Doc: "the leader serves in the end, with a committed metadata.version"},
			{Name: "IDLearned", Form: contract.EventuallyAlways, Q: identified, Doc: "every node knows the cluster id in the end"},
		},
		Finally:      contract.Finally{Always: led, Never: []contract.StepSet{{Lost: true}, module.Steps(kraft.ActionCrash, kraft.ActionAbandonSnapshot), module.Steps(composed.Disconnect)}},
		WithinBounds: true,
		Assumes:      "in the end a leader stays, no power, connection or response is lost, and no transfer is abandoned; each step that is possible again and again is taken",
	}
	optional := module.Steps(kraft.ActionCrash, kraft.ActionAbandonSnapshot, kraft.ActionTakeSnapshot, kraft.ActionAdvanceLogStart, kraft.ActionAppend,
		kraft.ActionBecomeProspective, kraft.ActionBecomeCandidate, kraft.ActionResign)
	optional.Actions = append(optional.Actions, module.Steps(kraft.ActionAddVoter).Actions...)
	optional.Actions = append(optional.Actions, module.Steps(composed.SendScan, composed.Disconnect, composed.DescribeQuorum, composed.Format, composed.SetAside).Actions...)
	for p := s.model.Controllers; p < s.model.Size(); p++ {
		for peer := range s.model.Controllers { // a scan tries each address
			steps := contract.StepSet{Actions: module.Steps(composed.SendScan).Actions, Processes: []int{p}, Mask: 0xff, Args: uint32(peer)}
			name := fmt.Sprintf("SendScan of %s to %s", kraft.ID(p+1), kraft.ID(peer+1))
			l.Fair = append(l.Fair, contract.Fairness{Name: name, Strong: true, Steps: []contract.StepSet{steps}})
		}
	}
	for a, name := range actionNames {
		if slices.Contains(optional.Actions, contract.ActionID(a)) || slices.Contains(unused, name) {
			continue
		}
		for p := range s.model.Size() {
			steps := contract.StepSet{Actions: []contract.ActionID{contract.ActionID(a)}, Processes: []int{p}}
			l.Fair = append(l.Fair, contract.Fairness{Name: name + " of " + kraft.ID(p+1).String(), Strong: true, Steps: []contract.StepSet{steps}})
		}
	}
	return l
}

// lives lists the liveness models.
var lives = []module.Live{
	{
		Name: "live-composed", Why: "a leader bootstraps, or takes over a bootstrap, and an observer learns its id from the log",
		Model: "five-concerns", Set: []module.Setting{{Name: "snapshots", Value: "0"}},
		Pin: module.LivePin{Distinct: 30908, Suffix: 29417, Fair: 20},
	},
	{
		Name: "live-foreign-voter", Why: "a leader bootstraps and an observer learns its id, while a voter of another cluster keeps asking",
		Model: "foreign-voter",
		Pin:   module.LivePin{Distinct: 152, Suffix: 142, Fair: 2},
	},
	{
		Name: "live-five-concerns", Why: "the same with a snapshot, from which the observer may learn its id",
		Model: "five-concerns", Deep: true,
		Pin: module.LivePin{Distinct: 248225, Suffix: 241281, Fair: 209},
	},
}
