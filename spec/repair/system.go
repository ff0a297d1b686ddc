package repair

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/internal/former"
)

const (
	actionElect contract.ActionID = iota
	actionAppend
	actionFlush
	actionFetch
	actionTakeSnapshot
	actionCrash
	actionDamage
	actionCutSilently
	actionAsk
	actionRepair
)

var actionNames = []string{"Elect", "Append", "Flush", "Fetch", "TakeSnapshot", "Crash", "Damage", "CutSilently", "Ask", "Repair"}

var nodeNames = []string{"A", "B", "C"}

// Model holds the constants of a model.
type Model struct {
	Name, Why, Unsafe string
	Deep              bool

	Elections, Appends, Snapshots, Damages uint8
	// Crashes bounds the crashes of leaders. If it is 0, a leader flushes each record as it appends it.
	Crashes uint8
	// SmallFiles allows damage to the election state and the recovery point.
	SmallFiles bool
	// Instant makes the survey a part of the repair's step, which keeps models with several damaged files small.
	Instant bool
	// Untraceable allows damage that leaves no trace of a record.
	Untraceable bool
	// Impatient lets a voter whose damage looks like a torn write start without the answers of the others.
	Impatient bool
}

func (m *Model) constants() string {
	return fmt.Sprintf("elections %d, appends %d, snapshots %d, crashes %d, damages %d, "+
		"small files %t, instant %t, untraceable %t, impatient %t",
		m.Elections, m.Appends, m.Snapshots, m.Crashes, m.Damages, m.SmallFiles, m.Instant, m.Untraceable, m.Impatient)
}

type machine struct {
	model *Model
	rules *Rules
}

// Info implements module.Spec.
func (m *machine) Info() *contract.Info {
	return &contract.Info{
		Name: m.model.Name, Actions: actionNames, Properties: Properties, FormatStep: formatStep, Processes: nodeNames, Former: former.Checkpoints(),
		Constants: []contract.Constant{{Name: "model", Value: m.model.constants()}},
		Hides:     []string{"the parts of an election, a fetch and an exchange of directories", "changes of the voters"},
	}
}

// Init implements module.Spec.
func (m *machine) Init(yield func(*State)) { yield(new(State)) }

// successors builds the steps from one state.
type successors struct {
	*machine
	from              *State
	next              State
	violated, reached contract.Props
	yield             func(module.Step[State])
}

// offer passes on the step that has changed next, if it is enabled, and resets next.
func (o *successors) offer(process int, action contract.ActionID, args int, enabled bool) {
	if enabled {
		o.commit()
		instance := contract.Instance{Action: action, Args: uint32(args)}
		o.yield(module.Step[State]{Process: process, Instance: instance, Next: &o.next, Violated: o.violated, Reached: o.reached})
	}
	o.next, o.violated, o.reached = *o.from, 0, 0
}

// commit lets each leader commit what it can, as a part of the step.
func (o *successors) commit() {
	for i := range o.next.Nodes {
		n := &o.next.Nodes[i]
		if n.Role != Leader {
			continue
		}
		if o.model.Crashes == 0 {
			n.Acknowledged[i] = n.Log.End
		}
		if log := committedBy(n); log.End > o.next.Committed.End {
			o.next.Committed = log
		}
	}
}

// Next implements module.Spec.
func (m *machine) Next(s *State, yield func(module.Step[State]), _ func(contract.Bound)) {
	o := successors{machine: m, from: s, next: *s, yield: yield}
	for i := range s.Nodes {
		if s.Nodes[i].Role == Damaged {
			o.repairSteps(i)
		} else {
			o.quorumSteps(i)
		}
		if s.Damages < m.model.Damages && s.Elections > 0 {
			o.damageSteps(i)
		}
	}
}

