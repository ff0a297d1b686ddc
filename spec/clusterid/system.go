package clusterid

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/internal/former"
)

// pad makes the size of a State a multiple of 8.
const pad = 2

// Action identifies an action.
type Action uint8

// Actions.
const (
	Start Action = iota
	WriteMeta
	FlushMeta
	FailMeta
	SetMemory
	Fetch
	Adopt
	Register
	AutoJoin
	AddVoter
	Stand
	PeerError
	Timeout
	SecondProcess
	Crash
	LoseDirectory
	LoseDisks
	Format
	AppendNext
	UpgradeFeatures
	DowngradeFeatures
	AdvanceHighWatermark
	ChangeLeader
	Lead
	TakeSnapshot
	numActions
)

var actionNames = []string{
	"Start", "WriteMeta", "FlushMeta", "FailMeta", "SetMemory", "Fetch", "Adopt", "Register", "AutoJoin", "AddVoter", "Stand", "PeerError",
	"Timeout", "SecondProcess", "Crash", "LoseDirectory", "LoseDisks", "Format", "AppendNext", "UpgradeFeatures", "DowngradeFeatures",
	"AdvanceHighWatermark", "ChangeLeader", "Lead", "TakeSnapshot",
}

// String returns the name of the action.
func (a Action) String() string { return actionNames[a] }

// Bounds of a model.
const (
	boundEpochs contract.Bound = iota
	boundLog
	boundCrashes
	boundMoves
	boundLosses
	boundFailures
	boundUpgrades
	boundSnapshots
)

var boundNames = []string{"epochs", "log length", "crashes", "changes of endpoints", "lost disks", "failed writes", "upgrades", "snapshots"}

type machine struct {
	Ctx
	checker.Sentences[State]
	model *Model
	info  *contract.Info
}

// newMachine returns the machine for model m with rules r, omitting the guard that d names.
func newMachine(m *Model, r *Rules, d module.Drop) *machine {
	r.StaticMayDiscover = r.StaticMayDiscover || m.R2
	if m.Unscanned {
		r.ReplicateWithoutID()
	}
	x := &machine{Ctx: Ctx{Rules: r, Drop: d}, model: m}
	x.Sentence = x.sentence
	x.info = &contract.Info{
		Name: m.Name, Actions: actionNames, Properties: Properties, Bounds: boundNames, Former: former.Checkpoints(),
		RuledOut:   m.ruledOut(),
		Constants:  []contract.Constant{{Name: "model", Value: m.constants()}},
		Legend:     "[L1 begin1 new-version1 id1(A) end1] is a log, with epochs and ids; a record from an unexpected cluster is prefixed with that cluster's letter; V2(A, dir 1) is meta.properties of version 2 with cluster id A and directory id 1",
		FormatStep: formatStep,
		Hides:      hides,
	}
	x.info.Correction = Correction
	for i := range m.Nodes {
		x.info.Processes = append(x.info.Processes, nodeName(i))
	}
	for k := range MaxClusters {
		x.info.Processes = append(x.info.Processes, "cluster "+clusterName(k))
	}
	return x
}

var hides = []string{
	"a cluster's log is abstract: a leader and its committed records; spec/kraft models elections and fetches with messages",
	"a fetch and its answer are one step, and so is a registration",
	"a scan for the cluster id is one step; spec/composed models its requests and connections",
	"node.id, reserved directory ids, and all files in a log directory except meta.properties",
	"times: a deadline may pass whenever it is set",
}

func nodeName(i int) string    { return fmt.Sprintf("n%d", i+1) }
func clusterName(k int) string { return string(rune('A' + k)) }

func formatStep(_ int, i contract.Instance) string {
	a, arg := Action(i.Action), int(i.Args)
	switch a {
	case Start:
		t := ""
		for k := range MaxClusters {
			if has(Set(arg), k) {
				t += clusterName(k)
			}
		}
		return fmt.Sprintf("Start(endpoints of %s)", t)
	case WriteMeta, FlushMeta, FailMeta, SecondProcess, LoseDirectory:
		return fmt.Sprintf("%s(%s)", a, directoryNames[arg])
	case Fetch:
		return fmt.Sprintf("Fetch(from %s)", clusterName(arg))
	case Adopt:
		if arg > 0 {
			return fmt.Sprintf("Adopt(after a scan of %s)", clusterName(arg-1))
		}
	case Format:
		return fmt.Sprintf("Format(id %s)", ID(arg))
	case ChangeLeader:
		return fmt.Sprintf("ChangeLeader(log end %d)", arg)
	case Lead:
		return fmt.Sprintf("Lead(cluster %s)", clusterName(arg))
	case Crash:
		return []string{"Crash", "Crash(change of the metadata directory lost)", "Crash(change of the data directory lost)", "Crash(changes of both directories lost)"}[arg]
	}
	return a.String()
}

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info { return m.info }

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
	var s State
	for k, mode := range m.model.Clusters {
		s.K[k] = newCluster(k, mode)
	}
	m.model.Init(&s, func() {
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
	})
}

// own returns the id of a cluster's leader.
func (s *State) own(k int) ID {
	switch l := s.K[k].Leader; l {
	case External:
		return idOf(k)
	case Nobody:
		return NoID
	default:
		return s.N[l-1].Mem
	}
}

