package system

import (
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

// This file has the initial state of the second cluster, and the requests that the network carries there.

// otherName is the name of that voter's process, which follows the replicas.
const otherName = "X"

// toOther is the parameter of a SendFetch that arrives there. It is the id of no replica.
const toOther = kraft.MaxReplicas + 1

// otherLeader returns the voter of the second cluster. Its log has the id B only after an upgrade.
func (s *System) otherLeader(upgraded bool) composed.Process {
	p := composed.Process{Replica: kraft.NewReplica(kraftsystem.ReplicaA, 0), Other: true}
	write := func(kind kraft.RecordKind, voters kraft.Set) {
		p.Log.Append(kraft.Run{Count: 1, Epoch: 1, Origin: composed.Foreigner, Kind: kind, Voters: voters})
	}
	write(kraft.LeaderChange, 0)
	if s.model.Dynamic() {
		write(kraft.KRaftVersion, 0)
		write(kraft.KRaftVoters, kraftsystem.JustA)
		p.Voters = kraftsystem.JustA
	}
	write(composed.Record{Kind: composed.WholeRecord, Source: bootstrap.OfLegacy}.Pack(), 0)
	if upgraded {
		write(composed.Record{Kind: composed.UpgradeRecord, ID: clusterid.OfB}.Pack(), 0)
	}
	leads(&p.Replica)
	p.Disk, p.HighWatermark, p.LeaderChangeWritten = p.Log, p.Log.End(), true
	p.Node = startedNode(clusterid.StaticVoter, clusterid.OfB)
	return p
}

// answersAtAddress reports whether a process is a controller, and so may be behind one of a node's addresses.
func (m *Model) answersAtAddress(process int) bool {
	return process == m.Size() || m.isController(kraft.ID(process+1))
}

// misroute replaces the last step, if it is a fetch of an unformatted node, by one for each cluster that it may reach.
func (s *System) misroute(p *composed.Process, out *stepList) {
	last := len(out.List) - 1
	step := out.List[last]
	m := &step.Sends[0]
	if step.SendN == 0 || m.Kind != kraft.Fetch || !s.model.beginsUnformatted(p.ID) {
		return
	}
	if p.Earlier == composed.EarlierElsewhere {
		out.List = out.List[:last]
	}
	if m.Dst == kraftsystem.ReplicaA && p.Earlier != composed.EarlierHere {
		m.Elsewhere, step.Instance.Args = true, toOther
		out.List = append(out.List, step)
	}
}
