package recovery

import (
	"fmt"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
)

// withDamage adds the steps of damage.go, and the rules of a floor, to those of a quorum.
type withDamage struct{ *machine }

// NewWithDamage is [New] for a model with Damages.
func NewWithDamage(m *Model, r *Rules) module.Spec[DamageState] { return withDamage{&machine{m, r}} }

// Init implements module.Spec.
func (m withDamage) Init(yield func(*DamageState)) {
	m.machine.Init(func(s *State) { yield(&DamageState{State: *s}) })
}

// Next implements module.Spec.
func (m withDamage) Next(s *DamageState, yield func(module.Step[DamageState]), bounded func(contract.Bound)) {
	var t DamageState
	m.machine.Next(&s.State, func(step module.Step[State]) {
		t = *s
		t.State = *step.Next
		switch step.Instance.Action {
		case actionElect:
			if !s.floorsAllow(step.Process, Set(step.Instance.Args)) {
				return
			}
		case actionFetch:
			t.dropFloor(step.Process)
		case actionCommit:
			t.noteAcknowledged(&t.Nodes[step.Process])
		}
		yield(module.Step[DamageState]{
			Process: step.Process, Instance: step.Instance, Next: &t, Violated: step.Violated, Reached: step.Reached,
		})
	}, bounded)
	if s.planned() {
		return
	}
	for i := range numVoters {
		m.nextDamage(s, i, yield, bounded)
	}
	for copies := Set(1); copies <= allVoters; copies++ {
		t = *s
		violated, reached := m.rebuild(&t, copies)
		plan := contract.Instance{Action: actionPlan, Args: uint32(copies)}
		yield(module.Step[DamageState]{Process: numNodes, Instance: plan, Next: &t, Violated: violated, Reached: reached})
	}
}

// nextDamage yields the steps of one voter that concern its damage.
func (m *machine) nextDamage(s *DamageState, i int, yield func(module.Step[DamageState]), bounded func(contract.Bound)) {
	t := *s
	step := func(action contract.ActionID, args Set, violated, reached contract.Props) {
		instance := contract.Instance{Action: action, Args: uint32(args)}
		yield(module.Step[DamageState]{Process: i, Instance: instance, Next: &t, Violated: violated, Reached: reached})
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
		bounded(boundDamages)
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

// Check implements module.Spec.
func (m withDamage) Check(s *DamageState) contract.Props {
	violated := m.machine.Check(&s.State)
	for i := range numVoters {
		violated |= VoterKeepsAcknowledged.If(s.Nodes[i].running() && !s.keepsAcknowledged(i))
	}
	return violated
}

// Describe implements module.Spec.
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

// Env implements module.Spec.
func (m withDamage) Env(s *DamageState) map[string]any { return m.machine.Env(&s.State) }
