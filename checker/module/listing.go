package module

import (
	"fmt"
	"strconv"

	"github.com/quorate/quorate/checker/contract"
)

// Listing is the catalogue of a specification with models of type M and rules of type R.
type Listing[M, R any] struct {
	Name, Doc string
	Actions   []string
	Mutants   []string
	// Guards has the names of the guards, and GuardsOf those that an action asks for; nil:
	// none has a name.
	Guards   []string
	GuardsOf func(action uint8) []Guard
	// Example is a guard to name where one is wanted, as Action.Guard.
	Example    string
	Properties []contract.Property
	Models     []M
	// Families lists models whose size is configurable. Blank is the base of a model defined in a file; if nil, the
	// first family or else the first model is used.
	Families []Family[M]
	Blank    *M
	// About describes a model, except for its pin.
	About     func(*M) Model
	Constants []Constant[M]
	// Assumed are those that the protocol assumes to be no larger than its models have them.
	Assumed []string
	// Along holds the settings that must accompany a constant that cannot be raised alone.
	Along map[string]Setting
	// Wider are settings, other than larger numbers, that add behaviours which the protocol must survive.
	Wider []Setting
	// Structural are properties of how states are represented. Like restated guards, they show no harm.
	Structural []string
	// Derived are further standing models, and Retitle gives one its name.
	Derived []Derived
	Retitle func(m *M, name string)
	// Check, if there is one, refuses constants that do not fit each other, and Rename has
	// the model itself know that it is called otherwise.
	Check     func(*M) error
	Rename    func(m *M, name string)
	Mutations []Mutated[R]
	Lives     []Live
	Pins      map[string]Pin
	// Pinned is the file that has the pins, LivePinned that of live models.
	Pinned, LivePinned string
	Clean              func() *R
	// On, if there is one, has only some processes run rules that are not clean.
	On func(m *M, r *R, processes string) error
	// New is a model under rules, without a guard.
	New func(*M, *R, Drop) Subject
}

// Family is a model with a configurable size, and its default name.
type Family[M any] struct {
	Name, Why string
	Model     M
}

// Mutated is a bug put back: one rule overridden.
type Mutated[R any] struct {
	Mutation
	Override func(*R)
}

// Bug returns a mutation that a model detects by a violated property, or by a reachability property that is no
// longer reached. steps is the length of the shortest counterexample, or 0 in the second case.
func Bug[R any](id, title, source, story, model, property string, steps int, override func(*R)) Mutated[R] {
	return Mutated[R]{Mutation{ID: id, Title: title, Source: source, Story: story, Model: model, Property: property, Steps: steps}, override}
}

// Constant is a constant of a model that may be set by its name.
type Constant[M any] struct {
	Name string
	// Values describes the accepted values.
	Values string
	Get    func(*M) string
	Set    func(*M, string) error
}

// Text returns a constant with its own parser and description of values.
func Text[M any](name, values string, get func(*M) string, set func(*M, string) error) Constant[M] {
	return Constant[M]{name, values, get, set}
}

// Number is a constant in a range.
func Number[M any, N ~int | ~int32 | ~uint8](name string, least, most int, at func(*M) *N) Constant[M] {
	return Constant[M]{name, fmt.Sprintf("%d to %d", least, most), func(m *M) string { return strconv.Itoa(int(*at(m))) }, func(m *M, text string) error {
		v, err := strconv.Atoi(text)
		if err != nil || v < least || v > most {
			return fmt.Errorf("want a number from %d to %d", least, most)
		}
		*at(m) = N(v)
		return nil
	}}
}

// Switch is a constant that is 0 or 1.
func Switch[M any](name string, at func(*M) *bool) Constant[M] {
	return Constant[M]{name, switchValues, func(m *M) string {
		if *at(m) {
			return "1"
		}
		return "0"
	}, func(m *M, text string) error {
		switch text {
		case "0", "false", "1", "true":
			*at(m) = text == "1" || text == "true"
			return nil
		}
		return fmt.Errorf("want a number from 0 to 1")
	}}
}

// Spec is a transition system over states of type S, as [checker.Spec] without its
// sink: steps are handed to a function.
type Spec[S any] interface {
	Info() *contract.Info
	// Init calls yield with each initial state.
	Init(yield func(s *S))
	// Next calls yield with every step from s, and bounded with each bound of the model
	// that kept a step from being one. The state of a step belongs to Next again
	// afterwards.
	Next(s *S, yield func(Step[S]), bounded func(contract.Bound))
	// Check returns the invariants that s violates.
	Check(s *S) contract.Props
	Describe(s *S) []contract.Field
	// Env returns the names that a predicate of find may use.
	Env(s *S) map[string]any
}

// Step is a step of a process, -1 for the environment.
type Step[S any] struct {
	Process           int
	Instance          contract.Instance
	Next              *S
	Violated, Reached contract.Props
}

// Judge is a Spec with state predicates for liveness, bit i for Liveness.Atoms[i].
type Judge[S any] interface {
	Spec[S]
	Atoms(s *S) contract.Atoms
}

// Steps is the set of steps of these actions.
func Steps[A ~uint8](actions ...A) contract.StepSet {
	var s contract.StepSet
	for _, a := range actions {
		s.Actions = append(s.Actions, contract.ActionID(a))
	}
	return s
}

// Fair is that each of these actions, by each of n processes, is taken if it stays
// possible.
func Fair[A interface {
	~uint8
	String() string
}](n int, actions ...A) (list []contract.Fairness) {
	for p := range n {
		for _, a := range actions {
			s := Steps(a)
			s.Processes = []int{p}
			list = append(list, contract.Fairness{Name: a.String() + " of process " + string(rune('1'+p)), Steps: []contract.StepSet{s}})
		}
	}
	return list
}
