package machine

// This file is a plain breadth-first search that keeps its graph, for the audit's questions about a small model.

import "github.com/quorate/quorate/checker/contract"

// stateGraph is the result of a search that an audit runs itself. States are numbered in the order of their discovery.
type stateGraph struct {
	states       []string         // in the worker's encoding
	predecessors [][]int          // by state
	cut          []int            // the states with a step that a bound excludes
	violated     contract.PropSet // the selected properties that ended the search
	// complete is not set if the search has met a violation, a panic or its limit.
	complete bool
}

// explore searches up to the given number of states with a worker, and with the symmetry of the audited search.
func (a *audit) explore(w *Worker, most int) (g stateGraph) {
	defer func() { _ = recover() }() // The worker may take steps that the model does not expect.
	w.skipsArgs = true
	sorter, numbers := a.setup.newWorker(), map[string]int{}
	number := func(state []byte) int {
		if a.Symmetry {
			state = sorter.canonical(state)
		}
		n, known := numbers[string(state)]
		if !known {
			n = len(g.states)
			g.states, g.predecessors = append(g.states, string(state)), append(g.predecessors, nil)
			numbers[g.states[n]] = n
		}
		return n
	}
	for _, start := range w.d.starts {
		number(w.fromPlain(stringBytes(start)))
	}
	for from := 0; from < len(g.states); from++ {
		violated, _ := w.Check(stringBytes(g.states[from]))
		w.Next(stringBytes(g.states[from]), func(s *Step) {
			if s.Bound > 0 && !s.Unsafe {
				g.cut = append(g.cut, from)
				return
			}
			to := number(s.State)
			violated, g.predecessors[to] = violated.Or(s.Violated), append(g.predecessors[to], from)
		})
		g.violated = violated.And(a.Selected)
		if g.violated.Any() || len(g.states) > most {
			return g
		}
	}
	g.complete = true
	return g
}

// firstWithoutPath returns the first state from which none of the targets is reachable, or -1.
func (g *stateGraph) firstWithoutPath(targets []int) int {
	hasPath := make([]bool, len(g.states))
	for len(targets) > 0 {
		s := targets[0]
		targets = targets[1:]
		if !hasPath[s] {
			hasPath[s] = true
			targets = append(targets, g.predecessors[s]...)
		}
	}
	for s, has := range hasPath {
		if !has {
			return s
		}
	}
	return -1
}
