package composed

import (
	"errors"
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/bootstrap"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/kraft"
)

var errTooManyHeld = errors.New("too many snapshots for a state")

// Action identifies an action. The KRaft actions come first, followed by those of controllers and nodes.
type Action uint8

// Actions of controllers and nodes.
const (
	Replay Action = iota + Action(kraft.NumActions)
	Claim
	StepDown
	Activate
	AppendChunk
	DeleteZero
	WriteMeta
	FlushMeta
	SetMemory
	Adopt
	UpgradeFeatures
	Refuse
)

var actionNames = append(kraft.ActionNames(),
	"Replay", "Claim", "StepDown", "Activate", "AppendChunk", "DeleteZero", "WriteMeta", "FlushMeta", "SetMemory", "Adopt", "UpgradeFeatures", "Refuse",
)

// String returns the name of the action.
func (a Action) String() string { return actionNames[a] }

type (
	stepList     = contract.Steps[Process, Msg]
	replicaSteps = contract.Steps[kraft.Replica, kraft.Msg]
)

// System adapts a model to the checker.
type System struct {
	model    *Model
	rules    *Rules
	info     contract.Info
	replicas *kraft.System
	// steady runs the replicas that cannot crash.
	steady *kraft.System
	boot   bootstrap.Ctx
	ids    clusterid.Ctx
	list   replicaSteps
}

// newSystem returns the system for model m with rules r.
func newSystem(m *Model, r *Rules) *System {
	m = m.without()
	s := &System{model: m, rules: r, boot: bootstrap.Ctx{Rules: r.Bootstrap, Transactions: m.Transactions}, ids: clusterid.Ctx{Rules: r.ClusterID}}
	variant := kraft.Variant{Mutation: &kraft.Mutation{Override: func(to *kraft.Rules) { *to = *r.Spec }}}
	merged := m.Model
	merged.MergeFlush = true
	s.replicas, s.steady = kraft.NewSystem(&m.Model, variant), kraft.NewSystem(&merged, variant)
	s.info = *s.replicas.Info()
	s.info.Actions, s.info.Properties = actionNames, Properties
	s.info.Constants = []contract.Constant{{Name: "model", Value: m.constants()}}
	s.info.Legend = "[L1A begin1A version1A(zero)] is a log: the LeaderChange of A's epoch 1, then records of that epoch, with the source of the bootstrap records; V2(A, dir 1) is meta.properties of version 2 with cluster id A and directory id 1"
	s.info.Hides = append(append([]string(nil), s.info.Hides...), hides...)
	format := s.info.FormatStep
	s.info.FormatStep = func(who int, i contract.Instance) string {
		a := Action(i.Action)
		switch {
		case a < Replay:
			return format(who, i)
		case a == WriteMeta || a == FlushMeta:
			return fmt.Sprintf("%s(%s)", a, []string{"metadata directory", "data directory"}[i.Args])
		}
		return a.String()
	}
	return s
}

// systemOf returns the system that takes the steps of a process's replica.
func (s *System) systemOf(p *Process) *kraft.System {
	if s.model.permits(p.ID, kraft.ActionCrash) {
		return s.replicas
	}
	return s.steady
}

var hides = []string{
	"an INCONSISTENT_CLUSTER_ID response has no effect on its receiver, so it is not sent: the request is only consumed",
	"format, bootstrap.checkpoint's deletion, registrations, deadlines and lost disks are in the models of bootstrap and clusterid",
	"a node's replica takes no steps while the node writes its cluster id",
}

// Info implements contract.System.
func (s *System) Info() *contract.Info { return &s.info }

