package creation

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

const numNodes = 3

// Disk is the content of a node's directory.
type Disk uint8

// The contents of a directory.
const (
	Blank            Disk = iota
	Founder               // formatted as a first voter
	Observer              // formatted to join
	InCluster             // it has a vote or a record
	Standalone            // formatted by hand as the only voter, with a new directory id
	StandaloneSameID      // the same, with the id of the lost directory
	Refused               // either of those, after a refusal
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
	// HasRun and LeftoverVote are those of its [Survey].
	HasRun, LeftoverVote bool
	_                    [3]uint8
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
	NoKnownClusterReplaced
	EmptyNodeCanJoin
	NoSecondFounder
	LeadsUnnoticed
	RefusalIsFinal
)

// Properties lists the safety and reachability properties.
var Properties = []contract.Property{
	{Name: "OneCluster", Subject: "Create", Doc: "two clusters exist at once only if no node is in the lists of both founders"},
	{Name: "NoForgottenVote", Kind: contract.Always, Subject: "LoseDisk", Doc: "a node that has lost its disk does not become a voter while a listed node holds its cluster"},
	{Name: "AllInCluster", Kind: contract.Sometimes, Doc: "all nodes hold one cluster"},
	{Name: "CreatedAgain", Kind: contract.Sometimes, Doc: "a node creates a cluster after every copy of its earlier one is lost"},
	{Name: "NoKnownClusterReplaced", Kind: contract.Always, Subject: "EmptyDirectory",
		Doc: "no cluster is created while the founder, or a node that it asks, has a leftover vote or a process that has run"},
	{Name: "EmptyNodeCanJoin", Subject: "Join", Doc: "an empty node of a dynamic quorum can join once a running node has answered"},
	{Name: "NoSecondFounder", Kind: contract.Always, Subject: "Reformat",
		Doc: "a node that was formatted again as the only voter does not lead if a voter of its cluster has answered"},
	{Name: "LeadsUnnoticed", Kind: contract.Sometimes, Doc: "such a node leads beside its cluster, none of which has answered"},
	{Name: "RefusalIsFinal", Kind: contract.Always, Added: true, Subject: "Refuse",
		Doc: "a directory on which a founder was refused never leads a second cluster beside the first"},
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
	actionEmptyDirectory
	actionVoteUnformatted
	actionReformat
	actionLead
	actionRefuse
)

var actionNames = []string{
	"Ask", "EndRound", "Create", "Join", "Start", "Fetch", "Restart", "LoseDisk",
	"EmptyDirectory", "VoteUnformatted", "Reformat", "Lead", "Refuse",
}

type machine struct {
	model *Model
	rules *Rules
}

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info {
	return &contract.Info{
		Name: m.model.Name, Actions: actionNames, Properties: Properties, FormatStep: formatStep,
		Processes:  []string{"A", "B", "C"},
		Constants:  []contract.Constant{{Name: "model", Value: m.model.constants()}},
		Superseded: m.model.superseded,
		Hides:      []string{"elections and the log", "nodes that are in no list, such as brokers", "a format that is interrupted"},
	}
}

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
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
		*out.Slot() = s
		out.Commit(-1, contract.Instance{}, 0, 0)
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
				*out.Slot() = s
				out.Commit(-1, contract.Instance{}, 0, 0)
			}
		}
	}
}

func (s *State) process(i int) Process { return Process(i + numNodes*int(s.Nodes[i].Starts)) }

// answer returns the answer of node i. A static founder stays Empty until its replica starts, so that the others can still
// format.
func (s *State) answer(i int) Answer {
	if s.Nodes[i].Disk.isStandalone() {
		return Answer{}
	}
	if n := &s.Nodes[i]; !n.Runs {
		return Answer{Stage: Empty, ID: n.ID, Process: s.process(i), Founders: n.Founders}
	}
	return Answer{Stage: Running}
}

