package creation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

const numNodes = 3

// Disk is the content of a node's directory.
type Disk uint8

// The contents of a directory.
const (
	Blank     Disk = iota
	Founder        // formatted as a first voter
	Observer       // formatted to join
	InCluster      // it has a vote or a record
)

// Node is one node. Bit i of a set of nodes stands for node i.
type Node struct {
	// Round has the answers of the current round, by the node that was asked.
	Round [numNodes]Answer
	// Founders is what the node answers.
	Founders Processes
	// ID and List are its configuration.
	ID, List uint8
	// Starts counts its processes before the current one. Runs is set once that runs a replica.
	Starts uint8
	Runs   bool
	Disk   Disk
	// Cluster is the cluster that the node holds, or has held last. Origin is the list of that cluster's founder.
	Cluster, Origin uint8
	_               [5]uint8
}

// State is the state of the system.
type State struct {
	Nodes                      [numNodes]Node
	Clusters, Restarts, Losses uint8
	_                          [5]uint8
}

// The properties, bit i for Properties[i].
const (
	OneCluster contract.Props = 1 << iota
	NoForgottenVote
	AllInCluster
	CreatedAgain
)

// Properties lists the safety properties, followed by the reachability properties.
var Properties = []contract.Property{
	{Name: "OneCluster", Subject: "Create", Doc: "two clusters exist at once only if no node is in the lists of both founders"},
	{Name: "NoForgottenVote", Kind: contract.Always, Subject: "LoseDisk", Doc: "a node that has lost its disk does not become a voter while a listed node holds its cluster"},
	{Name: "AllInCluster", Kind: contract.Sometimes, Doc: "all nodes hold one cluster"},
	{Name: "CreatedAgain", Kind: contract.Sometimes, Doc: "a node creates a cluster after every copy of its earlier one is lost"},
}

const (
	actionAsk contract.ActionID = iota
	actionEndRound
	actionCreate
	actionJoin
	actionStart
	actionFetch
	actionRestart
	actionLoseDisk
)

var actionNames = []string{"Ask", "EndRound", "Create", "Join", "Start", "Fetch", "Restart", "LoseDisk"}

type machine struct {
	model *Model
	rules *Rules
}

// Info implements module.Spec.
func (m *machine) Info() *contract.Info {
	return &contract.Info{
		Name: m.model.Name, Actions: actionNames, Properties: Properties, FormatStep: formatStep,
		Processes: []string{"A", "B", "C"},
		Constants: []contract.Constant{{Name: "model", Value: m.model.constants()}},
		Hides:     []string{"elections and the log", "nodes that are in no list, such as brokers", "a format that is interrupted"},
	}
}

// Init implements module.Spec.
func (m *machine) Init(yield func(*State)) {
	const all = 1<<numNodes - 1
	var s State
	for i := range s.Nodes {
		s.Nodes[i] = Node{ID: uint8(i), List: all}
	}
	if m.model.Formed {
		s.Clusters = 1
		for i := range s.Nodes {
			if n := &s.Nodes[i]; i != 1 {
				n.Disk, n.Runs, n.Cluster, n.Origin = InCluster, true, 1, all
			}
		}
	}
	if !m.model.Misconfigured {
		yield(&s)
		return
	}
	for lists := range 1 << (numNodes * numNodes) {
		for _, s.Nodes[1].ID = range []uint8{0, 1} {
			listsItself := true
			for i := range s.Nodes {
				s.Nodes[i].List = uint8(lists >> (numNodes * i) & all)
				listsItself = listsItself && s.Nodes[i].List>>i&1 == 1
			}
			if listsItself { // otherwise it only joins
				yield(new(s))
			}
		}
	}
}

func (s *State) process(i int) Process { return Process(i + numNodes*int(s.Nodes[i].Starts)) }

// answer returns the answer of node i. A static founder stays Empty until its replica starts, so that the others can still
// format.
func (s *State) answer(i int) Answer {
	if n := &s.Nodes[i]; !n.Runs {
		return Answer{Stage: Empty, ID: n.ID, Process: s.process(i), Founders: n.Founders}
	}
	return Answer{Stage: Running}
}

// survey returns what node i knows. The addresses that it has not asked in this round count as silent.
func (m *machine) survey(s *State, i int) *Survey {
	n, survey := &s.Nodes[i], &Survey{Self: s.process(i), Static: m.model.Static}
	for j := range numNodes {
		switch {
		case j == i:
			survey.Answers = append(survey.Answers, s.answer(i))
		case n.List>>j&1 == 1:
			survey.Answers = append(survey.Answers, n.Round[j])
		}
	}
	return survey
}

// holds reports whether a node holds a cluster whose founder has listed it.
func (s *State) holds(i int) bool { return s.Nodes[i].Disk == InCluster && s.Nodes[i].Origin>>i&1 == 1 }

// forgets reports whether node i has been in a cluster that another node holds.
func (s *State) forgets(i int) bool {
	for j := range s.Nodes {
		if s.holds(j) && s.Nodes[j].Cluster == s.Nodes[i].Cluster {
			return true
		}
	}
	return false
}

