package recovery

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/internal/former"
)

const (
	actionElect contract.ActionID = iota
	actionAppend
	actionFetch
	actionCommit
	actionPlan
	actionInstall
	actionStart
	actionReturn
	actionDemote
	actionProduce
	actionShutDown
	actionLoseDisks
	actionRestart
	actionElectUncleanly
	actionDamage
	actionRepair
	actionUndo
)

var actionNames = []string{
	"Elect", "Append", "Fetch", "Commit", "Plan", "Install", "Start", "Return", "Demote",
	"Produce", "ShutDown", "LoseDisks", "Restart", "ElectUncleanly", "Damage", "Repair", "Undo",
}

const (
	boundElections contract.Bound = iota
	boundAppends
	boundReturns
	boundDamages
)

// Model holds the constants of a model.
type Model struct {
	Name, Why string
	// Elections and Appends bound the steps before the plan, and ElectionsAfter those after it.
	Elections, Appends, ElectionsAfter uint8
	// Margin is the distance between the new epoch and the highest epoch in the copies.
	Margin uint8
	// Returns is the number of old voters that may return.
	Returns uint8
	// Snapshot turns the recovered log into a snapshot, as dropping a registration may do.
	Snapshot bool
	// Broker adds the broker, which is otherwise gone from the start.
	Broker bool
	// Combined makes the voters brokers too, with partitions next to their logs.
	Combined bool
	// Running lets the operator plan while B and C still run. The tool reaches every running voter.
	Running bool
	// Messages follows a partition instead of the metadata log (messages.go).
	Messages bool
	Deep     bool
	// Unsafe names the property that the model is expected to violate, to show that an assumption is necessary.
	Unsafe string
	// Damages is how often a voter may lose records (damage.go).
	Damages uint8
}

func (m *Model) constants() string {
	if m.Messages {
		return "messages true"
	}
	text := fmt.Sprintf("elections %d, appends %d, elections after %d, margin %d, returns %d, snapshot %t, broker %t, combined %t, running %t",
		m.Elections, m.Appends, m.ElectionsAfter, m.Margin, m.Returns, m.Snapshot, m.Broker, m.Combined, m.Running)
	if m.Damages > 0 {
		text += fmt.Sprint(", damages ", m.Damages)
	}
	return text
}

type machine struct {
	model *Model
	rules *Rules
}

// New returns the specification of a model, for tests that take their inputs from its states.
func New(m *Model, r *Rules) checker.Spec[State] { return &machine{m, r} }

// Info implements checker.Spec.
func (m *machine) Info() *contract.Info {
	return &contract.Info{
		Name: m.model.Name, Actions: actionNames, Properties: Properties, FormatStep: formatStep, Former: former.Checkpoints(),
		Bounds:    []string{"elections", "appends", "returns", "damages"},
		Processes: []string{name(0), name(1), name(2), name(broker), "operator"},
		Constants: []contract.Constant{{Name: "model", Value: m.model.constants()}},
		RuledOut:  PartitionLossAnnounced.If(!m.model.Combined),
		Legend:    "L2B opens epoch 2 of leader B, d2B is a client's record, and R3A opens epoch 3 by recovery",
		Hides: []string{
			"messages: an election is one step, and so is a fetch",
			"damage to other files than segments, and copies that are older than their node's last state",
			"voter changes other than by recovery",
		},
	}
}

// Init implements checker.Spec.
func (m *machine) Init(out *checker.Sink[State]) {
	*out.Slot() = m.initial()
	out.Commit(-1, contract.Instance{}, 0, 0)
}

func (m *machine) initial() State {
	var s State
	if !m.model.Broker {
		s.Nodes[broker].Phase = Gone
	}
	if m.model.Messages {
		s.Partition = Partition{Leader: onlyA, ISR: allVoters, Unfenced: allVoters}
	}
	return s
}

// Next implements checker.Spec.
func (m *machine) Next(s *State, out *checker.Sink[State]) {
	m.steps(s, func(process int, i contract.Instance, t *State, violated, reached contract.Props) {
		*out.Slot() = *t
		out.Commit(process, i, violated, reached)
	}, out.Bounded)
}

