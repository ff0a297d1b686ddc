package recovery

import (
	"fmt"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
)

// withDamage adds the steps of damage.go, and the rules of a floor, to those of a quorum.
type withDamage struct{ *machine }

// NewWithDamage is [New] for a model with Damages.
func NewWithDamage(m *Model, r *Rules) checker.Spec[DamageState] { return withDamage{&machine{m, r}} }

// Init implements checker.Spec.
func (m withDamage) Init(out *checker.Sink[DamageState]) {
	*out.Slot() = DamageState{State: m.initial()}
	out.Commit(-1, contract.Instance{}, 0, 0)
}

// Next implements checker.Spec.
func (m withDamage) Next(s *DamageState, out *checker.Sink[DamageState]) {
	m.steps(&s.State, func(process int, i contract.Instance, next *State, violated, reached contract.Props) {
		t := out.Slot()
		*t = *s
		t.State = *next
		switch i.Action {
		case actionElect:
			if !s.floorsAllow(process, Set(i.Args)) {
				return
			}
		case actionFetch:
			t.dropFloor(process)
		case actionCommit:
			t.noteAcknowledged(&t.Nodes[process])
		}
		out.Commit(process, i, violated, reached)
	}, out.Bounded)
	if s.planned() {
		return
	}
	for i := range numVoters {
		m.nextDamage(s, i, out)
	}
	for copies := Set(1); copies <= allVoters; copies++ {
		t := out.Slot()
		*t = *s
		violated, reached := m.rebuild(t, copies)
		plan := contract.Instance{Action: actionPlan, Args: uint32(copies)}
		out.Commit(numNodes, plan, violated, reached)
	}
}

// nextDamage emits the steps of one voter that concern its damage.
func (m *machine) nextDamage(s *DamageState, i int, out *checker.Sink[DamageState]) {
	t := *s
	step := func(action contract.ActionID, args Set, violated, reached contract.Props) {
		instance := contract.Instance{Action: action, Args: uint32(args)}
		*out.Slot() = t
		out.Commit(i, instance, violated, reached)
		t = *s
	}
	n := &s.Nodes[i]
	if n.Phase == Repaired || n.Phase == Damaged && !s.Damage[i].Foreign {
		step(actionStart, 0, m.startDamaged(&t, i), 0)
	}
	switch {
	case n.Phase == Repaired:
		m.undo(&t, i)
		step(actionUndo, 0, 0, 0)
	case s.hasFloor(i):
		for copies := range allVoters + 1 {
			for source := range copies.members {
				for _, how := range []Set{0, exactly} {
					if copies.has(i) && m.repair(&t, i, source, copies, how == exactly) {
						usesCutOff := n.Phase == Up && source == i && !t.hasFloor(i)
						step(actionRepair, copies|Set(source)<<numNodes|how, 0, FloorByHand.If(t.hasFloor(i))|CutOffSaved.If(usesCutOff))
					}
				}
			}
		}
	case s.Damages == m.model.Damages:
		out.Bounded(boundDamages)
	default:
		for hole := range n.Log.End {
			for _, how := range []Set{0, endUnknown, foreign | endUnknown} {
				damage(&t, i, hole, how)
				step(actionDamage, Set(hole)|how, 0, 0)
			}
		}
	}
}

// exactly is a bit of the argument of Repair, beside the copies and the source.
const exactly Set = 1 << 7

func formatRepair(args Set) string {
	text := fmt.Sprintf("copies %s, log of %s", args&allNodes, name(int(args&^exactly>>numNodes)))
	if args&exactly != 0 {
		text += ", up to the former end"
	}
	return text
}

func formatDamage(args Set) string {
	text := fmt.Sprint("offset ", uint8(args&allNodes))
	if args&endUnknown != 0 {
		text += ", end unknown"
	}
	if args&foreign != 0 {
		text += ", after Kafka"
	}
	return text
}

// Check implements checker.Spec.
func (m withDamage) Check(s *DamageState) (violated, reached contract.Props) {
	violated, _ = m.machine.Check(&s.State)
	for i := range numVoters {
		violated |= VoterKeepsAcknowledged.If(s.Nodes[i].running() && !s.keepsAcknowledged(i))
	}
	return violated, 0
}

// Describe implements checker.Spec.
func (m withDamage) Describe(s *DamageState) []contract.Field {
	fields := contract.Fields(m.machine.Describe(&s.State))
	for i, d := range s.Damage {
		at := name(i) + "."
		fields.Add(at+"had", fmt.Sprintf("%s, damaged at offset %d", d.Had, d.Hole), d.Had.End > 0)
		fields.Add(at+"floor", d.Bound.String(), s.hasFloor(i))
		fields.Add(at+"program", "Kafka", d.Foreign)
		fields.Add(at+"acknowledged", fmt.Sprint("below offset ", s.Acknowledged[i]), s.Acknowledged[i] > 0)
	}
	return fields
}

// Env implements contract.Environment.
func (m withDamage) Env(s *DamageState) map[string]any { return m.machine.Env(&s.State) }