// survey returns what node i knows. The addresses that it has not asked in this round count as silent.
func (m *machine) survey(s *State, i int) *Survey {
	n, survey := &s.Nodes[i], &Survey{Self: s.process(i), Static: m.model.Static}
	survey.HasRun, survey.LeftoverVote = n.HasRun, n.LeftoverVote
	survey.WasRefused = n.Disk == Refused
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

func (n *Node) remembers() bool { return n.HasRun || n.LeftoverVote }

// replacesKnownCluster reports whether founder i, or a node in its list, knows of an earlier cluster.
func (m *machine) replacesKnownCluster(s *State, i int) bool {
	founder := &s.Nodes[i]
	for j := range s.Nodes {
		// A fellow static voter may have run since it answered, in the cluster that is being created.
		isFellow := m.model.Static && j != i && founder.Round[j].Process != s.process(j)
		if founder.List>>j&1 == 1 && s.Nodes[j].remembers() && !isFellow {
			return true
		}
	}
	return false
}

// start starts the replica of node i. A founder then belongs to a cluster: a new one, or that of its fellow static voters.
func (m *machine) start(s *State, i int) {
	n := &s.Nodes[i]
	n.Runs, n.Founders, n.Round = true, 0, [numNodes]Answer{}
	n.HasRun, n.LeftoverVote = false, n.LeftoverVote && n.Disk == Blank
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

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	t := *s
	var violated, reached contract.Props
	step := func(process int, action contract.ActionID, args int) {
		if t != *s {
			reached |= AllInCluster.If(t.allInCluster())
			*out.Slot() = t
			out.Commit(process, contract.Instance{Action: action, Args: uint32(args)}, violated, reached)
		}
		t, violated, reached = *s, 0, 0
	}
	for i := range s.Nodes {
		was, n := &s.Nodes[i], &t.Nodes[i]
		survey := m.survey(s, i)
		asks := !was.Runs && !m.model.Unformatted
		for j := range numNodes {
			if asks && j != i && was.List>>j&1 == 1 && was.Round[j].Stage == Silent {
				n.Round[j] = s.answer(j)
				if was.Disk.isStandalone() {
					n.Round[j].Listing = s.listing(i, j)
				}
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
			if !m.rules.MayAgree(survey) {
				n.Founders = 0
			}
			step(i, actionEndRound, 0)
		}
		if was.Disk == Blank && m.rules.MayCreate(survey) {
			n.Disk = Founder
			violated, reached = NoForgottenVote.If(s.forgets(i)), CreatedAgain.If(was.Cluster != 0)
			violated |= NoKnownClusterReplaced.If(m.replacesKnownCluster(s, i))
			step(i, actionCreate, 0)
		}
		if was.Disk == Blank && m.model.Unformatted && m.rules.MayVoteUnformatted(survey) {
			n.Disk = Founder
			violated = NoForgottenVote.If(s.forgets(i)) | NoKnownClusterReplaced.If(was.remembers())
			step(i, actionVoteUnformatted, 0)
		}
		if was.Disk.isStandalone() && m.rules.MayLead(survey) {
			n.Disk = Founder
			m.start(&t, i)
			n.Origin = 0 // no list was agreed, so OneCluster does not apply
			violated, reached = NoSecondFounder.If(s.reachedHolder(i)), LeadsUnnoticed.If(s.forgets(i))
			violated |= RefusalIsFinal.If(was.Disk == Refused && s.forgets(i))
			step(i, actionLead, 0)
		} else if was.Disk.isStandalone() { // it exits, and is started again
			n.Round = [numNodes]Answer{}
			n.Disk = Refused
			step(i, actionRefuse, 0)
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
			m.losses(&t, i, step)
		}
	}
}

// losses takes each step in which node i loses its directory. step resets t.
func (m *machine) losses(t *State, i int, step func(int, contract.ActionID, int)) {
	n := &t.Nodes[i]
	lose := func() {
		t.Losses++
		n.Disk = Blank
		m.restart(t, i)
	}
	if !m.model.Unformatted { // such a voter is known to be unsafe on a new disk
		lose()
		step(i, actionLoseDisk, 0)
	}
	if m.model.Emptied && n.Runs {
		for arg, storesVote := range []bool{false, true} {
			lose()
			n.HasRun, n.LeftoverVote = true, storesVote
			step(i, actionEmptyDirectory, arg)
		}
	}
	if m.model.Reformatted && !m.model.Static {
		for arg, disk := range []Disk{Standalone, StandaloneSameID} {
			lose()
			n.Disk = disk
			step(i, actionReformat, arg)
		}
	}
}

// Check implements checker.Spec.
func (m *machine) Check(s *State) (violated, reached contract.Props) {
	for i, a := range s.Nodes {
		foundCluster := slices.ContainsFunc(a.Round[:], func(answer Answer) bool { return answer.Stage == Running })
		if a.Disk == Blank && foundCluster && !m.model.Static {
			violated |= EmptyNodeCanJoin.If(!m.rules.MayJoin(m.survey(s, i)))
		}
		for j, b := range s.Nodes[:i] {
			violated |= OneCluster.If(s.holds(i) && s.holds(j) && a.Cluster != b.Cluster && a.Origin&b.Origin != 0)
		}
	}
	return violated, 0
}

func (s *State) allInCluster() bool {
	return !slices.ContainsFunc(s.Nodes[:], func(n Node) bool { return n.Disk != InCluster || n.Cluster != s.Nodes[0].Cluster })
}

func formatStep(_ int, i contract.Instance) string {
	if i.Action == actionAsk || i.Action == actionFetch {
		return fmt.Sprintf("%s(%c)", actionNames[i.Action], 'A'+i.Args)
	}
	switch {
	case i.Action == actionEmptyDirectory && i.Args == 1:
		return "EmptyDirectory(leaves a vote)"
	case i.Action == actionReformat && i.Args == 1:
		return "Reformat(same directory id)"
	}
	return actionNames[i.Action]
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i, n := range s.Nodes {
		name := string(rune('A' + i))
		fields.Add(name+" configuration", fmt.Sprintf("id %d, lists %s", n.ID, names(Processes(n.List))), m.model.Misconfigured)
		disk := [...]string{
			"empty", "formatted as a voter", "formatted as an observer", fmt.Sprint("holds cluster ", n.Cluster),
			"formatted as the only voter", "formatted as the only voter, with its former directory id",
			"formatted as the only voter, and refused",
		}
		fields.Add(name+" disk", disk[n.Disk], true)
		fields.Add(name+" process", "has run", n.HasRun)
		fields.Add(name+" vote", "left over", n.LeftoverVote)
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

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any { return map[string]any{"clusters": int(s.Clusters)} }
