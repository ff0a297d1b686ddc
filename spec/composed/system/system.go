package system

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	kraftsystem "github.com/quorate/quorate/spec/kraft/system"
)

var actionNames = composed.ActionNames()

type (
	stepList     = contract.Steps[composed.Process, composed.Msg]
	replicaSteps = contract.Steps[kraft.Replica, kraft.Msg]
)

// System adapts a model to the checker.
type System struct {
	model *Model
	ctx   composed.Ctx
	info  contract.Info
	// replicas lists the steps of a replica that may crash, and steady those of one that cannot.
	replicas, steady *kraftsystem.System

	// These are scratch space for one step.
	list           replicaSteps
	next           composed.Process
	outbox, unused composed.Outbox
}

// NewSystem returns the system for model m with rules r.
func NewSystem(m *Model, r *composed.Rules) *System {
	m = m.without()
	r.ClusterID.StaticMayDiscover = m.R2
	s := &System{model: m}
	variant := kraftsystem.Variant{Mutation: &kraft.Mutation{Override: func(to *kraft.Rules) { *to = *r.Spec }}}
	merged := m.Model
	merged.MergeFlush = true
	s.replicas, s.steady = kraftsystem.NewSystem(&m.Model, variant), kraftsystem.NewSystem(&merged, variant)
	s.ctx = m.context(r, s.replicas.ContextOf(kraftsystem.ReplicaA))
	s.info = *s.replicas.Info()
	s.info.Actions, s.info.Properties = actionNames, AllProperties
	s.info.Constants = []contract.Constant{{Name: "model", Value: m.constants()}}
	s.info.Legend = "[L1A begin1A version1A(zero)] is a log: the LeaderChange of A's epoch 1, then records of that epoch, with the source of the bootstrap records; V2(A, dir 1) is meta.properties of version 2 with cluster id A and directory id 1"
	s.info.Hides = slices.Concat(s.info.Hides, m.hides())
	s.info.AddedActions = slices.Concat(s.info.AddedActions, actionNames[composed.SendScan:])
	s.info.RuledOut = m.ruledOut()
	s.info.Correction, s.info.Superseded = m.correction(), m.Model.MergedFlushes(m.constants())
	if m.OtherCluster {
		s.info.Processes = append(slices.Clone(s.info.Processes), otherName)
		s.info.Legend += "; X leads another cluster, under A's node id and address"
	}
	format := s.info.FormatStep
	s.info.FormatStep = func(who int, i contract.Instance) string {
		a := composed.Action(i.Action)
		switch {
		case a == composed.Action(kraft.ActionSendFetch) && i.Args == toOther:
			return "SendFetch(to A, but it reaches X)"
		case a < composed.Replay:
			return format(who, i)
		case a == composed.SendScan || a == composed.DescribeQuorum:
			return fmt.Sprintf("%s(%s)", a, s.info.Processes[i.Args])
		case a == composed.WriteMeta || a == composed.FlushMeta:
			return fmt.Sprintf("%s(%s)", a, []string{"metadata directory", "data directory"}[i.Args])
		}
		return a.String()
	}
	return s
}

// context returns the context in which the processes of a model act.
func (m *Model) context(r *composed.Rules, ofReplicas kraft.Ctx) composed.Ctx {
	x := composed.Ctx{
		Rules: r, Replica: ofReplicas,
		Controller: bootstrap.Ctx{Rules: r.Bootstrap, Transactions: m.Transactions}, Node: clusterid.Ctx{Rules: r.ClusterID},
		Bootstraps: m.Bootstraps, ClusterID: m.ClusterID, R2: m.R2, Foreign: m.Foreign, OtherCluster: m.OtherCluster, SharesID: m.SharesID,
		Replicas: m.Size(), Controllers: kraft.All(m.Controllers) | m.Joiners,
	}
	if !m.Dynamic() {
		for id := range m.VoterSet().IDs {
			x.StaticVoters = append(x.StaticVoters, int32(id))
		}
	}
	return x
}

// systemOf returns the system that takes the steps of a process's replica.
func (s *System) systemOf(p *composed.Process) *kraftsystem.System {
	if s.model.permits(p.ID, kraft.ActionCrash) {
		return s.replicas
	}
	return s.steady
}

