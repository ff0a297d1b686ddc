package liveness

import "slices"

// cycle finds a short fair cycle through entry, within its component. If unsatisfied is set, the cycle includes a
// state that does not satisfy q. It returns successor numbers, or none if the behaviour may stutter in entry
// forever.
//
// The cycle is not always the shortest, which is hard to find. It repeatedly goes to the nearest fairness
// obligation that is still unmet, and then returns to its start.
func (l *liveRun) cycle(scc *sccFinder, entry uint32, unsatisfied bool, q question) []uint32 {
	c := &cycleFinder{g: &l.liveGraph, scc: scc, mark: make([]uint32, l.n), parent: make([]uint32, l.n), edge: make([]uint32, l.n)}
	var path []cycleStep
	for {
		at := entry
		if n := len(path); n > 0 {
			at = l.to[path[n-1].edge]
		}
		whole := append(slices.Clone(path), c.search(at, func(s uint32) bool { return s == entry }, nil)...)
		lacks, lacksState := c.lacks(entry, whole), unsatisfied
		if lacksState {
			lacksState = q.satisfied(l.atoms[entry])
			for _, s := range whole {
				lacksState = lacksState && q.satisfied(l.atoms[s.state])
			}
		}
		if !lacks.any() && !lacksState {
			numbers := make([]uint32, len(whole))
			for i, s := range whole {
				numbers[i] = s.edge - l.first[s.state]
			}
			return numbers
		}
		more := c.search(at,
			func(s uint32) bool {
				return lacksState && !q.satisfied(l.atoms[s]) || lacks.and(l.weak).without(l.enabled.at(s)).any()
			},
			func(s, e uint32) bool { return lacks.and(l.conditions(s, e)).any() })
		if len(more) == 0 {
			panic("checker: liveness: internal error: a fair component does not satisfy a fairness condition")
		}
		path = append(path, more...)
	}
}

type cycleStep struct{ state, edge uint32 }

// cycleFinder searches within one component.
type cycleFinder struct {
	g            *liveGraph
	scc          *sccFinder
	mark         []uint32
	round        uint32
	parent, edge []uint32
	queue        []uint32
}

// lacks returns the fairness conditions that a cycle starting at entry does not satisfy.
func (c *cycleFinder) lacks(entry uint32, cycle []cycleStep) conditionSet {
	always, ever, taken := c.g.enabled.at(entry), c.g.enabled.at(entry), conditionSet{}
	for _, s := range cycle {
		enabled := c.g.enabled.at(s.state)
		always, ever = always.and(enabled), ever.or(enabled)
		taken = taken.or(c.g.conditions(s.state, s.edge))
	}
	return c.g.unmet(always, ever, taken)
}

// search returns a shortest path that ends in a state that satisfies goal, or with a step that satisfies last. The
// path is empty if from satisfies goal.
func (c *cycleFinder) search(from uint32, goal func(s uint32) bool, last func(s, e uint32) bool) []cycleStep {
	c.round++
	c.queue = append(c.queue[:0], from)
	c.mark[from], c.parent[from] = c.round, noNode
	for at := 0; at < len(c.queue); at++ {
		s := c.queue[at]
		if goal(s) {
			return c.back(s)
		}
		for e := c.g.first[s]; e < c.g.first[s+1]; e++ {
			if !c.scc.inside(s, e) {
				continue
			}
			if last != nil && last(s, e) {
				return append(c.back(s), cycleStep{s, e})
			}
			if t := c.g.to[e]; c.mark[t] != c.round {
				c.mark[t], c.parent[t], c.edge[t] = c.round, s, e
				c.queue = append(c.queue, t)
			}
		}
	}
	return nil
}

func (c *cycleFinder) back(s uint32) []cycleStep {
	var path []cycleStep
	for c.parent[s] != noNode {
		path = append(path, cycleStep{c.parent[s], c.edge[s]})
		s = c.parent[s]
	}
	slices.Reverse(path)
	return path
}
