package system

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// This file chooses the steps of a process, within the bounds of a model. Take decides whether each is enabled, and what it does.
// Checkpoints record steps by their position, so the order is fixed.

// Local implements contract.System.
func (s *System) Local(p *composed.Process, b contract.Budget, out *stepList) {
	if p.Other {
		return
	}
	if b == 0 {
		if s.model.Operator {
			s.offerOperator(p, out)
		}
		if p.Controls() {
			s.offerController(p, out)
		}
		if s.model.ClusterID {
			s.offerNode(p, out)
		}
	}
	if !s.ctx.Ready(p) && b != runner.BudgetCrashes {
		return
	}
	// One upgrade never follows another. This bounds the variants that drop a guard of that action.
	if b == 0 && s.model.ClusterID && composed.RecordIn(p.Log.LastRun()).Kind != composed.UpgradeRecord {
		s.try(p, nil, composed.UpgradeFeatures, composed.Args{}, out)
	}
	if b == 0 && s.model.ClusterID && p.Role == kraft.Leader {
		s.try(p, nil, composed.UpgradeFeatures, composed.Args{Mistaken: true}, out)
	}
	if b == runner.BudgetRecords && s.model.Downgrades { // a downgrade counts as a client's record
		s.try(p, nil, composed.DowngradeFeatures, composed.Args{}, out)
	}
	s.offerReplica(p, b, out)
}

// offerReplica offers each step that the model of the replicas has for p.
func (s *System) offerReplica(p *composed.Process, b contract.Budget, out *stepList) {
	list := s.emptyList()
	s.systemOf(p).Local(&p.Replica, b, list)
	out.Bounded |= list.Bounded
	for i := range list.List {
		offered := &list.List[i]
		switch a := kraft.ActionID(offered.Instance.Action); {
		case !s.model.permits(p.ID, a):
		case a.Stops():
			s.offerPowerLosses(p, offered, out)
		case s.tryOffered(p, nil, offered, composed.Args{}, out) && s.model.OtherCluster:
			s.misroute(p, out)
		}
	}
}

// offerPowerLosses offers a step that stops the replica with each way in which the controller and the node may lose data.
func (s *System) offerPowerLosses(p *composed.Process, offered *replicaStep, out *stepList) {
	ways, undoings := 1, 1
	if s.model.Bootstraps && p.Controls() {
		ways = bootstrap.Survivors
	}
	if s.model.ClusterID {
		undoings = 1 << clusterid.MaxDirs
	}
	for way := range ways {
		for undone := range undoings {
			s.tryOffered(p, nil, offered, composed.Args{Way: way, Undone: undone}, out)
		}
	}
}

func (s *System) offerController(p *composed.Process, out *stepList) {
	if !s.model.LazyStandbys || p.Role == kraft.Leader && s.model.Snapshots > 0 {
		s.try(p, nil, composed.Replay, composed.Args{}, out)
	}
	for _, a := range [...]composed.Action{composed.Claim, composed.StepDown, composed.Activate, composed.AppendChunk} {
		s.try(p, nil, a, composed.Args{}, out)
	}
	if s.model.Snapshots > 0 {
		s.try(p, nil, composed.DeleteZero, composed.Args{}, out)
	}
	if s.model.Snapshots > 0 && p.Controller.Legacy != bootstrap.NoContent {
		s.try(p, nil, composed.DeleteLegacy, composed.Args{}, out)
	}
}

func (s *System) offerNode(p *composed.Process, out *stepList) {
	if s.ctx.Scans(p) {
		s.offerScan(p, out)
		return
	}
	if n := &p.Node; n.Stage == clusterid.Known && n.Meta == n.Disk {
		return // none of these steps is enabled, and each would convert the log
	}
	for d := range clusterid.MaxDirs {
		s.try(p, nil, composed.WriteMeta, composed.Args{Directory: d}, out)
		s.try(p, nil, composed.FlushMeta, composed.Args{Directory: d}, out)
	}
	s.try(p, nil, composed.SetMemory, composed.Args{}, out)
	s.try(p, nil, composed.Adopt, composed.Args{}, out)
	s.try(p, nil, composed.Adopt, composed.Args{Mistaken: true}, out)
}

// offerScan offers the steps of a node that has neither an id nor a replica. It adopts an id as soon as it has read a
// committed one. Until then it asks for more, or loses its connection.
func (s *System) offerScan(p *composed.Process, out *stepList) {
	if s.try(p, nil, composed.Adopt, composed.Args{}, out) {
		return
	}
	for peer := range s.info.Processes {
		if s.model.answersAtAddress(peer) && peer != p.ID.Index() {
			s.try(p, nil, composed.SendScan, composed.Args{Peer: peer}, out)
		}
	}
	s.try(p, nil, composed.Disconnect, composed.Args{}, out)
}

func (s *System) offerOperator(p *composed.Process, out *stepList) {
	s.try(p, nil, composed.Format, composed.Args{}, out)
	s.try(p, nil, composed.SetAside, composed.Args{}, out)
	for peer := range s.model.Size() {
		if peer != p.ID.Index() && s.model.answersAtAddress(peer) {
			s.try(p, nil, composed.DescribeQuorum, composed.Args{Peer: peer}, out)
		}
	}
}

// Deliver implements contract.System.
func (s *System) Deliver(p *composed.Process, m *composed.Msg, out *stepList) {
	switch {
	case m.Purpose == composed.ForOperator && m.Response:
		s.try(p, m, composed.Format, composed.Args{}, out)
	case m.Purpose == composed.ForOperator:
		s.try(p, m, composed.DescribeQuorum, composed.Args{Peer: m.Src.Index()}, out)
	case m.Purpose == composed.ForScan && m.Response:
		s.try(p, m, composed.Read, composed.Args{}, out)
	case !s.ctx.ReachesReplica(p, m):
	case m.Response && s.try(p, m, composed.Disconnect, composed.Args{}, out):
	default:
		s.offerHandler(p, m, out)
	}
}

// offerHandler offers the steps in which a running replica handles a message, or refuses it.
func (s *System) offerHandler(p *composed.Process, m *composed.Msg, out *stepList) {
	seen := s.ctx.AsHandled(p, m)
	if s.model.LateObservers && seen.Src.Index() >= s.model.Voters && p.Latest().End == 0 {
		return
	}
	mayCountRefused := s.ctx.Rules.CountsRefused && !m.Response
	if !m.Response && !mayCountRefused && s.try(p, m, composed.Refuse, composed.Args{}, out) {
		return
	}
	list := s.emptyList()
	s.systemOf(p).Deliver(&p.Replica, &seen.Msg, list)
	out.Bounded |= list.Bounded
	for i := range list.List {
		offered := &list.List[i]
		if s.model.WholeFetches && offered.SendN > 0 && isPartial(&offered.Sends[0], &p.Log) {
			continue
		}
		if mayCountRefused && s.tryCountedRefusal(p, m, offered, out) {
			return
		}
		s.tryOffered(p, m, offered, composed.Args{}, out)
	}
}

// isPartial reports whether m is a Fetch response with some, but not all, of the following records of a log.
func isPartial(m *kraft.Msg, l *kraft.Log) bool {
	return m.Kind == kraft.Fetch && m.Records.End() > 0 && m.Offset+m.Records.End() < l.End()
}
