package model_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/checker/model"
)

// node is the type of the symmetric values.
type node int

// data is the part of a random model's state that the engine and the interpreter represent alike.
type data struct {
	N     int
	List  []int
	Table map[int][]int
	Inner [2]struct{ Text string }
	Flags map[int]bool
	Marks [2]bool `model:"by=node"`
}

func (d data) clone() data {
	d.List, d.Table, d.Flags = slices.Clone(d.List), maps.Clone(d.Table), maps.Clone(d.Flags)
	for k, v := range d.Table {
		d.Table[k] = slices.Clone(v)
	}
	return d
}

type message = model.Envelope[int]

// world is a state as the functions of a random model see it.
type world interface {
	values() *data
	send(message)
	inFlight() int
	has(word string) bool
	toggle(word string)
	plain() *plainState
}

type engineState struct {
	data
	Net     model.Network[int]
	Words   model.Set[string]
	Lengths model.Map[string, int] // of the words
}

func (s *engineState) has(word string) bool {
	return s.Words.Has(word) && s.Lengths.Get(word) == len(word)
}

func (s *engineState) toggle(word string) {
	if _ = s.Words.Add(word) || s.Words.Remove(word); !s.Lengths.Delete(word) {
		s.Lengths.Put(word, 0)
		s.Lengths.Put(word, len(word))
	}
}

func (s *engineState) values() *data  { return &s.data }
func (s *engineState) send(e message) { s.Net.Send(e.From, e.To, e.Body) }
func (s *engineState) inFlight() int  { return s.Net.Len() }

func (s *engineState) plain() *plainState {
	return &plainState{s.data, s.Net.Lossy, s.Net.Duplicating, s.Net.FIFO, slices.Collect(s.Net.All()), [2]bool{s.has("a"), s.has("b")}}
}

// plainState is the interpreter's state. It keeps messages in the order in which they were sent.
type plainState struct {
	data
	lossy, duplicating, fifo bool
	messages                 []message
	words                    [2]bool // whether the set holds "a" and "b"
}

func (s *plainState) has(word string) bool { return s.words[word[0]-'a'] }
func (s *plainState) toggle(word string)   { s.words[word[0]-'a'] = !s.has(word) }

func (s *plainState) values() *data      { return &s.data }
func (s *plainState) inFlight() int      { return len(s.messages) }
func (s *plainState) plain() *plainState { return s }

func (s *plainState) send(e message) {
	if s.fifo || !s.duplicating || !slices.Contains(s.messages, e) {
		s.messages = append(s.messages, e)
	}
}

func (s plainState) clone() *plainState {
	s.data, s.messages = s.data.clone(), slices.Clone(s.messages)
	return &s
}

func (s *plainState) key() string {
	sorted := slices.SortedStableFunc(slices.Values(s.messages), func(a, b message) int {
		if a.To != b.To || s.fifo {
			return int(a.To - b.To)
		}
		return a.Body - b.Body
	})
	flag, flagged := s.Flags[0]
	key := []byte{byte(s.N), byte(s.List[0]), byte(s.List[1]), byte(len(s.Inner[1].Text)), byte(len(s.Table)), byte(number(s.Table[0]...))}
	for _, b := range []bool{flag, flagged, s.Flags[1], s.Marks[0], s.Marks[1], s.words[0], s.words[1], s.lossy, s.duplicating, s.fifo} {
		key = append(key, byte(bit(b)))
	}
	for _, e := range sorted {
		key = append(key, byte(e.To), byte(e.Body))
	}
	return string(key)
}

