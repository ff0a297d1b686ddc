package system

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/clusterid"
	"github.com/quorate/quorate/spec/internal/former"
)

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
	clusterid.Ctx
	checker.Sentences[clusterid.State]
	model *Model
	info  *contract.Info
}

// newMachine returns the machine for model m with rules r, omitting the guard that d names.
func newMachine(m *Model, r *clusterid.Rules, d module.Drop) *machine {
	r.StaticMayDiscover = r.StaticMayDiscover || m.R2
	if m.Unscanned {
		r.ReplicateWithoutID()
	}
	x := &machine{Rules: r, Nodes: m.Nodes, Clusters: m.clusters(), R2: m.R2, Drop: d, model: m}
	x.Sentence = x.sentence
	x.info = &contract.Info{
		Name: m.Name, Actions: clusterid.ActionNames(), Properties: clusterid.Properties(), Bounds: boundNames, Former: former.Checkpoints(),
		RuledOut:   m.ruledOut(),
		Constants:  []contract.Constant{{Name: "model", Value: m.constants()}},
		Legend:     "[L1 begin1 new-version1 id1(A) end1] is a log, with epochs and ids; a record from an unexpected cluster is prefixed with that cluster's letter; V2(A, dir 1) is meta.properties of version 2 with cluster id A and directory id 1",
		FormatStep: formatStep,
		Hides:      hides,
	}
	x.info.Correction = clusterid.Correction
	for i := range m.Nodes {
		x.info.Processes = append(x.info.Processes, nodeName(i))
	}
	for k := range clusterid.MaxClusters {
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
	a, arg := clusterid.Action(i.Action), int(i.Args)
	switch a {
	case clusterid.Start:
		t := ""
		for k := range clusterid.MaxClusters {
			if clusterid.Has(clusterid.Set(arg), k) {
				t += clusterName(k)
			}
		}
		return fmt.Sprintf("Start(endpoints of %s)", t)
	case clusterid.WriteMeta, clusterid.FlushMeta, clusterid.FailMeta, clusterid.SecondProcess, clusterid.LoseDirectory:
		return fmt.Sprintf("%s(%s)", a, directoryNames[arg])
	case clusterid.Fetch:
		return fmt.Sprintf("Fetch(from %s)", clusterName(arg))
	case clusterid.Adopt:
		if arg > 0 {
			return fmt.Sprintf("Adopt(after a scan of %s)", clusterName(arg-1))
		}
	case clusterid.Format:
		return fmt.Sprintf("Format(id %s)", clusterid.ID(arg))
	case clusterid.ChangeLeader:
		return fmt.Sprintf("ChangeLeader(log end %d)", arg)
	case clusterid.Lead:
		return fmt.Sprintf("Lead(cluster %s)", clusterName(arg))
	case clusterid.Crash:
		return []string{"Crash", "Crash(change of the metadata directory lost)", "Crash(change of the data directory lost)", "Crash(changes of both directories lost)"}[arg]
	}
	return a.String()
}

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info { return m.info }

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[clusterid.State]) {
	var s clusterid.State
	for k, mode := range m.model.Clusters {
		s.K[k] = newCluster(k, mode)
	}
	m.model.Init(&s, func() {
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
	})
}

