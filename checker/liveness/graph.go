package liveness

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
)

// liveGraph is a state graph in flat arrays without pointers. States are numbered
// breadth first; the edges of state s are those from first[s] to first[s+1], in the
// order in which the specification gives its steps.
type liveGraph struct {
	n     int
	atoms []contract.Atoms
	// enabled holds, for each state, the fairness conditions that have an enabled step.
	enabled conditionSets
	bounded []uint16 // index into masks
	masks   []uint64
	first   []uint32
	to      []uint32
	// label is the number of the step's label, with neverBit. A step outside every suffix that leads to a skipped
	// state also has that bit, and is stored as a self-loop.
	label  []uint16
	labels []liveLabel
	steps  []liveStep // by label
	ids    map[liveStep]uint16
	// recent caches ids, since hashing a liveStep for the map is slow.
	recent [1 << recentBits]struct {
		step  liveStep
		id    uint16
		known bool
	}
	args uint32 // the parameter bits that any step set tests

	weak, strong conditionSet
	initials     []uint32 // indexed by the number of the initial state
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

type liveFair struct {
	conditions   conditionSet
	when, unless contract.Atoms
}

func passes(s *contract.StepSet, e liveStep) bool {
	return (s.Actions == nil || slices.Contains(s.Actions, e.action)) &&
		(s.Processes == nil || slices.Contains(s.Processes, e.process)) &&
		e.args&s.Mask == s.Args && (!s.Lost || e.lost)
}

func begins(s *contract.StepSet, a contract.Atoms) bool { return a&s.When == s.When && a&s.Unless == 0 }

// compile records which parameter bits the step sets test.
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

func (g *liveGraph) never(e uint32) bool { return g.label[e]&neverBit != 0 }

// budgeted is implemented by specifications whose states have budget counters.
type budgeted interface {
	SpentOf(s explore.State, b contract.Budget) uint8
}

// liveTable looks up states by fingerprint. It also compares the states if their bytes fully represent them.
type liveTable struct {
	run *liveRun
	// index has the number of a state plus 1 in its low half, and the high half of the fingerprint, so that a lookup
	// reads only the state that it finds.
	index []uint64
	fps   []uint64
}

// find returns the number of a state, or noNode and the slot in which to insert it.
func (t *liveTable) find(fp uint64, s explore.State) (place uint64, id uint32) {
	if 2*t.run.n >= len(t.index) {
		t.grow()
	}
	mask := uint64(len(t.index) - 1)
	i := fp * store.Spread & mask
	for ; t.index[i] != 0; i = (i + 1) & mask {
		if id := uint32(t.index[i]) - 1; t.index[i] == slotOf(fp, id) && t.isState(id, fp, s) {
			return i, id
		}
	}
	return i, noNode
}

func slotOf(fp uint64, id uint32) uint64 { return fp&^math.MaxUint32 | uint64(id+1) }

func (t *liveTable) isState(id uint32, fp uint64, s explore.State) bool {
	if t.run.exact {
		typ := t.run.spec.Type
		return bytes.Equal(typ.Bytes(t.run.states.At(int(id))), typ.Bytes(s))
	}
	return t.fps[id] == fp
}

// add assigns a number to a state that find did not find.
func (t *liveTable) add(place, fp uint64, s explore.State) uint32 {
	if t.run.n >= maxLive {
		panic(fmt.Errorf("checker: liveness: more than %d states", maxLive))
	}
	id := uint32(t.run.n)
	t.index[place] = slotOf(fp, id)
	t.fps = append(t.fps, fp)
	t.run.states.Append(s)
	t.run.n++
	return id
}

// past reports that no suffix can begin in or after a state with these atoms.
func (l *liveRun) past(a contract.Atoms) bool {
	return l.live.Finally.FromEnds && a&l.live.Finally.From != l.live.Finally.From
}

func (t *liveTable) grow() {
	t.index = make([]uint64, max(1<<12, 2*len(t.index)))
	mask := uint64(len(t.index) - 1)
	for id, fp := range t.fps {
		i := fp * store.Spread & mask
		for t.index[i] != 0 {
			i = (i + 1) & mask
		}
		t.index[i] = slotOf(fp, uint32(id))
	}
}

// build explores the state graph.
func (l *liveRun) build(opt *explore.Options) (err error) {
	if err := explore.CheckSpec(l.spec); err != nil {
		return err
	}
	const pageBits = 12
	typ := l.spec.Type
	l.states = store.NewList(typ, pageBits)
	finger, plain := explore.FingerprintOf(l.spec), explore.CheckPlain(typ)
	l.exact = plain == nil
	if opt.Exact && !l.exact {
		return plain
	}
	valid := explore.NewValidator(l.spec, opt)
	valid.Bits = explore.PropertyBits{} // invariants are not checked
	var from uint32
	var expanding explore.State
	state := typ.New()
	var evaluating *explore.Successor // the successor whose atoms are being computed
	defer func() {
		p := recover()
		if p == nil {
			return
		}
		at := expanding
		if evaluating != nil {
			at = evaluating.State
		}
		err = explore.LocateByEdges(explore.AsError(p), l.spec, at, func() (edges []uint32) {
			if expanding != nil {
				edges = l.firstPath(from)
			}
			if evaluating != nil {
				edges = append(edges, evaluating.Edge)
			}
			return edges
		})
	}()
	var current explore.Successor
	scratch := typ.New()
	table := &liveTable{run: l}
	final := l.live.Finally
	number := func(c *explore.Successor, wanted func(a contract.Atoms) bool) uint32 {
		fp := c.Fp
		if fp == 0 {
			fp = finger(c.State)
		}
		place, id := table.find(fp, c.State)
		if id == noNode {
			current = *c
			typ.Copy(scratch, c.State) // Atoms gets a copy
			evaluating = &current
			a := l.spec.Atoms(scratch)
			evaluating = nil
			if !wanted(a) {
				return noNode
			}
			l.atoms = append(l.atoms, a)
			id = table.add(place, fp, c.State)
		}
		return id
	}
	valid.Init(l.spec.NewSink(func(c explore.Successor) {
		l.initials = append(l.initials, number(&c, func(contract.Atoms) bool { return true }))
	}))
	if len(l.initials) == 0 {
		return fmt.Errorf("%s has no initial state", l.info.Name)
	}
	masks := map[uint64]uint16{}
	var atoms contract.Atoms
	var enabled conditionSet
	sink := l.spec.NewSink(func(c explore.Successor) {
		label := l.labelOf(c.Process, c.Instance, c.Lost)
		for i := range l.labels[label].never {
			if begins(&l.labels[label].never[i], atoms) {
				label |= neverBit
				break
			}
		}
		if len(l.to) >= math.MaxUint32 {
			panic(fmt.Errorf("checker: liveness: more than %d steps", uint32(math.MaxUint32)))
		}
		l.to = append(l.to, from)
		l.label = append(l.label, label)
		e := len(l.to) - 1
		never := label&neverBit != 0
		to := number(&c, func(a contract.Atoms) bool {
			early := a&final.From == final.From
			if final.FromEnds && early && atoms&final.From != final.From {
				panic(fmt.Errorf("checker: liveness: Finally.FromEnds is set, but a step leads from a state without From to a state with From: %s by %s",
					l.info.StepText(c.Process, c.Instance), l.info.ProcessName(c.Process)))
			}
			return !final.FromEnds || early || !never && a&final.Always == final.Always
		})
		if to != from {
			enabled = enabled.or(l.conditionsOfLabel(from, uint32(e)))
		}
		if to == noNode || l.past(atoms) && never {
			l.label[e] |= neverBit // the step leads to a state from which no suffix can begin
			return
		}
		l.to[e] = to
	})
	sink.Plain = true
	ended := explore.ContextOf(opt)
	depth, endOfLevel := 0, l.n
	for from = 0; int(from) < l.n; from++ {
		if int(from) == endOfLevel {
			depth, endOfLevel = depth+1, l.n
		}
		if opt.MaxDistinct > 0 && uint64(l.n) > opt.MaxDistinct || opt.MaxDepth > 0 && depth > opt.MaxDepth {
			return fmt.Errorf("%s: liveness: %w", l.info.Name, ErrIncomplete)
		}
		if from%4096 == 0 && ended.Err() != nil {
			l.canceled = true
			return nil
		}
		l.first = append(l.first, uint32(len(l.to)))
		atoms, enabled = l.atoms[from], conditionSet{}
		sink.Edge, sink.Met = 0, 0
		typ.Copy(state, l.states.At(int(from)))
		expanding = state
		valid.Next(state, sink)
		l.enabled.add(enabled)
		mask, ok := masks[sink.Met]
		if !ok {
			if len(l.masks) > math.MaxUint16 {
				panic(fmt.Errorf("checker: liveness: more than %d combinations of bounds", math.MaxUint16))
			}
			mask = uint16(len(l.masks))
			masks[sink.Met] = mask
			l.masks = append(l.masks, sink.Met)
		}
		l.bounded = append(l.bounded, mask)
	}
	l.first = append(l.first, uint32(len(l.to)))
	expanding = nil
	valid.Finish()
	return nil
}

// firstPath returns the successor numbers of the path by which build first reached a state.
func (l *liveRun) firstPath(s uint32) []uint32 {
	if i := slices.Index(l.initials, s); i >= 0 {
		return []uint32{uint32(i)}
	}
	e := uint32(slices.Index(l.to, s))
	parent, _ := slices.BinarySearch(l.first, e+1)
	return append(l.firstPath(uint32(parent-1)), e-l.first[parent-1])
}

// bytes returns the memory size of the graph.
func (l *liveRun) bytes() uint64 {
	size := uint64(l.states.Cap()) * uint64(l.spec.Type.Size)
	return size + uint64(l.n)*(8+8+2+4+8+16) + uint64(len(l.to))*6
}