// orbit is like key, but is the same for symmetric states.
func (s *plainState) orbit() string {
	swapped := *s
	swapped.Marks = [2]bool{s.Marks[1], s.Marks[0]}
	return min(s.key(), swapped.key())
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// number returns a different number for each short list of numbers below 3.
func number(digits ...int) (n int) {
	for _, digit := range digits {
		n = 4*n + digit + 1
	}
	return n
}

// function is a random action, guard, property or bound. It may modify the state and its argument.
type function func(w world, arg []int) bool

type randomAction struct {
	guards   []function
	step     function
	choice   bool
	fairness int // none, weak or strong
}

type randomModel struct {
	initial                        []plainState
	actions                        []randomAction
	receive                        function
	invariants, bounds, steps, end []function
	mark                           function // if set, it enables an action on symmetric values
	views                          []function
	form                           int // of the liveness property
	premise, goal                  function
	losesOnlyHeads                 bool // a deliberate fault of the interpreter
}

func arguments() [][]int { return [][]int{{0}, {1}} }

const effectKinds = 14

func randomEffect(r *rand.Rand, kinds []int) func(world, []int) {
	k := r.IntN(2)
	return []func(world, []int){
		func(w world, a []int) { w.values().N = (w.values().N + a[0] + k) % 3 },
		func(w world, a []int) { w.values().List[k] = a[0] },
		func(w world, _ []int) { slices.Sort(w.values().List) },
		func(w world, a []int) { w.values().Table[0] = a },
		func(w world, _ []int) { clear(w.values().Table[0]) },
		func(w world, _ []int) { delete(w.values().Table, 0) },
		func(w world, a []int) { w.values().Inner[1].Text = "x"[:a[0]] },
		func(_ world, a []int) { a[0] = 1 - a[0] },
		func(w world, a []int) { w.toggle("ab"[a[0]*k:][:1]) },
		func(w world, a []int) { w.values().Flags[k] = k == 1 || a[0] == 1 },
		func(w world, _ []int) { delete(w.values().Flags, k) },
		func(w world, a []int) {
			if w.inFlight() < 2 {
				w.send(message{To: model.Actor(k), Body: a[0]})
			}
		},
		func(w world, _ []int) {
			if d := w.values(); w.inFlight() < 3 && d.N < 2 {
				d.N++
				w.send(message{Body: d.N % 2})
				w.send(message{Body: k})
			}
		},
		func(w world, _ []int) { // a sender with a window and sequence numbers
			if d := w.values(); w.inFlight() < 2 {
				w.send(message{Body: d.N % 2})
				d.N = (d.N + 1) % 3
			}
		},
	}[kinds[r.IntN(len(kinds))]]
}

// randomFunction returns a function with some effects that is false for about one input in rarity.
func randomFunction(r *rand.Rand, kinds []int, effects, rarity int) function {
	var all []func(world, []int)
	for range effects {
		all = append(all, randomEffect(r, kinds))
	}
	salt := r.Uint64()
	return func(w world, arg []int) bool {
		d, h := w.values(), salt
		for _, n := range [...]int{
			number(d.List...), number(d.Table[0]...), arg[0], d.N, len(d.Inner[1].Text), w.inFlight(),
			number(bit(d.Flags[0]), len(d.Flags), bit(w.has("a")), bit(w.has("b")), bit(d.Marks[0])+bit(d.Marks[1])),
		} {
			h = (h ^ h>>29 + uint64(n)) * 0x9e3779b97f4a7c15
		}
		for _, effect := range all {
			effect(w, arg)
		}
		return h>>33%uint64(rarity) != 0
	}
}

func newRandomModel(seed uint64) *randomModel {
	r, m := rand.New(rand.NewPCG(seed, 1)), new(randomModel)
	// Half of the models use only a few kinds of effects, and so use them more often. In a third, only steps have effects.
	kinds, sideEffects := r.Perm(effectKinds), min(r.IntN(3), 1)
	if r.IntN(2) == 0 {
		kinds = kinds[:2+r.IntN(3)]
	}
	some := func(least, most, rarity int) (all []function) {
		for range least + r.IntN(most-least+1) {
			all = append(all, randomFunction(r, kinds, sideEffects*r.IntN(3), rarity))
		}
		return all
	}
	for range 1 + r.IntN(2) {
		m.initial = append(m.initial, plainState{List: []int{r.IntN(2), 0}, Table: map[int][]int{}, Flags: map[int]bool{}, lossy: r.IntN(2) == 0, duplicating: r.IntN(3) == 0, fifo: r.IntN(2) == 0})
	}
	for range 1 + r.IntN(3) {
		m.actions = append(m.actions, randomAction{some(0, 2, 5), randomFunction(r, kinds, 1+r.IntN(2), 5), r.IntN(2) == 0, r.IntN(3)})
	}
	m.receive = randomFunction(r, kinds, r.IntN(2), 5)
	m.invariants, m.bounds, m.steps, m.end = some(1, 2, 60), some(0, 2, 8), some(0, 2, 100), some(0, 1, 4)
	if r.IntN(3) == 0 {
		m.mark = randomFunction(r, kinds, r.IntN(2), 3)
	}
	if r.IntN(4) == 0 {
		m.views = some(2, 2, 2)
	}
	if r.IntN(3) == 0 {
		m.forbidOneState(r)
	} else if len(m.bounds) == 0 {
		m.form, m.premise, m.goal = r.IntN(4), randomFunction(r, kinds, r.IntN(2), 2), randomFunction(r, kinds, r.IntN(2), 4)
	}
	return m
}

// forbidOneState replaces the properties by an invariant that only one reachable state violates, more likely a late
// one. An engine that misses this state reports a false pass.
func (m *randomModel) forbidOneState(r *rand.Rand) {
	states := m.graph().states
	forbidden := states[max(r.IntN(len(states)), r.IntN(len(states)))].orbit()
	m.invariants, m.steps, m.end = []function{func(w world, _ []int) bool { return w.plain().orbit() != forbidden }}, nil, nil
}

const (
	weak = iota + 1
	strong
)

const (
	eventually = iota + 1
	leadsTo
	stabilizes
)

func (m *randomModel) marks(w world, n node) bool {
	enabled, marks := m.mark(w, []int{bit(w.values().Marks[n])}), &w.values().Marks
	marks[n] = !marks[n]
	return enabled
}

func holds(f function, w world) bool { return f(w, []int{0}) }

func stepHolds(f function, before, after world) bool {
	arg := []int{before.values().List[0]}
	before.values().List[0] = 1 - arg[0]
	return f(after, arg)
}

func (m *randomModel) build() *model.Model[engineState] {
	var initial []engineState
	for _, s := range m.initial {
		initial = append(initial, engineState{data: s.data.clone(), Net: model.Network[int]{Lossy: s.lossy, Duplicating: s.duplicating, FIFO: s.fifo}})
	}
	e := model.New("random", initial...)
	for i, a := range m.actions {
		var rule *model.Rule[engineState]
		if name, step := fmt.Sprint("A", i), func(s *engineState, arg []int) bool { return a.step(s, arg) }; a.choice {
			rule = model.Choice(e, name, func(s *engineState) [][]int { s.List[0]++; return arguments() }, step)
		} else {
			rule = model.Action(e, name, arguments(), step)
		}
		if a.fairness == weak {
			rule.Fair()
		} else if a.fairness == strong {
			rule.StronglyFair()
		}
		for j, g := range a.guards {
			rule.When(fmt.Sprint("G", j), func(s *engineState, arg []int) bool { return g(s, arg) })
		}
	}
	model.Receive(e, "Get", func(s *engineState) *model.Network[int] { return &s.Net }, func(s *engineState, e message) bool { return m.receive(s, []int{e.Body}) })
	if m.mark != nil {
		model.Action(e, "Mark", model.Range[node](2), func(s *engineState, n node) bool { return m.marks(s, n) })
		model.Symmetric(e, model.Range[node](2))
	}
	for i, f := range m.views {
		e.View(fmt.Sprint("view", i), func(s *engineState) any { return holds(f, s) })
	}
	premise, goal := func(s *engineState) bool { return holds(m.premise, s) }, func(s *engineState) bool { return holds(m.goal, s) }
	switch m.form {
	case eventually:
		e.Eventually("Live", goal)
	case leadsTo:
		e.LeadsTo("Live", premise, goal)
	case stabilizes:
		e.Stabilizes("Live", goal)
	}
	add := func(kind string, declare func(string, func(*engineState) bool), all []function) {
		for i, f := range all {
			declare(fmt.Sprint(kind, i), func(s *engineState) bool { return holds(f, s) })
		}
	}
	add("Invariant", e.Invariant, m.invariants)
	add("Bound", e.Bound, m.bounds)
	add("End", e.AtEnd, m.end)
	for i, f := range m.steps {
		e.StepInvariant(fmt.Sprint("Step", i), func(before, after *engineState) bool { return stepHolds(f, before, after) })
	}
	return e
}