// Init implements contract.System.
func (s *System) Init(yield func([]Process, []Msg, kraft.Ghost)) {
	s.replicas.Init(func(replicas []kraft.Replica, _ []kraft.Msg, g kraft.Ghost) {
		all := make([]Process, len(replicas))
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
			g.Observe(kraft.Quorum{Voters: s.model.ours()}, list, 0, &was)
		}
		yield(all, nil, g)
	})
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
func (s *System) begin(p *Process, i int) {
	m := s.model
	if m.Bootstraps && i < m.Controllers {
		c := &p.Controller
		f := m.Files[min(i, len(m.Files)-1)]
		c.Legacy, c.Zero, c.Meta, c.FormatRun = f.Legacy, f.Zero, 1, 1
		if f.Zero != bootstrap.NoZero {
			c.HadZero, c.ZeroRun = 1, 1
		}
		view := p.controller()
		s.boot.Start(&view, 0)
		p.takeController(view)
	}
	if !m.ClusterID {
		return
	}
	n := &p.Node
	n.Role, n.Endpoints, n.Stage, n.Mem = clusterid.StaticVoter, 1, clusterid.Known, clusterid.OfA
	meta := clusterid.Meta{Form: clusterid.V1, ID: clusterid.OfA}
	switch {
	case m.Foreign.Has(p.ID):
		n.Mem, meta.ID = clusterid.OfB, clusterid.OfB
		if m.ForeignLog {
			p.Log.Append(kraft.Run{Count: 1, Epoch: 1, Origin: foreigner})
			p.Disk, p.Election.Epoch, p.Stored.Epoch = p.Log, 1, 1
		}
	case i >= m.Controllers:
		n.Role, n.Stage, n.Mem = clusterid.Broker, clusterid.Unknown, clusterid.NoID
		meta = clusterid.Meta{Form: clusterid.V2}
	}
	for d := range clusterid.MaxDirs {
		n.Draws++
		meta.Dir = n.Draws
		n.Meta[d], n.Disk[d] = meta, meta
	}
}

// add emits a step.
func (s *System) add(old, next *Process, a Action, arg int, out *stepList) {
	if next.Snapshots != old.Snapshots {
		next.hold(Contents{})
	}
	step := out.Add()
	step.Instance = contract.Instance{Action: contract.ActionID(a), Args: uint32(arg)}
	step.Next = *next
	step.Violated, step.Reached = s.checkStep(a, old, next)
}

// pass emits a step of the replica that leaves the process in state next.
func (s *System) pass(old, next *Process, from *contract.Step[kraft.Replica, kraft.Msg], out *stepList) {
	s.add(old, next, Action(from.Instance.Action), int(from.Instance.Args), out)
	step := &out.List[len(out.List)-1]
	step.Keep, step.Observe, step.SendN = from.Keep, from.Observe || kraft.Concerns(&old.Replica, &next.Replica), from.SendN
	step.Violated |= inherit(contract.PropSet{First: from.Violated, More: from.MoreViolated})
	step.Reached |= TransferOvertaken.If(from.Reached&kraft.TransferOvertaken != 0)
	for i := range from.SendN {
		m := Msg{Msg: from.Sends[i]}
		if !m.Response && s.model.ClusterID {
			m.ID = s.requestID(old)
		}
		if m.Kind == kraft.FetchSnapshot && m.Response && m.Records.End() > 0 {
			for _, c := range old.Held {
				if c.End != 0 && kraft.Offset(c.End) == m.Snapshot.End {
					m.Contents = c
				}
			}
		}
		step.Sends[i] = m
	}
}

// emptyList returns the reusable list for the replica's steps.
func (s *System) emptyList() *replicaSteps {
	s.list.List, s.list.Bounded = s.list.List[:0], 0
	return &s.list
}