// leads returns the cluster that a node leads, or -1.
func (s *State) leads(i int) int {
	for k := range s.K {
		if s.K[k].Leader == uint8(i+1) {
			return k
		}
	}
	return -1
}

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	t := *s
	by := func(p int, a Action, arg int, ok bool) {
		if ok {
			violated, reached := m.checkStep(a, arg, p, s, &t)
			*out.Slot() = t
			out.Commit(p, contract.Instance{Action: contract.ActionID(a), Args: uint32(arg)}, violated, reached)
		}
		t = *s
	}
	budget := func(p int, a Action, arg int, used *uint8, limit uint8, b contract.Bound, ok bool) {
		switch {
		case limit == 0 || !ok:
			t = *s
		case *used == limit:
			out.Bounded(b)
			t = *s
		default:
			*used++
			by(p, a, arg, true)
		}
	}
	for i := range m.model.Nodes {
		n := &t.N[i]
		lead := s.leads(i)
		for _, to := range m.model.Endpoints {
			if now := s.N[i].Endpoints; to == now || now == 0 {
				by(i, Start, int(to), m.Start(n, to))
			} else {
				budget(i, Start, int(to), &t.Moves, m.model.Moves, boundMoves, m.Start(n, to))
			}
		}
		for d := range MaxDirs {
			by(i, WriteMeta, d, m.WriteMeta(n, d))
			by(i, FlushMeta, d, m.FlushMeta(n, d))
			budget(i, FailMeta, d, &t.Failures, m.model.Failures, boundFailures, m.FailMeta(n, d))
			by(i, SecondProcess, d, m.SecondProcess(n, d))
			budget(i, LoseDirectory, d, &t.Losses, m.model.Losses, boundLosses, m.LoseDirectory(n, d))
		}
		by(i, SetMemory, 0, m.SetMemory(n))
		if lead < 0 {
			for k := range m.model.clusters() {
				if s.K[k].Leader != Nobody {
					by(i, Fetch, k, m.Fetch(n, &s.K[k], k, s.own(k)))
				}
				if m.Scans(n) && has(n.Endpoints, k) && s.K[k].Leader != Nobody {
					by(i, Adopt, k+1, m.discover(n, &s.K[k], s.own(k)))
				}
			}
			id := NoID
			if n.Leader != 0 {
				id = s.own(int(n.Leader) - 1)
			}
			by(i, Adopt, 0, n.Leader != 0 && m.Adopt(n, &s.N[i].Log, n.HighWatermark, id))
			by(i, Register, 0, n.Leader != 0 && m.Register(n, id))
			if m.model.Voters {
				by(i, AutoJoin, 0, n.Leader != 0 && m.AutoJoin(n, id))
				by(i, AddVoter, 0, m.AddVoter(n))
			}
		} else {
			by(i, Adopt, 0, m.Adopt(n, &s.K[lead].Log, s.K[lead].HighWatermark, NoID))
		}
		if m.model.Voters {
			by(i, Stand, 0, m.Stand(n))
			by(i, PeerError, 0, m.PeerError(n))
		}
		if m.model.Timeouts && lead < 0 {
			by(i, Timeout, 0, m.Timeout(n))
		}
		for undone := 0; undone < 1<<MaxDirs && m.model.Crashes > 0; undone++ {
			if lead >= 0 {
				m.unlead(&t, i, lead)
			}
			budget(i, Crash, undone, &t.Crashes, m.model.Crashes, boundCrashes, m.Crash(n, undone))
		}
		budget(i, LoseDisks, 0, &t.Losses, m.model.Losses, boundLosses, m.LoseDisks(n))
		if m.model.Formats {
			for _, id := range []ID{OfA, OfB} {
				by(i, Format, int(id), s.N[i].Draws < 4 && m.Format(n, id))
			}
		}
		if m.model.R2 && lead < 0 {
			if int(s.K[0].Epoch) >= m.model.Epochs {
				if m.lead(&t, i, 0) {
					out.Bounded(boundEpochs)
				}
				t = *s
			} else {
				by(i, Lead, 0, m.lead(&t, i, 0))
			}
		}
	}
	for k := range m.model.clusters() {
		m.cluster(s, &t, k, by, budget, out)
	}
}

// cluster emits the steps of cluster k.
func (m *machine) cluster(s, t *State, k int, by func(int, Action, int, bool), budget func(int, Action, int, *uint8, uint8, contract.Bound, bool), out *checker.Sink[State]) {
	c, p := &t.K[k], m.model.Nodes+k
	if c.Log.end() == MaxLog {
		if _, ok := m.next(c, k, s.own(k)); ok {
			out.Bounded(boundLog)
		}
	}
	ok := m.appendNext(c, k, s.own(k))
	if l := c.Leader; ok && m.Rules.DrawsEarly && l != External && c.Log[c.Log.end()-1].ID() != NoID && t.N[l-1].Mem == NoID {
		if n := &t.N[l-1]; n.Stage == Unknown {
			n.Stage, n.Target = Writing, c.Log[c.Log.end()-1].ID()
		}
	}
	by(p, AppendNext, 0, ok)
	by(p, AdvanceHighWatermark, 0, m.advance(c))
	if m.model.Upgrades > 0 && s.K[k].New == No {
		budget(p, UpgradeFeatures, 0, &t.Upgrades, m.model.Upgrades, boundUpgrades, m.upgrade(c, k))
		budget(p, DowngradeFeatures, 0, &t.Upgrades, m.model.Upgrades, boundUpgrades, m.downgrade(c, k))
	}
	if m.model.Snapshots > 0 {
		budget(p, TakeSnapshot, 0, &t.Snapshots, m.model.Snapshots, boundSnapshots, m.takeSnapshot(c))
	}
	for end := s.K[k].HighWatermark; end <= s.K[k].Log.end(); end++ {
		if int(s.K[k].Epoch) < m.model.Epochs {
			by(p, ChangeLeader, int(end), m.change(c, end))
		} else if m.change(c, end) {
			out.Bounded(boundEpochs)
			*t = *s
		}
	}
}

// Spec returns the model under the unchanged rules, for programs that visit its states.
func (m *Model) Spec() checker.Spec[State] { return newMachine(m, CleanRules(), module.Drop{}) }
