package explore

import (
	"fmt"
	"math/rand/v2"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// drawnSystem is a random System. It takes each decision from a hash of its seed and of all that the method may read. It has
// every feature of the contract: budgets, bounds, immediate, kept and copied messages, ghosts, outlines and symmetry.
type drawnSystem struct {
	seed uint64
	info contract.Info
	// isSymmetric keeps the processes' names out of the decisions. observes lets steps call for Observe.
	isSymmetric, observes bool
	phases                uint64
	// These are sets of kinds of messages. With undirected, two processes share one connection.
	immediate, connectionless uint8
	undirected                bool
	// One in rarity of the situations violates a property.
	rarity uint64
}

type (
	drawnProcess struct{ Name, Phase, Contact uint8 } // Contact is the process that it has last remembered, or itself
	drawnMessage struct{ From, To, Kind uint8 }
	drawnGhost   struct{ Count, Actor uint8 } // Actor is 1 more than a process, or 0
	drawnSteps   = contract.Steps[drawnProcess, drawnMessage]
)

const (
	drawnKinds   = 4 // the odd ones are responses
	drawnActions = 6
	drawnGoals   = 5
)

const (
	drawnOne contract.Props = 1 << iota
	drawnPair
	drawnStep
	drawnHistory
	drawnRestated
	firstDrawnGoal
)

func drawSystem(seed uint64) *drawnSystem {
	random := rand.New(rand.NewPCG(seed, 0))
	sparse := func() uint8 { return uint8(random.Uint32() & random.Uint32()) }
	s := &drawnSystem{
		seed: seed, isSymmetric: random.IntN(3) == 0, observes: random.IntN(4) > 0, phases: 3 + random.Uint64N(6),
		immediate: sparse(), connectionless: sparse(), undirected: random.IntN(6) == 0, rarity: 10 << random.IntN(8),
	}
	s.info = contract.Info{
		Name: fmt.Sprint("drawn-", seed), Processes: []string{"A", "B", "C", "D"}[:2+random.IntN(3)], Bounds: []string{"first", "second"},
		Budgets:     []contract.BudgetInfo{{}, {Name: "few", Limit: uint8(random.IntN(3))}, {Name: "one", Limit: uint8(random.IntN(2))}},
		AnyInFlight: random.IntN(2) == 0, MaxInFlight: 1 + random.IntN(3),
		Properties: []contract.Property{
			{Name: "One"}, {Name: "Pair"}, {Name: "Step", Kind: contract.Always, Subject: "Action0"},
			{Name: "History", Kind: contract.Always, Subject: "Goal0"}, {Name: "Restated", Kind: contract.Always, Restates: "Guard"},
		},
	}
	for i := range drawnActions {
		s.info.Actions = append(s.info.Actions, fmt.Sprint("Action", i))
	}
	for i := range drawnGoals {
		s.info.Properties = append(s.info.Properties, contract.Property{Name: fmt.Sprint("Goal", i), Kind: contract.Sometimes})
	}
	return s
}

// dice returns the generator for a situation.
func (s *drawnSystem) dice(method byte, inputs ...uint8) *rand.Rand {
	return rand.New(rand.NewPCG(s.seed, store.HashBytes(inputs, uint64(method))))
}

// name returns what a decision may know of a process's name.
func (s *drawnSystem) name(process uint8) uint8 {
	if s.isSymmetric {
		return 0
	}
	return process
}

func (s *drawnSystem) Info() *contract.Info { return &s.info }

func (s *drawnSystem) Init(yield func([]drawnProcess, []drawnMessage, drawnGhost)) {
	for phase := range uint8(1 + s.dice('i').IntN(2)) {
		var all []drawnProcess
		for name := range uint8(len(s.info.Processes)) {
			all = append(all, drawnProcess{name, phase, name})
		}
		var network []drawnMessage
		if phase > 0 && !s.isSymmetric {
			network = append(network, drawnMessage{From: 1, Kind: 2})
		}
		yield(all, network, drawnGhost{})
	}
}

func (s *drawnSystem) Local(p *drawnProcess, b contract.Budget, out *drawnSteps) {
	for peer := range uint8(len(s.info.Processes)) {
		if peer != p.Name {
			s.addSteps(s.dice('l', s.name(p.Name), s.name(peer), p.Phase, uint8(b)), p, peer, 0, out)
		}
	}
}

func (s *drawnSystem) Deliver(p *drawnProcess, m *drawnMessage, out *drawnSteps) {
	kind := m.Kind + 1
	if m.From == p.Contact {
		kind += drawnKinds
	}
	s.addSteps(s.dice('d', s.name(p.Name), s.name(m.From), p.Phase, kind), p, m.From, m.Kind+1, out)
}

// addSteps adds up to two steps. They send only messages from some kind on, so that every exchange ends.
func (s *drawnSystem) addSteps(dice *rand.Rand, p *drawnProcess, peer, firstKind uint8, out *drawnSteps) {
	if dice.IntN(8) == 0 {
		out.Stopped(contract.Bound(dice.IntN(len(s.info.Bounds))))
	}
	for range []int{0, 1, 1, 2}[dice.IntN(4)] {
		step := out.Add()
		step.Instance, step.Next = contract.Instance{Action: contract.ActionID(dice.IntN(drawnActions - 1)), Args: uint32(peer)}, *p
		if dice.IntN(3) > 0 {
			step.Next.Phase = uint8(dice.Uint64N(s.phases))
		}
		if dice.IntN(12) == 0 {
			step.Next.Contact = peer
		}
		step.Keep, step.Observe = dice.IntN(6) == 0, s.observes && dice.IntN(6) == 0
		step.Violated = drawnStep.If(dice.Uint64N(s.rarity) == 0) | drawnRestated.If(dice.Uint64N(s.rarity) == 0)
		step.Reached = (firstDrawnGoal << dice.IntN(drawnGoals)).If(dice.IntN(10) == 0)
		for range []int{0, 0, 1, 1, 1, 2}[dice.IntN(6)] {
			m := drawnMessage{p.Name, []uint8{peer, peer, peer, p.Contact}[dice.IntN(4)], firstKind + uint8(dice.IntN(2))}
			if m.Kind < drawnKinds {
				step.Sends[step.SendN], step.SendN = m, step.SendN+1
			}
		}
	}
}

func (s *drawnSystem) Network(m *drawnMessage, out *contract.Fates[drawnMessage]) {
	dice := s.dice('n', s.name(m.From), s.name(m.To), m.Kind)
	for range dice.IntN(3) {
		other := drawnMessage{m.To, m.From, uint8(dice.IntN(drawnKinds))}
		out.List = append(out.List, contract.Fate[drawnMessage]{
			Instance: contract.Instance{Action: drawnActions - 1}, Budget: contract.Budget(dice.IntN(3)),
			Becomes: [2]drawnMessage{other, *m}, N: uint8(dice.IntN(3)),
		})
	}
}

func (s *drawnSystem) Route(m *drawnMessage) contract.Route {
	opener, peer := m.From, m.To
	if s.undirected && opener > peer || !s.undirected && m.Kind%2 == 1 {
		opener, peer = peer, opener
	}
	route := contract.Route{Dst: m.To, Immediate: s.immediate>>m.Kind&1 == 1}
	if s.connectionless>>m.Kind&1 == 0 {
		route.Conn = 1 + uint16(opener)<<4 + uint16(peer)
	}
	return route
}

// Each method reads these bits of a phase.
var drawnSights = [contract.NumSights]uint8{contract.SightActing: 0b011, contract.SightWatched: 0b100, contract.SightChecked: 0b110}

func (s *drawnSystem) Outline(p *drawnProcess, of contract.Sight) drawnProcess {
	return drawnProcess{p.Name, p.Phase & drawnSights[of], p.Name}
}

func (s *drawnSystem) Observe(g *drawnGhost, v *contract.View[drawnProcess]) contract.Props {
	var watched uint8 // a sum, or else a bit for each process
	for i, p := range v.P[:v.N] {
		if i != v.Actor && p.Phase&drawnSights[contract.SightWatched] != 0 {
			watched += 1 << s.name(uint8(i))
		}
	}
	acting := drawnSights[contract.SightActing]
	dice := s.dice('o', g.Count, s.name(uint8(v.Actor)), v.Old.Phase&acting, v.P[v.Actor].Phase&acting, watched)
	if g.Count = uint8(dice.IntN(2)); g.Actor == 0 && dice.IntN(3) == 0 {
		g.Actor = uint8(v.Actor + 1)
	}
	return drawnHistory.If(dice.Uint64N(2*s.rarity) == 0)
}

func (s *drawnSystem) CheckOne(p *drawnProcess, g *drawnGhost) contract.Props {
	seen := p.Phase & drawnSights[contract.SightChecked]
	return drawnOne.If(seen > 0 && g.Actor != p.Name+1 && s.dice('1', s.name(p.Name), seen, g.Count).Uint64N(s.rarity/2) == 0)
}

func (s *drawnSystem) CheckPair(a, b *drawnProcess) contract.Props {
	x, y := a.Phase&drawnSights[contract.SightChecked], b.Phase&drawnSights[contract.SightChecked]
	if s.isSymmetric {
		return drawnPair.If(x+y > 0 && s.dice('2', max(x, y), min(x, y)).Uint64N(s.rarity) == 0)
	}
	// Only one pair can fail, so that no other hides a pair that the search has left out.
	dice := s.dice('p')
	first := dice.IntN(len(s.info.Processes) - 1)
	second := first + 1 + dice.IntN(len(s.info.Processes)-1-first)
	isThePair := int(a.Name) == first && int(b.Name) == second
	return drawnPair.If(isThePair && x > 0 && s.dice('2', x, y).Uint64N(2+s.rarity/40) == 0)
}

func (s *drawnSystem) Interchangeable() [][]uint8 {
	if !s.isSymmetric {
		return nil
	}
	return [][]uint8{[]uint8{0, 1, 2, 3}[:len(s.info.Processes)]}
}

func (*drawnSystem) PermuteProcess(perm contract.Perm, p *drawnProcess) drawnProcess {
	return drawnProcess{perm[p.Name], p.Phase, perm[p.Contact]}
}

func (*drawnSystem) PermuteMessage(perm contract.Perm, m *drawnMessage) drawnMessage {
	return drawnMessage{perm[m.From], perm[m.To], m.Kind}
}

func (*drawnSystem) PermuteGhost(perm contract.Perm, g *drawnGhost) drawnGhost {
	if g.Actor == 0 {
		return *g
	}
	return drawnGhost{g.Count, perm[g.Actor-1] + 1}
}

func (*drawnSystem) DescribeProcess(p *drawnProcess) []contract.Field {
	return []contract.Field{{Path: "state", Value: fmt.Sprint(*p)}}
}

func (*drawnSystem) DescribeMessage(m *drawnMessage) string { return fmt.Sprint(*m) }

func (*drawnSystem) DescribeGhost(g *drawnGhost) []contract.Field {
	return []contract.Field{{Path: "state", Value: fmt.Sprint(*g)}}
}

func (*drawnSystem) Env([]*drawnProcess, []*drawnMessage, *drawnGhost) map[string]any { return nil }