// Local implements contract.System.
func (s *System) Local(p *Process, b contract.Budget, out *stepList) {
	if b == 0 {
		if p.controls() {
			s.control(p, out)
		}
		if s.model.ClusterID {
			s.discover(p, out)
		}
	}
	if !s.ready(p) && b != kraft.BudgetCrashes {
		return
	}
	if b == 0 {
		s.upgrade(p, out)
	}
	list := s.emptyList()
	s.systemOf(p).Local(&p.Replica, b, list)
	out.Bounded |= list.Bounded
	for i := range list.List {
		from := &list.List[i]
		next := *p
		next.Replica = from.Next
		a := kraft.ActionID(from.Instance.Action)
		if !s.model.permits(p.ID, a) {
			continue
		}
		switch a {
		case kraft.ActionAppend:
			if s.model.Bootstraps && (p.Controller.Phase != bootstrap.Active || !s.rules.MayAppend(p)) {
				continue // only the active controller serves clients
			}
		case kraft.ActionCrash:
			s.crash(p, from, out)
			continue
		case kraft.ActionRestart:
			s.restart(&next)
		case kraft.ActionTakeSnapshot:
			s.snapshot(p, from, out)
			continue
		case kraft.ActionInstallSnapshot:
			s.install(&next)
		}
		if next.Fetching.Snapshot.End == 0 {
			next.Receiving = Contents{}
		}
		s.pass(p, &next, from, out)
	}
}

// install replaces the state with the received snapshot.
func (s *System) install(p *Process) {
	got := p.Receiving
	p.Held = [maxHeld]Contents{}
	p.hold(got)
	if !p.controls() {
		return
	}
	c := p.controller()
	c.Loaded = got.End
	c.Image = bootstrap.Image{Version: got.Version, Rest: got.Rest}
	p.takeController(c)
}

// crash models a power loss, in which the replica, the controller and the node may each lose unflushed data. Like
// the replica's crash, it ends in a restart.
func (s *System) crash(p *Process, from *contract.Step[kraft.Replica, kraft.Msg], out *stepList) {
	for way := range bootstrap.Survivors {
		for keep := range 1 << clusterid.MaxDirs {
			next := *p
			next.Replica, next.Receiving, next.Claimed = from.Next, Contents{}, 0
			if s.model.Bootstraps && p.controls() {
				c := p.controller()
				if !s.boot.Crash(&c, way) {
					continue
				}
				next.takeController(c)
			} else if way > 0 {
				continue
			}
			if s.model.ClusterID {
				n := p.node()
				if !s.ids.Crash(&n, keep) {
					continue
				}
				next.takeNode(n)
			} else if keep > 0 {
				continue
			}
			if next.Role != kraft.Down {
				s.restart(&next)
			}
			s.pass(p, &next, from, out)
		}
	}
}

// Deliver implements contract.System.
func (s *System) Deliver(p *Process, m *Msg, out *stepList) {
	if !s.ready(p) || p.Role == kraft.Down {
		return
	}
	if s.model.LateObservers && m.Src.Index() >= s.model.Voters && p.latest().End == 0 {
		return
	}
	refused := s.model.ClusterID && !m.Response && s.rules.Refuses(p.Node.Mem, m)
	if refused && !s.rules.CountsRefused {
		s.add(p, p, Refuse, 0, out)
		return
	}
	list := s.emptyList()
	s.systemOf(p).Deliver(&p.Replica, &m.Msg, list)
	out.Bounded |= list.Bounded
	for i := range list.List {
		from := &list.List[i]
		if s.model.WholeFetches && from.SendN > 0 && isPartial(&from.Sends[0], &p.Log) {
			continue
		}
		next := *p
		next.Replica = from.Next
		if refused { // the counters advance before the step is refused
			from.SendN, from.Keep = 0, false
			from.Instance = contract.Instance{Action: contract.ActionID(Refuse)}
			if next.Log != p.Log || next.Election != p.Election {
				next = *p
			}
			s.pass(p, &next, from, out)
			return
		}
		f := &next.Fetching
		switch {
		case f.Snapshot.End == 0:
			next.Receiving = Contents{}
		case m.Response && m.Kind == kraft.FetchSnapshot && f.Contents.End() > 0 && p.Fetching.Contents.End() == 0:
			next.Receiving = m.Contents
		case f.Contents.End() == 0:
			next.Receiving = Contents{}
		}
		s.pass(p, &next, from, out)
	}
}

