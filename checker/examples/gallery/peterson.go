package gallery

import "github.com/quorate/quorate/checker/model"

// Lock is two threads, each at a line of its program, and the variables that they share.
type Lock struct {
	Line  [2]int  `model:"by=Actor"`
	Wants [2]bool `model:"by=Actor"`
	Turn  model.Actor
}

// Peterson is Peterson's lock. A thread sets its flag, yields the turn, and enters unless the other thread has both
// its flag set and the turn.
func Peterson(c *model.Config) *model.Model[Lock] {
	const idle, announce, giveWay, wait, inside, leave = 0, 1, 2, 3, 4, 5
	greedy := c.Bug("take-turn", "a thread takes the turn instead of giving it away", "Exclusive")
	m := model.New("peterson", Lock{}).Strict()
	model.Action(m, "Step", model.Range[model.Actor](2), func(s *Lock, me model.Actor) bool {
		line := s.Line[me]
		s.Line[me] = (line + 1) % (leave + 1)
		switch line {
		case announce, leave:
			s.Wants[me] = line == announce
		case giveWay:
			s.Turn = 1 - me
			if greedy {
				s.Turn = me
			}
		}
		return line != wait || !s.Wants[1-me] || s.Turn == me
	}).Fair()
	m.Invariant("Exclusive", func(s *Lock) bool { return s.Line != [2]int{inside, inside} })
	m.LeadsTo("Enters", func(s *Lock) bool { return s.Line[0] != idle }, func(s *Lock) bool { return s.Line[0] == inside })
	return m
}
