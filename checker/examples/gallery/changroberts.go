package gallery

import "github.com/quorate/quorate/checker/model"

// Contender is a node of a ring, with the ids in flight to it.
type Contender struct {
	Initiator, Started, Lost, Won bool
	Inbox                         model.Set[model.Actor]
}

// Contest is a ring of nodes.
type Contest struct {
	Nodes []Contender `model:"by=Actor"`
}

// ChangRoberts elects the least id among the initiators of a ring. Each id travels until it meets a lesser initiator.
func ChangRoberts(c *model.Config) *model.Model[Contest] {
	n, naive := c.Int("nodes", 3), c.Bug("forward-all", "a contender also forwards greater ids", "OneWinner")
	var initial []Contest
	for _, nodes := range model.Tuples([]Contender{{Initiator: true}, {Lost: true}}, n) {
		initial = append(initial, Contest{nodes})
	}
	m, all := model.New("changroberts", initial...).Strict(), model.Range[model.Actor](n)
	forward := func(s *Contest, from, id model.Actor) bool { return s.Nodes[(int(from)+1)%n].Inbox.Add(id) }
	model.Action(m, "Start", all, func(s *Contest, a model.Actor) bool {
		return change(&s.Nodes[a].Started, false, true) && (!s.Nodes[a].Initiator || forward(s, a, a))
	}).Fair()
	model.Action(m, "Receive", model.Pairs(all, all), func(s *Contest, p model.Pair[model.Actor, model.Actor]) bool {
		me := &s.Nodes[p.A]
		if !me.Started || !me.Inbox.Remove(p.B) {
			return false
		}
		me.Lost = me.Lost || p.B < p.A && !naive
		me.Won = me.Won || p.B == p.A && !me.Lost
		return !me.Lost && (!naive || p.B == p.A) || forward(s, p.A, p.B)
	}).Fair()
	winners := func(s *Contest) int { return model.Count(s.Nodes, func(c Contender) bool { return c.Won }) }
	m.Invariant("OneWinner", func(s *Contest) bool { return winners(s) <= 1 })
	m.Eventually("Ends", func(s *Contest) bool {
		return winners(s) == 1 || model.Count(s.Nodes, func(c Contender) bool { return c.Initiator }) == 0
	})
	return m
}
