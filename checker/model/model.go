package model

import (
	"reflect"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/machine"
	"github.com/quorate/quorate/checker/internal/value"
)

// Model is a specification over states of type S.
type Model[S any] machine.Definition

func (m *Model[S]) definition() *machine.Definition { return (*machine.Definition)(m) }

// New returns a model with one or more initial states.
func New[S any](name string, initial ...S) *Model[S] { return (*Model[S])(machine.New(name, initial)) }

// Rule is a declared action.
type Rule[S any] machine.Rule

// Action adds an action without an argument.
func (m *Model[S]) Action(name string, step func(s *S) bool) *Rule[S] {
	m.definition().Declare(step)
	return Action(m, name, []machine.None{{}}, func(s *S, _ machine.None) bool { return step(s) })
}

// Action adds an action that may be taken with any of the given arguments.
func Action[S, P any](m *Model[S], name string, args []P, step func(s *S, arg P) bool) *Rule[S] {
	m.definition().Declare(step)
	return (*Rule[S])(machine.AddRule(m.definition(), name, machine.Arguments[S, P]{List: args, Actor: actorOf(reflect.TypeFor[P]())}, step))
}

// Choice adds an action that may be taken with any of the arguments that choose returns for a state, in any order.
// Workers call choose concurrently, so it must not reuse a buffer.
func Choice[S, P any](m *Model[S], name string, choose func(s *S) []P, step func(s *S, arg P) bool) *Rule[S] {
	m.definition().Declare(choose, step)
	return (*Rule[S])(machine.AddRule(m.definition(), name, machine.Arguments[S, P]{Choose: choose, Actor: actorOf(reflect.TypeFor[P]())}, step))
}

// When adds a named precondition: a func(*S) bool, or one that also takes the argument. The commands
// why and explore report it when it disables the action, and -drop-guard removes it.
func (r *Rule[S]) When(name string, guard any) *Rule[S] {
	(*machine.Rule)(r).Owner().Declare(guard)
	(*machine.Rule)(r).AddGuard(name, guard)
	return r
}

// Ensures claims that holds is true of every step of the action. It is a func(before, after *S) bool, or one that
// also takes the argument.
func (r *Rule[S]) Ensures(name string, holds any) *Rule[S] {
	(*machine.Rule)(r).Owner().Declare(holds)
	(*machine.Rule)(r).AddStepProperty(name, contract.Always, holds)
	return r
}

// Reaches claims that goal is true of some step of the action. It has the same type as for [Rule.Ensures].
func (r *Rule[S]) Reaches(name string, goal any) *Rule[S] {
	(*machine.Rule)(r).Owner().Declare(goal)
	(*machine.Rule)(r).AddStepProperty(name, contract.Sometimes, goal)
	return r
}

// Invariant claims that holds is true of every reachable state.
func (m *Model[S]) Invariant(name string, holds func(s *S) bool) {
	m.definition().Declare(holds)
	m.definition().AddProperty(machine.Property{Name: name, Doc: "it must hold in every state", State: machine.Predicate(holds)})
}

// StepInvariant claims that holds is true of every step.
func (m *Model[S]) StepInvariant(name string, holds func(before, after *S) bool) {
	m.definition().Declare(holds)
	m.definition().AddProperty(machine.Property{Name: name, Kind: contract.Always, Doc: "it must hold of every step", Step: machine.Relation(holds)})
}

// AtEnd claims that holds is true of every state that no action can change. Use it to find deadlocks.
func (m *Model[S]) AtEnd(name string, holds func(s *S) bool) {
	m.definition().Declare(holds)
	m.definition().AddProperty(machine.Property{Name: name, Doc: "it must hold when no action can change the state", State: machine.Predicate(holds), Terminal: true})
}

// Reachable claims that goal is true of some reachable state.
func (m *Model[S]) Reachable(name string, goal func(s *S) bool) {
	m.definition().Declare(goal)
	m.definition().AddProperty(machine.Property{Name: name, Kind: contract.Sometimes, Doc: "it must hold in some state", State: machine.Predicate(goal)})
}