// Next implements checker.Spec.
func (m *machine) Next(s *clusterid.State, out *checker.Sink[clusterid.State]) {
	t := *s
	by := func(p int, a clusterid.Action, arg int, ok bool) {
		if ok {
			violated, reached := m.CheckStep(a, arg, p, s, &t)
			*out.Slot() = t
			out.Commit(p, contract.Instance{Action: contract.ActionID(a), Args: uint32(arg)}, violated, reached)
		}
		t = *s
	}
	budget := func(p int, a clusterid.Action, arg int, used *uint8, limit uint8, b contract.Bound, ok bool) {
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
		lead := s.Leads(i)
		for _, to := range m.model.Endpoints {
			if now := s.N[i].Endpoints; to == now || now == 0 {
				by(i, clusterid.Start, int(to), m.Start(n, to))
			} else {
				budget(i, clusterid.Start, int(to), &t.Moves, m.model.Moves, boundMoves, m.Start(n, to))
			}
		}
		for d := range clusterid.MaxDirs {
			by(i, clusterid.WriteMeta, d, m.WriteMeta(n, d))
			by(i, clusterid.FlushMeta, d, m.FlushMeta(n, d))
			budget(i, clusterid.FailMeta, d, &t.Failures, m.model.Failures, boundFailures, m.FailMeta(n, d))
			by(i, clusterid.SecondProcess, d, m.SecondProcess(n, d))
			budget(i, clusterid.LoseDirectory, d, &t.Losses, m.model.Losses, boundLosses, m.LoseDirectory(n, d))
		}
		by(i, clusterid.SetMemory, 0, m.SetMemory(n))
		if lead < 0 {
			for k := range m.model.clusters() {
				if s.K[k].Leader != clusterid.Nobody {
					by(i, clusterid.Fetch, k, m.Fetch(n, &s.K[k], k, s.Own(k)))
				}
				if m.Scans(n) && clusterid.Has(n.Endpoints, k) && s.K[k].Leader != clusterid.Nobody {
					by(i, clusterid.Adopt, k+1, m.discover(n, &s.K[k], s.Own(k)))
				}
			}
			id := clusterid.NoID
			if n.Leader != 0 {
				id = s.Own(int(n.Leader) - 1)
			}
			by(i, clusterid.Adopt, 0, n.Leader != 0 && m.Adopt(n, &s.N[i].Log, n.HighWatermark, id))
			by(i, clusterid.Register, 0, n.Leader != 0 && m.Register(n, id))
			if m.model.Voters {
				by(i, clusterid.AutoJoin, 0, n.Leader != 0 && m.AutoJoin(n, id))
				by(i, clusterid.AddVoter, 0, m.AddVoter(n))
			}
		} else {
			by(i, clusterid.Adopt, 0, m.Adopt(n, &s.K[lead].Log, s.K[lead].HighWatermark, clusterid.NoID))
		}
		if m.model.Voters {
			by(i, clusterid.Stand, 0, m.Stand(n))
			by(i, clusterid.PeerError, 0, m.PeerError(n))
		}
		if m.model.Timeouts && lead < 0 {
			by(i, clusterid.Timeout, 0, m.Timeout(n))
		}
		for undone := 0; undone < 1<<clusterid.MaxDirs && m.model.Crashes > 0; undone++ {
			if lead >= 0 {
				m.unlead(&t, i, lead)
			}
			budget(i, clusterid.Crash, undone, &t.Crashes, m.model.Crashes, boundCrashes, m.Crash(n, undone))
		}
		budget(i, clusterid.LoseDisks, 0, &t.Losses, m.model.Losses, boundLosses, m.LoseDisks(n))
		if m.model.Formats {
			for _, id := range []clusterid.ID{clusterid.OfA, clusterid.OfB} {
				by(i, clusterid.Format, int(id), s.N[i].Draws < 4 && m.Format(n, id))
			}
		}
		if m.model.R2 && lead < 0 {
			if int(s.K[0].Epoch) >= m.model.Epochs {
				if m.lead(&t, i, 0) {
					out.Bounded(boundEpochs)
				}
				t = *s
			} else {
				by(i, clusterid.Lead, 0, m.lead(&t, i, 0))
			}
		}
	}
	for k := range m.model.clusters() {
		m.cluster(s, &t, k, by, budget, out)
	}
}

// cluster emits the steps of cluster k.
func (m *machine) cluster(s, t *clusterid.State, k int, by func(int, clusterid.Action, int, bool), budget func(int, clusterid.Action, int, *uint8, uint8, contract.Bound, bool), out *checker.Sink[clusterid.State]) {
	c, p := &t.K[k], m.model.Nodes+k
	if c.Log.End() == clusterid.MaxLog {
		if _, ok := m.next(c, k, s.Own(k)); ok {
			out.Bounded(boundLog)
		}
	}
	ok := m.appendNext(c, k, s.Own(k))
	if l := c.Leader; ok && m.Rules.DrawsEarly && l != clusterid.External && c.Log[c.Log.End()-1].ID() != clusterid.NoID && t.N[l-1].Mem == clusterid.NoID {
		if n := &t.N[l-1]; n.Stage == clusterid.Unknown {
			n.Stage, n.Target = clusterid.Writing, c.Log[c.Log.End()-1].ID()
		}
	}
	by(p, clusterid.AppendNext, 0, ok)
	by(p, clusterid.AdvanceHighWatermark, 0, m.advance(c))
	if m.model.Upgrades > 0 && s.K[k].New == clusterid.No {
		budget(p, clusterid.UpgradeFeatures, 0, &t.Upgrades, m.model.Upgrades, boundUpgrades, m.upgrade(c, k))
		budget(p, clusterid.DowngradeFeatures, 0, &t.Upgrades, m.model.Upgrades, boundUpgrades, m.downgrade(c, k))
	}
	if m.model.Snapshots > 0 {
		budget(p, clusterid.TakeSnapshot, 0, &t.Snapshots, m.model.Snapshots, boundSnapshots, m.takeSnapshot(c))
	}
	for end := s.K[k].HighWatermark; end <= s.K[k].Log.End(); end++ {
		if int(s.K[k].Epoch) < m.model.Epochs {
			by(p, clusterid.ChangeLeader, int(end), m.change(c, end))
		} else if m.change(c, end) {
			out.Bounded(boundEpochs)
			*t = *s
		}
	}
}

// Spec returns the model under the unchanged rules, for programs that visit its states.
func (m *Model) Spec() checker.Spec[clusterid.State] {
	return newMachine(m, clusterid.CleanRules(), module.Drop{})
}
