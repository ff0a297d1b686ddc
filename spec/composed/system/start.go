package system

import (
	"slices"

	"github.com/quorate/quorate/spec/bootstrap"
	bootstrapsystem "github.com/quorate/quorate/spec/bootstrap/system"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// This file has the initial states.

// Init implements contract.System.
func (s *System) Init(yield func([]composed.Process, []composed.Msg, kraft.Ghost)) {
	s.replicas.Init(func(replicas []kraft.Replica, _ []kraft.Msg, g kraft.Ghost) {
		all := make([]composed.Process, len(replicas))
		for i := range replicas {
			all[i].Replica = replicas[i]
			s.begin(&all[i], i)
		}
		if s.model.NoElection || s.model.NoCommit {
			was := replicas[0]
			leads(&all[0].Replica)
			list := make([]*kraft.Replica, len(all))
			for i := range all {
				list[i] = &all[i].Replica
			}
			runner.Observe(&g, kraft.Quorum{Voters: s.model.ours()}, list, 0, &was)
		}
		s.removeUnstarted(all)
		for _, earlier := range s.model.earlierChoices() {
			all[len(all)-1].Earlier = earlier
			if !s.model.OtherCluster {
				yield(slices.Clone(all), nil, g)
				continue
			}
			for _, upgraded := range []bool{false, true} {
				yield(append(slices.Clone(all), s.otherLeader(upgraded)), nil, g)
			}
		}
	})
}

// earlierChoices returns the initial values of [Process.Earlier] for the last observer.
func (m *Model) earlierChoices() []composed.Earlier {
	switch {
	case !m.Earlier:
		return []composed.Earlier{composed.NotEarlier}
	case m.OtherCluster:
		return []composed.Earlier{composed.EarlierHere, composed.EarlierElsewhere}
	}
	return []composed.Earlier{composed.EarlierHere}
}

// removeUnstarted takes the unformatted observers out of a formed quorum: they have yet to fetch.
func (s *System) removeUnstarted(all []composed.Process) {
	if !s.model.Formed || !s.model.ClusterID {
		return
	}
	for i := s.model.Controllers; i < len(all); i++ {
		all[i].Replica = kraft.NewReplica(all[i].ID, all[i].Version)
		all[0].End[i] = kraft.Unknown
	}
}

// leads makes a replica leader of epoch 1, as if it had been elected.
func leads(r *kraft.Replica) {
	r.Role = kraft.Leader
	r.Election = kraft.Election{Epoch: 1, Leader: r.ID, Voted: r.ID}
	r.Stored = r.Election
	for i := range r.End {
		r.End[i] = kraft.Unknown
	}
}

// begin gives a process its initial files.
func (s *System) begin(p *composed.Process, i int) {
	m := s.model
	if m.Bootstraps && m.isController(p.ID) {
		c := &p.Controller
		f := bootstrapsystem.Formatted(s.ctx.Rules.Bootstrap, m.Files[min(i, len(m.Files)-1)])
		if m.beginsUnformatted(p.ID) {
			f = bootstrapsystem.Files{}
		}
		c.Legacy, c.Zero, c.Meta, c.FormatRun = f.Legacy, f.Zero, 1, 1
		if f.Zero != bootstrap.NoZero {
			c.HadZero, c.ZeroRun = bootstrap.Yes, 1
		}
		if f.Legacy != bootstrap.NoContent {
			c.HadLegacy = bootstrap.Yes
		}
		view := p.ControllerView()
		s.ctx.Controller.Start(&view, bootstrap.No)
		p.TakeController(view)
	}
	if !m.ClusterID {
		return
	}
	switch {
	case m.Foreign.Has(p.ID):
		p.Node = startedNode(clusterid.StaticVoter, clusterid.OfB)
		if m.ForeignLog {
			p.Log.Append(kraft.Run{Count: 1, Epoch: 1, Origin: composed.Foreigner})
			p.Disk, p.Election.Epoch, p.Stored.Epoch = p.Log, 1, 1
		}
	case !m.isController(p.ID):
		p.Node = startedNode(clusterid.Broker, clusterid.NoID)
	case i >= m.Controllers:
		p.Node = startedNode(clusterid.Observer, clusterid.NoID)
	case m.R2:
		p.Node = startedNode(clusterid.StaticVoter, clusterid.NoID)
	default:
		p.Node = startedNode(clusterid.StaticVoter, clusterid.OfA)
	}
}

// startedNode returns a running node that was formatted with an id, or has written its files without one.
func startedNode(role clusterid.Role, id clusterid.ID) clusterid.Node {
	n := clusterid.Node{Role: role, Endpoints: 1, Stage: clusterid.Known, Mem: id}
	meta := clusterid.Meta{Form: clusterid.ByFormat, ID: id}
	if id == clusterid.NoID {
		n.Stage, meta.Form = clusterid.Unknown, clusterid.ByNode
	}
	for d := range clusterid.MaxDirs {
		n.Draws++
		meta.Dir = n.Draws
		n.Meta[d], n.Disk[d] = meta, meta
	}
	return n
}
