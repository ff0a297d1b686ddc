package liveness

import "github.com/quorate/quorate/checker/contract"

// smallGraph is the largest number of states for which a result keeps its graph.
const smallGraph = 5000

// Graph is the state graph of a small run, so that another algorithm can confirm the verdicts.
type Graph struct {
	Liveness *contract.Liveness
	Initial  []int
	States   []GraphState
}

// GraphState is a state of a [Graph]. Bit i of a set of conditions stands for Liveness.Fair[i].
type GraphState struct {
	Atoms contract.Atoms
	// Enabled holds the fairness conditions that have a step here.
	Enabled uint64
	Steps   []GraphStep
}

// GraphStep is a step from a [GraphState].
type GraphStep struct {
	To int
	// Taken holds the fairness conditions that the step satisfies.
	Taken uint64
	// Never is set if the assumptions exclude the step from the suffix.
	Never bool
	// Fulfils lists the properties that have the step among their Steps.
	Fulfils []string
}

// export returns the graph of a run, or nil if it is large or has more conditions than a Graph can hold.
func (l *liveRun) export() *Graph {
	if l.n > smallGraph || l.enabled.isWide {
		return nil
	}
	g := &Graph{Liveness: l.live, States: make([]GraphState, l.n)}
	for _, s := range l.initials {
		g.Initial = append(g.Initial, int(s))
	}
	for s := range uint32(l.n) {
		state := &g.States[s]
		state.Atoms, state.Enabled = l.atoms[s], l.enabled.at(s).w0
		for e := l.first[s]; e < l.first[s+1]; e++ {
			step := GraphStep{To: int(l.to[e]), Taken: l.conditions(s, e).w0, Never: l.never(e)}
			for _, p := range l.live.Properties {
				if l.stepIn(s, e, p.Steps) {
					step.Fulfils = append(step.Fulfils, p.Name)
				}
			}
			state.Steps = append(state.Steps, step)
		}
	}
	return g
}