// Context returns the context in which the system takes actions.
func (s *System) Context() composed.Ctx { return s.ctx }

// Info implements contract.System.
func (s *System) Info() *contract.Info { return &s.info }

// Network implements contract.System.
func (s *System) Network(m *composed.Msg, out *contract.Fates[composed.Msg]) {
	list := contract.Fates[kraft.Msg]{}
	s.replicas.Network(&m.Msg, &list)
	for _, from := range list.List {
		to := contract.Fate[composed.Msg]{Instance: from.Instance, Budget: from.Budget, N: from.N}
		for i := range from.N {
			to.Becomes[i] = *m
			to.Becomes[i].Msg = from.Becomes[i]
		}
		out.List = append(out.List, to)
	}
}

// Route implements contract.System.
func (s *System) Route(m *composed.Msg) contract.Route {
	switch {
	case m.Elsewhere && !m.Response:
		return contract.Route{Dst: uint8(s.model.Size()), Immediate: true}
	case m.Elsewhere || m.Purpose != composed.ForReplica: // the sender waits, and the receiver does not change
		return contract.Route{Dst: uint8(m.Dst.Index()), Immediate: true}
	}
	return s.replicas.Route(&m.Msg)
}

// Observe implements contract.System.
func (s *System) Observe(g *kraft.Ghost, v *contract.View[composed.Process]) contract.Props {
	old, now := &v.Old.Replica, &v.P[v.Actor].Replica
	if s.ctx.OfOtherCluster(now) {
		return 0
	}
	replicas := make([]*kraft.Replica, 0, contract.MaxProcesses)
	for i, p := range v.P[:v.N] {
		r := &p.Replica
		if i != v.Actor && s.model.staysObserver(r.ID) {
			continue
		}
		if s.ctx.OfOtherCluster(r) { // it holds nothing of this cluster
			r = &kraft.Replica{ID: r.ID, NewDirectory: r.NewDirectory}
		}
		replicas = append(replicas, r)
	}
	quorum := kraft.Quorum{Voters: s.model.ours(), Dynamic: s.model.Dynamic()}
	bad := inherit(g.Violated(quorum, replicas, old, now))
	g.Note(quorum, replicas, old, now)
	return bad | composed.CommittedByMajority.If(bad&kraft.HwSound != 0 && now.HighWatermark > 0)
}

// CheckOne implements contract.System.
func (s *System) CheckOne(p *composed.Process, g *kraft.Ghost) contract.Props {
	bad := s.ctx.CheckOne(p, g)
	if !s.ctx.OfOtherCluster(&p.Replica) && !s.model.Foreign.Has(p.ID) {
		bad |= inherit(runner.ViolatedBy(&p.Replica, g))
	}
	return bad
}

// CheckPair implements contract.System.
func (s *System) CheckPair(a, b *composed.Process) contract.Props {
	bad := s.ctx.CheckPair(a, b)
	isOurs := func(p *composed.Process) bool { return !s.ctx.HasJoinedOther(p) && !s.model.Foreign.Has(p.ID) }
	if isOurs(a) && isOurs(b) {
		bad |= inherit(kraft.ViolatedByPair(&a.Replica, &b.Replica))
	}
	return bad
}

// Outline implements contract.Outliner.
func (s *System) Outline(p *composed.Process, of contract.Sight) composed.Process {
	if of == contract.SightWatched && s.model.staysObserver(p.ID) {
		return composed.Process{ID: p.ID}
	}
	replica := s.replicas.Outline(&p.Replica, of)
	if of == contract.SightActing && s.model.Operator {
		replica.End = p.End // a log that is set aside counts as a lost disk
	}
	if of != contract.SightChecked {
		return composed.Process{Replica: replica}
	}
	seen := *p
	seen.Replica = replica
	seen.ID, seen.Election, seen.NewDirectory = p.ID, p.Election, p.NewDirectory
	seen.Scan, seen.Peer, seen.Losses = composed.Scan{}, 0, p.Losses
	return seen
}