func (o *successors) quorumSteps(i int) {
	s, t, n := o.from, &o.next, &o.from.Nodes[i]
	for peer := range s.Nodes {
		if peer == i {
			continue
		}
		// The voters are alike, so the first election may as well be that of A, with the vote of B.
		if s.Elections < o.model.Elections && (s.Elections > 0 || i == 0 && peer == 1) {
			o.violated = VotesOnce.If((s.Votes[i]|s.Votes[peer])>>nextEpoch(n, &s.Nodes[peer])&1 == 1)
			o.offer(i, actionElect, peer, elect(t, i, peer))
		}
		o.offer(i, actionFetch, peer, fetch(t, i, peer))
	}
	if n.Role == Leader && s.Appends < o.model.Appends {
		t.Nodes[i].Log, t.Appends = n.Log.with(n.Epoch), s.Appends+1
		o.offer(i, actionAppend, 0, true)
	}
	if n.Role == Leader && n.Acknowledged[i] < n.Log.End {
		t.Nodes[i].Acknowledged[i] = n.Log.End
		o.offer(i, actionFlush, 0, true)
	}
	o.offer(i, actionTakeSnapshot, 0, s.Snapshots < o.model.Snapshots && takeSnapshot(t, i))
	o.offer(i, actionCrash, 0, s.Crashes < o.model.Crashes && crash(t, i))
}

func (o *successors) damageSteps(i int) {
	for stop := range stops {
		for kind := range damageKinds {
			if !o.model.SmallFiles && (kind == damagedElection || kind == damagedPoint) {
				continue
			}
			enabled := damage(&o.next, i, stop, kind) && (o.model.Untraceable || leavesTrace(&o.next))
			o.offer(i, actionDamage, stop|kind<<2, enabled)
		}
	}
	o.offer(i, actionCutSilently, 0, o.model.Untraceable && cutSilently(&o.next, i))
}

func (o *successors) repairSteps(i int) {
	s, n := o.from, &o.from.Nodes[i]
	hasLeader := slices.ContainsFunc(s.Nodes[:], func(n Node) bool { return n.Role == Leader })
	for peer := range s.Nodes {
		o.offer(i, actionAsk, peer, !o.model.Instant && peer != i && o.rules.ask(&o.next, i, peer))
		for end := range s.Nodes[peer].Log.End + 1 {
			if o.model.Instant {
				o.rules.survey(&o.next, i)
			}
			enabled := o.rules.repair(&o.next, i, peer, end, o.model.Impatient)
			keeps := o.next.Nodes[i].Log.contains(n.Log)
			o.reached = RepairedWithoutLeader.If(!hasLeader && keeps && n.Damage.Records != 0) | UncommittedDropped.If(!keeps)
			o.offer(i, actionRepair, peer|int(end)<<2, enabled)
		}
	}
}

func formatStep(process int, in contract.Instance) string {
	action, node, low, high := actionNames[in.Action], nodeNames[process], in.Args&3, in.Args>>2
	switch in.Action {
	case actionElect:
		return fmt.Sprintf("%s(%s, with the vote of %s)", action, node, nodeNames[low])
	case actionFetch, actionAsk:
		return fmt.Sprintf("%s(%s, %s)", action, node, nodeNames[low])
	case actionRepair:
		return fmt.Sprintf("%s(%s, with the log of %s below offset %d)", action, node, nodeNames[low], high)
	case actionDamage:
		what := fmt.Sprint("record ", int(high)-damagedRecord)
		if high < damagedRecord {
			what = [...]string{"snapshot", "election state", "recovery point"}[high]
		}
		return fmt.Sprintf("%s(%s, %s%s)", action, node, what, [...]string{"", ", after a crash", ", after a crash during writes"}[low])
	}
	return fmt.Sprintf("%s(%s)", action, node)
}

// Describe implements module.Spec.
func (m *machine) Describe(s *State) []contract.Field {
	var fields contract.Fields
	for i := range s.Nodes {
		n, at := &s.Nodes[i], nodeNames[i]+"."
		fields.Add(at+"role", fmt.Sprintf("%s in epoch %d", [...]string{"follower", "leader", "damaged"}[n.Role], n.Epoch), true)
		fields.Add(at+"log", n.Log.String(), true)
		fields.Add(at+"snapshot", fmt.Sprint("below offset ", n.Snapshot), n.Snapshot > 0)
		fields.Add(at+"acknowledged", fmt.Sprint(n.Acknowledged), n.Role == Leader)
		fields.Add(at+"damage", fmt.Sprintf("%+v", n.Damage), n.Role == Damaged)
		fields.Add(at+"survey", fmt.Sprintf("%+v", n.Survey), n.Survey != Survey{})
	}
	fields.Add("committed", s.Committed.String(), true)
	return fields
}

// Env implements module.Spec.
func (m *machine) Env(s *State) map[string]any {
	return map[string]any{"committed": int(s.Committed.End), "damages": int(s.Damages), "elections": int(s.Elections)}
}