// steps passes each step from s to emit, and each bound that disables one to bounded. [withDamage] shares it.
func (m *machine) steps(s *State, emit func(process int, i contract.Instance, t *State, violated, reached contract.Props), bounded func(contract.Bound)) {
	if m.model.Messages {
		m.nextMessages(s, emit)
		return
	}
	t := *s
	var violated, reached contract.Props
	step := func(process int, action contract.ActionID, args Set, enabled bool) {
		if enabled {
			emit(process, contract.Instance{Action: action, Args: uint32(args)}, &t, violated, reached)
		}
		t, violated, reached = *s, 0, 0
	}
	within := func(enabled bool, used *uint8, limit uint8, b contract.Bound) bool {
		if enabled && *used == limit {
			bounded(b)
			return false
		}
		*used++
		return enabled
	}
	elections, appends := m.model.Elections, m.model.Appends
	if s.planned() {
		elections, appends = m.model.ElectionsAfter, 0
		if elections == 0 {
			bounded(boundElections) // Such a model checks only the plan.
			return
		}
	}
	var enabled bool
	for i := range numVoters {
		for votes := range allVoters + 1 {
			step(i, actionElect, votes, within(elect(&t, i, votes), &t.Elections, elections, boundElections))
		}
		step(i, actionAppend, 0, within(write(&t, i), &t.Appends, appends, boundAppends))
		violated, enabled = commit(&t, i)
		step(i, actionCommit, 0, enabled)
		for follower := range numNodes {
			violated, enabled = fetch(&t, follower, i)
			reached = BrokerFollows.If(s.planned() && t.Nodes[broker].Committed > s.Result.End)
			reached |= DemotedNodeServes.If(s.Result.voters() == onlyA && follower != i && t.Partitions.has(follower) && t.Nodes[follower].Committed > s.Result.End)
			step(follower, actionFetch, 1<<i, enabled)
		}
		step(numNodes, actionInstall, 1<<i, m.install(&t, i))
		violated, enabled = m.demote(&t, i)
		step(numNodes, actionDemote, 1<<i, enabled)
		step(i, actionReturn, 0, within(restartOldVoter(&t, i), &t.Returns, m.model.Returns, boundReturns))
	}
	for i := range numNodes {
		step(i, actionStart, 0, m.start(&t, i))
	}
	if s.planned() || m.model.Damages > 0 { // the latter has plans of its own
		return
	}
	all, choices := allVoters, []Set{0, forgotten, keepVoters, keepVoters | forgotten}
	if m.model.Broker {
		all = allNodes
	}
	if m.model.ElectionsAfter == 0 {
		choices = choices[:2]
	}
	if m.model.Running {
		choices = append(choices, runningB, runningC, runningB|runningC)
	}
	for copies := Set(1); copies <= all; copies++ {
		for _, options := range choices {
			if m.refuses(s, runningVoters(options)) {
				continue
			}
			violated, reached = m.plan(&t, copies, newVoters(options), runningVoters(options), options&forgotten != 0)
			step(numNodes, actionPlan, copies|options, true)
		}
	}
}

// Bits of the argument of Plan, beside the set of copies.
const (
	keepVoters Set = 1 << (numNodes + iota)
	forgotten
	runningB
	runningC
)

func runningVoters(options Set) Set { return options / runningB << 1 }

func newVoters(options Set) Set {
	if options&keepVoters != 0 {
		return allVoters
	}
	return onlyA
}

func formatStep(_ int, i contract.Instance) string {
	action, args := actionNames[i.Action], Set(i.Args)
	switch i.Action {
	case actionElect:
		return fmt.Sprintf("%s(votes of %s)", action, args)
	case actionFetch:
		return fmt.Sprintf("%s(from %s)", action, args)
	case actionInstall, actionDemote:
		return fmt.Sprintf("%s(on %s)", action, args)
	case actionDamage:
		return fmt.Sprintf("%s(%s)", action, formatDamage(args))
	case actionRepair:
		return fmt.Sprintf("%s(%s)", action, formatRepair(args))
	case actionLoseDisks:
		if args&forgotten != 0 {
			return fmt.Sprintf("%s(%s, and unflushed messages)", action, args&allNodes)
		}
		return fmt.Sprintf("%s(%s)", action, args)
	case actionPlan:
		if running := runningVoters(args); running != 0 {
			return fmt.Sprintf("%s(copies %s, new voters %s, while %s run)", action, args&allNodes, newVoters(args), running)
		}
		if args&forgotten != 0 {
			return fmt.Sprintf("%s(copies %s without high watermarks, new voters %s)", action, args&allNodes, newVoters(args))
		}
		return fmt.Sprintf("%s(copies %s, new voters %s)", action, args&allNodes, newVoters(args))
	}
	return action
}

// Describe implements checker.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	if m.model.Messages {
		return s.Partition.describe()
	}
	var fields contract.Fields
	for i, n := range s.Nodes {
		at := name(i) + "."
		fields.Add(at+"phase", phaseNames[n.Phase], true)
		fields.Add(at+"epoch", fmt.Sprint(n.Epoch), true)
		fields.Add(at+"leader", n.Leader.String(), n.Leader != 0)
		fields.Add(at+"log", n.Log.String(), true)
		fields.Add(at+"committed", fmt.Sprintf("below offset %d", n.Committed), n.Committed > 0)
	}
	fields.Add("leading", s.Leading.String(), true)
	fields.Add("committed", s.Committed.String(), true)
	fields.Add("result", s.Result.String(), s.planned())
	fields.Add("broker's copy", "replaced", s.Replace)
	fields.Add("have partitions", s.Partitions.String(), s.Partitions != 0)
	return fields
}

// Env implements contract.Environment.
func (m *machine) Env(s *State) map[string]any {
	return map[string]any{"planned": s.planned(), "committed": int(s.Committed.End), "leaders": s.Leading.size(), "replace": s.Replace}
}