// ReachableStep claims that goal is true of some step.
func (m *Model[S]) ReachableStep(name string, goal func(before, after *S) bool) {
	m.definition().Declare(goal)
	m.definition().AddProperty(machine.Property{Name: name, Kind: contract.Sometimes, Doc: "it must hold of some step", Step: machine.Relation(goal)})
}

// Eventually claims that every fair behaviour reaches goal.
func (m *Model[S]) Eventually(name string, goal func(s *S) bool) {
	m.definition().Declare(goal)
	m.definition().AddLiveness(name, contract.Eventually, nil, machine.Predicate(goal))
}

// LeadsTo claims that in every fair behaviour, whenever premise holds, goal holds then or later.
func (m *Model[S]) LeadsTo(name string, premise, goal func(s *S) bool) {
	m.definition().Declare(premise, goal)
	m.definition().AddLiveness(name, contract.LeadsTo, machine.Predicate(premise), machine.Predicate(goal))
}

// Stabilizes claims that in every fair behaviour, goal holds for ever from some state on.
func (m *Model[S]) Stabilizes(name string, goal func(s *S) bool) {
	m.definition().Declare(goal)
	m.definition().AddLiveness(name, contract.EventuallyAlways, nil, machine.Predicate(goal))
}

// Describe sets the text that reports show for a property.
func (m *Model[S]) Describe(property, text string) { m.definition().DescribeProperty(property, text) }

// Refines claims that mapping turns each initial state of m into an initial state of abstract, and each step of m
// into a step of abstract or a stuttering step. abstract must be fully defined before the call. The claim does not
// cover the properties of abstract, nor its fairness.
func Refines[S, A any](m *Model[S], abstract *Model[A], mapping func(s *S) A) {
	m.definition().Declare(mapping)
	m.definition().AddRefinement(abstract.definition(), func(to, from machine.State) { *(*A)(to) = mapping((*S)(from)) })
}

// Bound keeps the model finite: steps to a state outside the bound are not taken, and reports count them.
// Invariants and step invariants are still checked on such a step.
func (m *Model[S]) Bound(name string, within func(s *S) bool) {
	m.definition().Declare(within)
	m.definition().AddBound(name, machine.Predicate(within))
}

// View adds a derived variable, which queries and logs can name like a field of the state.
func (m *Model[S]) View(name string, get func(s *S) any) {
	m.definition().Declare(get)
	m.definition().AddView(name, func(s machine.State) any { return get((*S)(s)) })
}

// Symmetric declares that the given values are interchangeable, so that only one of the states that
// differ by a permutation of them is explored. Tag each array or slice field that they index with
// `model:"by=T"`, where T is the name of their type.
func Symmetric[S any, T ~int | ~uint8 | ~string](m *Model[S], values []T) {
	d := value.Domain{Type: reflect.TypeFor[T]()}
	for _, v := range SetOf(values...).c.Items {
		d.Values = append(d.Values, reflect.ValueOf(v))
	}
	m.definition().AddSymmetry(d)
}

// Range returns the numbers from 0 to n-1.
func Range[T ~int | ~uint8](n int) []T {
	all := make([]T, n)
	for i := range all {
		all[i] = T(i)
	}
	return all
}

// Pair is an argument of two parts.
type Pair[A, B any] struct {
	A A
	B B
}

func (p Pair[A, B]) String() string {
	return value.Format(reflect.ValueOf(p.A)) + ", " + value.Format(reflect.ValueOf(p.B))
}

// Pairs returns every pair of an element of as and one of bs.
func Pairs[A, B any](as []A, bs []B) (all []Pair[A, B]) {
	for _, a := range as {
		for _, b := range bs {
			all = append(all, Pair[A, B]{a, b})
		}
	}
	return all
}

// Tuples returns every list of n of the given values.
func Tuples[T any](values []T, n int) [][]T {
	all := [][]T{nil}
	for range n {
		var longer [][]T
		for _, p := range Pairs(all, values) {
			longer = append(longer, append(p.A[:len(p.A):len(p.A)], p.B))
		}
		all = longer
	}
	return all
}

// Count returns the number of items for which is returns true.
func Count[T any](items []T, is func(T) bool) (n int) {
	for _, item := range items {
		if is(item) {
			n++
		}
	}
	return n
}
