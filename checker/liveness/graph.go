package liveness

// This file has the state graph of a liveness check. An edge stores only a small label, from which the fairness conditions
// and the other step sets that contain it follow. build.go fills the graph.

import (
	"fmt"
	"math"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// liveGraph is a state graph in flat arrays without pointers. States are numbered
// breadth first; the edges of state s are those from first[s] to first[s+1], in the
// order in which the specification gives its steps.
type liveGraph struct {
	n     int              // the number of states
	atoms []contract.Atoms // by state
	// enabled holds, for each state, the fairness conditions that have an enabled step.
	enabled conditionSets
	// masks[bounded[s]] has a bit for each bound or budget that limits the steps of state s. Few masks are distinct.
	bounded []uint16
	masks   []uint64

	first []uint32 // by state, with one more at the end
	to    []uint32 // by edge
	// label is the number of the step's label, with neverBit. A step outside every suffix that leads to a skipped
	// state also has that bit, and is stored as a self-loop.
	label []uint16

	labels []liveLabel         // by label
	steps  []liveStep          // by label
	ids    map[liveStep]uint16 // the inverse of steps
	// recent caches ids, since hashing a liveStep for the map is slow.
	recent [1 << recentBits]struct {
		step  liveStep
		id    uint16
		known bool
	}
	args uint32 // the parameter bits that any step set tests

	weak, strong conditionSet // the fairness conditions of each kind
	initials     []uint32     // indexed by the number of the initial state
}

const (
	neverBit   = 1 << 15 // the step is one of Finally.Never
	recentBits = 12
	maxLabels  = neverBit
	maxLive    = math.MaxUint32 / 4 // the state limit, so that a node of the layered search fits in 32 bits
)

// liveStep holds the attributes of a step that step sets can test, except its source state.
type liveStep struct {
	process int
	action  contract.ActionID
	lost    bool
	args    uint32
}

// liveLabel lists the step sets that contain a step, subject to the atoms of its source state.
type liveLabel struct {
	never []contract.StepSet
	fair  []liveFair
}

// liveFair says that a step satisfies some conditions if its source state has all atoms of when, and none of unless.
type liveFair struct {
	conditions   conditionSet
	when, unless contract.Atoms
}

// passes and begins together decide whether a step is in a set: passes tests the step itself, and begins its source state.
func passes(s *contract.StepSet, e liveStep) bool {
	return (s.Actions == nil || slices.Contains(s.Actions, e.action)) &&
		(s.Processes == nil || slices.Contains(s.Processes, e.process)) &&
		e.args&s.Mask == s.Args && (!s.Lost || e.lost)
}

func begins(s *contract.StepSet, a contract.Atoms) bool { return a&s.When == s.When && a&s.Unless == 0 }

// compile prepares the labels. They keep only the parameter bits that some step set tests, so that there are few.
func (l *liveRun) compile() {
	note := func(sets []contract.StepSet) {
		for _, s := range sets {
			l.args |= s.Mask
		}
	}
	note(l.live.Finally.Never)
	for _, f := range l.live.Fair {
		note(f.Steps)
	}
	for _, p := range l.live.Properties {
		note(p.Steps)
	}
	l.ids = map[liveStep]uint16{}
	l.compileFairness()
}

// compileFairness sorts the conditions into weak and strong ones, and empties the list of the enabled ones.
func (l *liveRun) compileFairness() {
	l.weak, l.strong = conditionSet{}, conditionSet{}
	l.enabled = conditionSets{isWide: len(l.live.Fair) > 64}
	for i, f := range l.live.Fair {
		if f.Strong {
			l.strong = l.strong.or(condition(i))
		} else {
			l.weak = l.weak.or(condition(i))
		}
	}
}

// fairnessOf returns the conditions that contain a step.
func (l *liveRun) fairnessOf(e liveStep) (fair []liveFair) {
	for c, f := range l.live.Fair {
		for _, s := range f.Steps {
			if passes(&s, e) {
				fair = append(fair, liveFair{condition(c), s.When, s.Unless})
			}
		}
	}
	return fair
}

// labelOf returns the number of a step's label.
func (l *liveRun) labelOf(process int, i contract.Instance, lost bool) uint16 {
	e := liveStep{process, i.Action, lost, i.Args & l.args}
	hash := uint64(e.process+1)<<48 ^ uint64(e.action)<<32 ^ uint64(e.args)
	if lost {
		hash = ^hash
	}
	recent := &l.recent[hash*store.Spread>>(64-recentBits)]
	if recent.known && recent.step == e {
		return recent.id
	}
	if id, ok := l.ids[e]; ok {
		recent.step, recent.id, recent.known = e, id, true
		return id
	}
	if len(l.labels) == maxLabels {
		panic(fmt.Errorf("checker: liveness: more than %d kinds of steps", maxLabels))
	}
	label := liveLabel{fair: l.fairnessOf(e)}
	for _, s := range l.live.Finally.Never {
		if passes(&s, e) {
			label.never = append(label.never, s)
		}
	}
	id := uint16(len(l.labels))
	l.ids[e] = id
	l.labels = append(l.labels, label)
	l.steps = append(l.steps, e)
	return id
}

// conditions returns the fairness conditions that edge e from state s satisfies.
func (g *liveGraph) conditions(s, e uint32) conditionSet {
	if g.to[e] == s {
		return conditionSet{} // it changes nothing
	}
	return g.conditionsOfLabel(s, e)
}

// conditionsOfLabel is like conditions, for a step that is known to change the state.
func (g *liveGraph) conditionsOfLabel(s, e uint32) (set conditionSet) {
	if g.label[e]&neverBit != 0 {
		return set
	}
	a := g.atoms[s]
	fair := g.labels[g.label[e]].fair
	for i := range fair {
		if f := &fair[i]; a&f.when == f.when && a&f.unless == 0 {
			set = set.or(f.conditions)
		}
	}
	return set
}

// stepIn reports whether edge e from state s is in one of the sets.
func (g *liveGraph) stepIn(s, e uint32, sets []contract.StepSet) bool {
	step := g.steps[g.label[e]&^neverBit]
	for i := range sets {
		if passes(&sets[i], step) && begins(&sets[i], g.atoms[s]) {
			return true
		}
	}
	return false
}

// never reports whether edge e is in no suffix.
func (g *liveGraph) never(e uint32) bool { return g.label[e]&neverBit != 0 }

// bytes returns the memory size of the graph.
func (l *liveRun) bytes() uint64 {
	size := uint64(l.states.Cap()) * uint64(l.spec.Type.Size)
	const perState = 8 + 8 + 2 + 4 + 8 + 16 // atoms, enabled, bounded, first, and the table's fingerprint and index
	const perEdge = 4 + 2                   // to and label
	return size + uint64(l.n)*perState + uint64(len(l.to))*perEdge
}