// isPartial reports whether m is a Fetch response with some, but not all, of the following records of a log.
func isPartial(m *kraft.Msg, l *kraft.Log) bool {
	return m.Kind == kraft.Fetch && m.Records.End() > 0 && m.Offset+m.Records.End() < l.End()
}

// Network implements contract.System.
func (s *System) Network(m *Msg, out *contract.Fates[Msg]) {
	list := contract.Fates[kraft.Msg]{}
	s.replicas.Network(&m.Msg, &list)
	for _, from := range list.List {
		to := contract.Fate[Msg]{Instance: from.Instance, Budget: from.Budget, N: from.N}
		for i := range from.N {
			to.Becomes[i] = *m
			to.Becomes[i].Msg = from.Becomes[i]
		}
		out.List = append(out.List, to)
	}
}

// Route implements contract.System.
func (s *System) Route(m *Msg) contract.Route { return s.replicas.Route(&m.Msg) }

// Observe implements contract.System.
func (s *System) Observe(g *kraft.Ghost, v *contract.View[Process]) contract.Props {
	var replicas [contract.MaxProcesses]*kraft.Replica
	for i := range v.N {
		replicas[i] = &v.P[i].Replica
	}
	quorum, old, now := kraft.Quorum{Voters: s.model.ours(), Dynamic: s.model.Dynamic()}, &v.Old.Replica, replicas[v.Actor]
	bad := inherit(g.Violated(quorum, replicas[:v.N], old, now))
	g.Note(quorum, replicas[:v.N], old, now)
	return bad | CommittedByMajority.If(bad&kraft.HwSound != 0 && now.HighWatermark > 0)
}

// Outline implements contract.Outliner.
func (s *System) Outline(p *Process, of contract.Sight) Process {
	replica := s.replicas.Outline(&p.Replica, of)
	if of != contract.SightChecked {
		return Process{Replica: replica}
	}
	seen := *p
	seen.Replica = replica
	seen.ID, seen.Election = p.ID, p.Election
	return seen
}

// DescribeMessage implements contract.System.
func (s *System) DescribeMessage(m *Msg) string {
	t := m.Msg.String()
	if s.model.ClusterID && !m.Response {
		t += " cluster id " + m.ID.String()
	}
	return t
}

// DescribeGhost implements contract.System.
func (s *System) DescribeGhost(g *kraft.Ghost) []contract.Field {
	return []contract.Field{{Path: "exposed", Value: logText(&g.Exposed)}, {Path: "chosen", Value: logText(&g.Chosen)}}
}

// Env implements contract.System.
func (s *System) Env(processes []*Process, network []*Msg, g *kraft.Ghost) map[string]any {
	var replicas []*kraft.Replica
	for _, p := range processes {
		replicas = append(replicas, &p.Replica)
	}
	var messages []*kraft.Msg
	for _, m := range network {
		messages = append(messages, &m.Msg)
	}
	env := s.replicas.Env(replicas, messages, g)
	var list []View
	for _, p := range processes {
		image := p.contents(p.known())
		list = append(list, View{
			ID: p.ID.String(), Phase: p.Controller.Phase.String(), Zero: p.Controller.Zero.String(), Version: p.Controller.Image.Version.String(),
			Loaded: int(p.Controller.Loaded), ClusterID: p.Node.Mem.String(), Stage: p.Node.Stage.String(), Committed: image.ID.String(),
		})
	}
	env["processes"] = list
	return env
}

// View holds the state of a process other than its replica, for predicates of `quorate find`.
type View struct {
	ID        string `expr:"id"`
	Phase     string `expr:"phase"`
	Zero      string `expr:"zero"`
	Version   string `expr:"version"`
	Loaded    int    `expr:"loaded"`
	ClusterID string `expr:"clusterId"`
	Stage     string `expr:"stage"`
	Committed string `expr:"committedId"`
}