// start starts the replica of node i. A founder then belongs to a cluster: a new one, or that of its fellow static voters.
func (m *machine) start(s *State, i int) {
	n := &s.Nodes[i]
	n.Runs, n.Founders, n.Round = true, 0, [numNodes]Answer{}
	if n.Disk != Founder {
		return
	}
	fellow := slices.IndexFunc(s.Nodes[:], func(f Node) bool { return m.model.Static && f.Disk == InCluster && f.Origin == n.List })
	if fellow >= 0 {
		n.Cluster = s.Nodes[fellow].Cluster
	} else {
		s.Clusters++
		n.Cluster = s.Clusters
	}
	n.Disk, n.Origin = InCluster, n.List
}

// restart replaces the process of node i. It waits only if the directory is empty.
func (m *machine) restart(s *State, i int) {
	m.start(s, i)
	if n := &s.Nodes[i]; n.Disk == Blank {
		n.Runs = false
		n.Starts++
	}
}

// Next implements module.Spec.
func (m *machine) Next(s *State, yield func(module.Step[State]), _ func(contract.Bound)) {
	t := *s
	var violated, reached contract.Props
	step := func(process int, action contract.ActionID, args int) {
		if t != *s {
			reached |= AllInCluster.If(t.allInCluster())
			yield(module.Step[State]{Process: process, Instance: contract.Instance{Action: action, Args: uint32(args)}, Next: &t, Violated: violated, Reached: reached})
		}
		t, violated, reached = *s, 0, 0
	}
	for i := range s.Nodes {
		was, n := &s.Nodes[i], &t.Nodes[i]
		survey := m.survey(s, i)
		for j := range numNodes {
			if !was.Runs && j != i && was.List>>j&1 == 1 && was.Round[j].Stage == Silent {
				n.Round[j] = s.answer(j)
				step(i, actionAsk, j)
			}
			if was.Runs && was.Disk == Observer && s.Nodes[j].Disk == InCluster {
				n.Disk, n.Cluster, n.Origin = InCluster, s.Nodes[j].Cluster, s.Nodes[j].Origin
				step(i, actionFetch, j)
			}
		}
		// An incomplete round adds nothing to what the node can do, so only complete ones end.
		if founders := m.rules.Founders(m.model.Static, survey.Answers); !was.Runs && founders != 0 {
			n.Founders, n.Round = founders, [numNodes]Answer{}
			step(i, actionEndRound, 0)
		}
		if was.Disk == Blank && m.rules.MayCreate(survey) {
			n.Disk = Founder
			violated, reached = NoForgottenVote.If(s.forgets(i)), CreatedAgain.If(was.Cluster != 0)
			step(i, actionCreate, 0)
		}
		if was.Disk == Blank && m.rules.MayJoin(survey) {
			n.Disk, violated = Observer, NoForgottenVote.If(m.model.Static && s.forgets(i))
			m.start(&t, i)
			step(i, actionJoin, 0)
		}
		if was.Disk == Founder { // a static voter waits for the others first, but only for some time
			m.start(&t, i)
			step(i, actionStart, 0)
		}
		if was.Disk == Blank && s.Restarts < m.model.Restarts { // for any other node, a restart is Start or nothing
			t.Restarts++
			m.restart(&t, i)
			step(i, actionRestart, 0)
		}
		if was.Disk != Blank && s.Losses < m.model.Losses {
			t.Losses, n.Disk = s.Losses+1, Blank
			m.restart(&t, i)
			step(i, actionLoseDisk, 0)
		}
	}
}

// Check implements module.Spec.
func (m *machine) Check(s *State) (violated contract.Props) {
	for i, a := range s.Nodes {
		for j, b := range s.Nodes[:i] {
			violated |= OneCluster.If(s.holds(i) && s.holds(j) && a.Cluster != b.Cluster && a.Origin&b.Origin != 0)
		}
	}
	return violated
}

func (s *State) allInCluster() bool {
	return !slices.ContainsFunc(s.Nodes[:], func(n Node) bool { return n.Disk != InCluster || n.Cluster != s.Nodes[0].Cluster })
}

func formatStep(_ int, i contract.Instance) string {
	if i.Action == actionAsk || i.Action == actionFetch {
		return fmt.Sprintf("%s(%c)", actionNames[i.Action], 'A'+i.Args)
	}
	return actionNames[i.Action]
}

// Describe implements module.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i, n := range s.Nodes {
		name := string(rune('A' + i))
		fields.Add(name+" configuration", fmt.Sprintf("id %d, lists %s", n.ID, names(Processes(n.List))), m.model.Misconfigured)
		disk := [...]string{"empty", "formatted as a voter", "formatted as an observer", fmt.Sprint("holds cluster ", n.Cluster)}
		fields.Add(name+" disk", disk[n.Disk], true)
		fields.Add(name+" founders", names(n.Founders), n.Founders != 0)
		fields.Add(name+" round", roundText(&n.Round), n.Round != [numNodes]Answer{})
	}
	return fields
}

// names lists processes, with a mark for each restart.
func names(set Processes) string {
	var list []string
	for p := range Process(MaxProcesses) {
		if set.Has(p) {
			list = append(list, string(rune('A'+p%numNodes))+"''''''''''"[:p/numNodes])
		}
	}
	return fmt.Sprint(list)
}

func roundText(round *[numNodes]Answer) string {
	var empty, running Processes
	for j, a := range round {
		switch a.Stage {
		case Empty:
			empty |= 1 << a.Process
		case Running:
			running |= 1 << j
		}
	}
	return fmt.Sprintf("empty %s, running %s", names(empty), names(running))
}

// Env implements module.Spec.
func (m *machine) Env(s *State) map[string]any { return map[string]any{"clusters": int(s.Clusters)} }
