package model_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
)

var (
	oracleModels = flag.Uint64("models", 100, "the number of random models that TestOracle checks")
	oracleSeed   = flag.Uint64("seed", 0, "the seed of the first random model")
)

// data is the part of a random model's state that the engine and the interpreter represent alike.
type data struct {
	N     int
	List  []int
	Table map[int][]int
	Inner [2]struct{ Text string }
}

func (d data) clone() data {
	d.List, d.Table = slices.Clone(d.List), maps.Collect(maps.All(d.Table))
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
}

type engineState struct {
	data
	Net model.Network[int]
}

func (s *engineState) values() *data  { return &s.data }
func (s *engineState) send(e message) { s.Net.Send(e.From, e.To, e.Body) }
func (s *engineState) inFlight() int  { return s.Net.Len() }

// plainState is the interpreter's state. It keeps messages in the order in which they were sent.
type plainState struct {
	data
	lossy, duplicating, fifo bool
	messages                 []message
}

func (s *plainState) values() *data { return &s.data }
func (s *plainState) inFlight() int { return len(s.messages) }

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
	return fmt.Sprint(s.data, s.lossy, s.duplicating, s.fifo, sorted)
}

// function is a random action, guard, property or bound. It may modify the state and its argument.
type function func(w world, arg []int) bool

type randomAction struct {
	guards []function
	step   function
	choice bool
}

type randomModel struct {
	initial                        []plainState
	actions                        []randomAction
	receive                        function
	invariants, bounds, steps, end []function
}

func arguments() [][]int { return [][]int{{0}, {1}} }

func randomEffect(r *rand.Rand) func(world, []int) {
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
	}[r.IntN(10)]
}

// randomFunction returns a function with some effects that is false for about one input in rarity.
func randomFunction(r *rand.Rand, effects, rarity int) function {
	var all []func(world, []int)
	for range effects {
		all = append(all, randomEffect(r))
	}
	salt := r.Uint64()
	return func(w world, arg []int) bool {
		d, h := w.values(), salt
		for _, n := range slices.Concat(d.List, d.Table[0], arg, []int{d.N, len(d.Inner[1].Text), w.inFlight()}) {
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
	some := func(least, most, rarity int) (all []function) {
		for range least + r.IntN(most-least+1) {
			all = append(all, randomFunction(r, r.IntN(3), rarity))
		}
		return all
	}
	for range 1 + r.IntN(2) {
		m.initial = append(m.initial, plainState{data: data{List: []int{r.IntN(2), 0}}, lossy: r.IntN(2) == 0, duplicating: r.IntN(3) == 0, fifo: r.IntN(2) == 0})
	}
	for range 1 + r.IntN(3) {
		m.actions = append(m.actions, randomAction{some(0, 2, 5), randomFunction(r, 1+r.IntN(2), 5), r.IntN(2) == 0})
	}
	m.receive = randomFunction(r, r.IntN(2), 5)
	m.invariants, m.bounds, m.steps, m.end = some(1, 2, 60), some(0, 2, 8), some(0, 2, 100), some(0, 1, 4)
	return m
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
		initial = append(initial, engineState{s.data.clone(), model.Network[int]{Lossy: s.lossy, Duplicating: s.duplicating, FIFO: s.fifo}})
	}
	e := model.New("random", initial...)
	for i, a := range m.actions {
		var rule *model.Rule[engineState]
		if name, step := fmt.Sprint("A", i), func(s *engineState, arg []int) bool { return a.step(s, arg) }; a.choice {
			rule = model.Choice(e, name, func(s *engineState) [][]int { s.List[0]++; return arguments() }, step)
		} else {
			rule = model.Action(e, name, arguments(), step)
		}
		for j, g := range a.guards {
			rule.When(fmt.Sprint("G", j), func(s *engineState, arg []int) bool { return g(s, arg) })
		}
	}
	model.Receive(e, "Get", func(s *engineState) *model.Network[int] { return &s.Net }, func(s *engineState, e message) bool { return m.receive(s, []int{e.Body}) })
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

func (a randomAction) take(s *plainState, arg int) (*plainState, bool) {
	next := s.clone()
	return next, !slices.ContainsFunc(a.guards, func(g function) bool { return !g(s.clone(), []int{arg}) }) && a.step(next, []int{arg})
}

func (m *randomModel) successors(s *plainState) (all []*plainState) {
	for _, a := range m.actions {
		for arg := range 2 {
			if next, ok := a.take(s, arg); ok {
				all = append(all, next)
			}
		}
	}
	for i, e := range s.messages {
		without := s.clone()
		without.messages = slices.Delete(without.messages, i, i+1)
		if s.lossy {
			all = append(all, without.clone())
		}
		if s.fifo && slices.ContainsFunc(s.messages[:i], func(earlier message) bool { return earlier.To == e.To }) {
			continue
		}
		if (s.fifo || !s.duplicating) && m.receive(without, []int{e.Body}) {
			all = append(all, without)
		}
		if kept := s.clone(); s.duplicating && m.receive(kept, []int{e.Body}) {
			all = append(all, kept)
		}
	}
	return all
}

func allHold(all []function, s *plainState) bool {
	return !slices.ContainsFunc(all, func(f function) bool { return !holds(f, s.clone()) })
}

func (m *randomModel) allows(before, after *plainState) bool {
	return allHold(m.invariants, after) && !slices.ContainsFunc(m.steps, func(f function) bool { return !stepHolds(f, before.clone(), after.clone()) })
}

// interpret returns the number of states of a model that holds, or the length of a shortest counterexample.
func (m *randomModel) interpret() string {
	var level []*plainState
	seen := map[string]bool{}
	add := func(s *plainState) {
		if key := s.key(); !seen[key] {
			level, seen[key] = append(level, s), true
		}
	}
	for _, s := range m.initial {
		add(s.clone())
	}
	for depth := 0; len(level) > 0; depth++ {
		states, wrongStep := level, false
		level = nil
		for _, s := range states {
			successors, key := m.successors(s), s.key()
			stuck := !slices.ContainsFunc(successors, func(next *plainState) bool { return next.key() != key })
			if !allHold(m.invariants, s) || stuck && !allHold(m.end, s) {
				return fmt.Sprint("violated in ", depth)
			}
			for _, next := range successors {
				within := allHold(m.bounds, next)
				if within {
					add(next)
				}
				wrongStep = wrongStep || (within || allHold(m.bounds, s)) && !m.allows(s, next)
			}
		}
		if wrongStep {
			return fmt.Sprint("violated in ", depth+1)
		}
	}
	return fmt.Sprint("holds in ", len(seen))
}

// TestOracle compares the engine with a direct interpreter of the documented semantics.
func TestOracle(t *testing.T) {
	verdicts := map[bool]int{}
	for seed := *oracleSeed; seed < *oracleSeed+*oracleModels; seed++ {
		m := newRandomModel(seed)
		r, err := m.build().Check(checker.Options{Workers: 1, SkipValidation: seed%50 != 0})
		if r == nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got := fmt.Sprint("holds in ", r.Safety.Distinct)
		if all := r.Safety.Violations; len(all) > 0 {
			shortest := len(all[0].Trace)
			for _, v := range all {
				shortest = min(shortest, len(v.Trace))
			}
			got = fmt.Sprint("violated in ", shortest-1)
		}
		if want := m.interpret(); got != want {
			t.Errorf("seed %d: engine: %s; interpreter: %s", seed, got, want)
		}
		verdicts[len(r.Safety.Violations) > 0]++
	}
	t.Logf("%d models hold, %d are violated", verdicts[false], verdicts[true])
}
