package gallery

import "github.com/quorate/quorate/checker/model"

// Machine is a node that tracks its balance: messages sent minus messages received.
type Machine struct {
	Active, Black    bool
	Balance, Pending int8
}

// Machines is a ring of nodes, and a token that adds up their balances.
type Machines struct {
	Nodes      []Machine `model:"by=Actor"`
	Token      model.Actor
	Sum        int8
	TokenBlack bool
}

// EWD998 is Safra's termination detection, in which message delivery takes time. A node turns black when it
// receives a message.
func EWD998(c *model.Config) *model.Model[Machines] {
	n, most := c.Int("nodes", 2), int8(c.Int("messages", 3))
	staysWhite := c.Bug("stay-white", "a node that receives a message keeps its colour", "Sound")
	all := model.Range[model.Actor](n)
	var initial []Machines
	for _, p := range model.Pairs(model.Tuples([]Machine{{}, {Active: true}, {Black: true}, {Active: true, Black: true}}, n), all) {
		initial = append(initial, Machines{Nodes: p.A, Token: p.B, TokenBlack: true})
	}
	m := model.New("ewd998", initial...).Strict()
	m.Action("Probe", func(s *Machines) bool {
		again := s.Token == 0 && (s.TokenBlack || s.Nodes[0].Black || s.Nodes[0].Balance+s.Sum > 0)
		s.Token, s.Sum, s.TokenBlack, s.Nodes[0].Black = all[n-1], 0, false, false
		return again
	})
	model.Action(m, "Pass", all[1:], func(s *Machines, i model.Actor) bool {
		me := &s.Nodes[i]
		s.Sum, s.TokenBlack, me.Black = s.Sum+me.Balance, s.TokenBlack || me.Black, false
		return !me.Active && change(&s.Token, i, i-1)
	})
	model.Action(m, "Send", model.Pairs(all, all), func(s *Machines, p model.Pair[model.Actor, model.Actor]) bool {
		s.Nodes[p.A].Balance++
		s.Nodes[p.B].Pending++
		return p.A != p.B && s.Nodes[p.A].Active
	})
	model.Action(m, "Receive", all, func(s *Machines, i model.Actor) bool {
		was := s.Nodes[i]
		s.Nodes[i] = Machine{true, was.Black || !staysWhite, was.Balance - 1, was.Pending - 1}
		return was.Pending > 0
	})
	model.Action(m, "Rest", all, func(s *Machines, i model.Actor) bool { return change(&s.Nodes[i].Active, true, false) })
	m.Bound("messages", func(s *Machines) bool {
		return s.Sum <= 3*most && model.Count(s.Nodes, func(m Machine) bool { return m.Balance > most || m.Pending > most }) == 0
	})
	m.Invariant("Sound", func(s *Machines) bool {
		first := s.Nodes[0]
		detected := s.Token == 0 && !s.TokenBlack && !first.Black && !first.Active && s.Sum+first.Balance == 0
		return !detected || model.Count(s.Nodes, func(m Machine) bool { return m.Active || m.Pending > 0 }) == 0
	})
	return m
}
