package system

import (
	"github.com/quorate/quorate/checker/contract"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
)

// Interchangeable implements contract.Symmetric. It divides KRaft's groups of replicas by the settings of their controllers
// and nodes.
func (s *System) Interchangeable() (groups [][]uint8) {
	m := s.model
	// These models name particular replicas in their initial states, their records or their addresses.
	if m.NoElection || m.NoCommit || m.Foreign != 0 || m.OtherCluster || m.SharesID || m.Earlier {
		return nil
	}
	type settings struct {
		replicaGroup                         int
		controller, unformatted              bool
		crashes, takesSnapshots, asksPreVote bool
		files                                bootstrapsystem.Files
	}
	groupOf := map[settings]int{}
	for g, replicas := range s.replicas.Interchangeable() {
		for _, i := range replicas {
			id := kraft.ID(i + 1)
			own := settings{
				replicaGroup: g, controller: m.isController(id), unformatted: m.beginsUnformatted(id),
				crashes: m.permits(id, kraft.ActionCrash), takesSnapshots: m.permits(id, kraft.ActionTakeSnapshot),
				asksPreVote: m.permits(id, kraft.ActionBecomeProspective),
			}
			if m.Bootstraps {
				own.files = m.Files[min(int(i), len(m.Files)-1)]
			}
			if _, ok := groupOf[own]; !ok {
				groupOf[own], groups = len(groups), append(groups, nil)
			}
			groups[groupOf[own]] = append(groups[groupOf[own]], i)
		}
	}
	return groups
}

// PermuteProcess implements contract.Symmetric.
func (s *System) PermuteProcess(perm contract.Perm, p *composed.Process) composed.Process {
	to := *p
	to.Replica = s.replicas.PermuteProcess(perm, &p.Replica)
	if p.Peer != 0 {
		to.Peer = composed.ConnectionTo(int(perm[p.Peer-1]))
	}
	return to
}

// PermuteMessage implements contract.Symmetric.
func (s *System) PermuteMessage(perm contract.Perm, m *composed.Msg) composed.Msg {
	to := *m
	to.Msg = s.replicas.PermuteMessage(perm, &m.Msg)
	return to
}

// PermuteGhost implements contract.Symmetric.
func (s *System) PermuteGhost(perm contract.Perm, g *kraft.Ghost) kraft.Ghost {
	return s.replicas.PermuteGhost(perm, g)
}
