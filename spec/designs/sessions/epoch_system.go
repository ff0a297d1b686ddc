package sessions

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

// epochMachine is the transition system of the actions in epoch.go.
type epochMachine machine

var nodeNames = []string{"A", "B"}

// Info implements checker.Spec.
func (m *epochMachine) Info() *contract.Info {
	info := (*machine)(m).Info()
	info.Former, info.Processes = nil, nodeNames
	info.Hides = []string{"votes and fetches: a node with every committed record wins, or takes the leader's log, in one step", "eviction of sessions"}
	return info
}

// Init implements checker.Spec.
func (m *epochMachine) Init(out *checker.Sink[epochState]) {
	*out.Slot() = epochState{Epoch: 1, Leads: [numNodes]uint8{1, 0}}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Next implements checker.Spec.
func (m *epochMachine) Next(s *epochState, out *checker.Sink[epochState]) {
	t, rules := *s, m.rules
	var violated contract.Props
	step := func(node uint8, action contract.ActionID, args int, enabled bool) {
		if enabled {
			instance := contract.Instance{Action: action, Args: uint32(args)}
			*out.Slot() = t
			out.Commit(int(node), instance, violated, 0)
		}
		t, violated = *s, 0
	}
	for node := range uint8(numNodes) {
		step(node, actionElect, 0, t.elect(node))
		for i := range numDecisions {
			step(node, actionDecide, i, t.decide(i, node))
		}
	}
	step(1-s.Leader, actionFollow, 0, t.follow())
	for i, d := range s.Decisions {
		step(d.Node, actionAdmit, i, t.admit(i))
		step(d.Node, actionPropose, i, rules.propose(&t, i))
		step(d.Node, actionSend, i, rules.forward(&t, i))
	}
	enabled, isOutdated := t.execute()
	violated = OwnEpoch.If(isOutdated)
	step(s.Leader, actionExecute, 0, enabled)
}

// Check implements checker.Spec.
func (m *epochMachine) Check(*epochState) (violated, reached contract.Props) { return 0, 0 }

var decisionPhaseNames = [...]string{"", "decided", "admitted", "appended"}

// Describe implements checker.Spec.
func (m *epochMachine) Describe(s *epochState) []contract.Field {
	var fields contract.Fields
	fields.Add("leader", fmt.Sprintf("%s in epoch %d, committed %d", nodeNames[s.Leader], s.Epoch, s.Committed), true)
	for node, log := range s.Logs {
		fields.Add(nodeNames[node], fmt.Sprintf("leads %d, log %+v", s.Leads[node], log.Records[:log.End]), true)
	}
	for i, d := range s.Decisions {
		text := fmt.Sprintf("%s at %s for epoch %d", decisionPhaseNames[d.Phase], nodeNames[d.Node], d.Epoch)
		fields.Add(fmt.Sprint("command ", i+1), text, d.Phase != undecided)
	}
	return fields
}

// Env implements contract.Environment.
func (m *epochMachine) Env(s *epochState) map[string]any {
	return map[string]any{"epoch": int(s.Epoch), "committed": int(s.Committed)}
}
