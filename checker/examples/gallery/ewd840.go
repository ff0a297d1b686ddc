package gallery

import (
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// Ring is a ring of nodes with a token.
type Ring struct {
	Active, Black []bool `model:"by=Actor"`
	Token         model.Actor
	TokenBlack    bool
}

// EWD840 is Dijkstra's detection of termination in a ring. A node that wakes a later one turns
// black, which makes the token's round inconclusive.
func EWD840(c *model.Config) *model.Model[Ring] {
	n := c.Int("nodes", 3)
	staysWhite := c.Bug("stay-white", "a node that wakes another keeps its colour", "Sound")
	nodes := model.Range[model.Actor](n)
	var initial []Ring
	for bits := range 1 << (2 * n) {
		s := Ring{Active: make([]bool, n), Black: make([]bool, n), TokenBlack: true}
		for i := range n {
			s.Active[i], s.Black[i] = bits>>i&1 == 1, bits>>(n+i)&1 == 1
		}
		for _, s.Token = range nodes {
			initial = append(initial, s)
		}
	}
	m := model.New("ewd840", initial...).Strict()
	m.Action("Probe", func(s *Ring) bool {
		again := s.Token == 0 && (s.TokenBlack || s.Black[0])
		s.Token, s.TokenBlack, s.Black[0] = nodes[n-1], false, false
		return again
	}).Fair()
	model.Action(m, "Pass", nodes[1:], func(s *Ring, i model.Actor) bool {
		ready := s.Token == i && (!s.Active[i] || s.Black[i] || s.TokenBlack)
		s.Token, s.TokenBlack, s.Black[i] = i-1, s.TokenBlack || s.Black[i], false
		return ready
	}).Fair()
	model.Action(m, "Wake", model.Pairs(nodes, nodes), func(s *Ring, p model.Pair[model.Actor, model.Actor]) bool {
		if p.A == p.B || !s.Active[p.A] {
			return false
		}
		s.Active[p.B], s.Black[p.A] = true, s.Black[p.A] || p.B > p.A && !staysWhite
		return true
	})
	model.Action(m, "Rest", nodes, func(s *Ring, i model.Actor) bool {
		was := s.Active[i]
		s.Active[i] = false
		return was
	})
	terminated := func(s *Ring) bool { return !slices.Contains(s.Active, true) }
	detected := func(s *Ring) bool { return s.Token == 0 && !s.TokenBlack && !s.Black[0] && !s.Active[0] }
	m.Invariant("Sound", func(s *Ring) bool { return !detected(s) || terminated(s) })
	m.LeadsTo("Detects", terminated, detected)
	return m
}
