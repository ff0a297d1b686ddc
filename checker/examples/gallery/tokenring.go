package gallery

import "github.com/quorate/quorate/checker/model"

// Counters is a ring of counters.
type Counters struct {
	Count []uint8 `model:"by=Actor"`
}

// TokenRing is Dijkstra's self-stabilizing ring (EWD426). From any initial counters, it converges to a single
// token.
func TokenRing(c *model.Config) *model.Model[Counters] {
	n := c.Int("nodes", 4)
	values := n
	if c.Bug("two-values", "a counter is a single bit", "OneToken") {
		values = 2
	}
	hasToken := func(s *Counters, i int) bool { return (s.Count[i] == s.Count[(i+n-1)%n]) == (i == 0) }
	var initial []Counters
	for _, count := range model.Tuples(model.Range[uint8](values), n) {
		initial = append(initial, Counters{count})
	}
	m := model.New("tokenring", initial...).Strict()
	model.Action(m, "Pass", model.Range[model.Actor](n), func(s *Counters, i model.Actor) bool {
		had := hasToken(s, int(i))
		s.Count[i] = s.Count[(int(i)+n-1)%n]
		if i == 0 {
			s.Count[0] = (s.Count[0] + 1) % uint8(values)
		}
		return had
	}).Fair()
	m.Stabilizes("OneToken", func(s *Counters) bool {
		return model.Count(model.Range[int](n), func(i int) bool { return hasToken(s, i) }) == 1
	})
	return m
}
