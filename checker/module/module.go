package module

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// Module is a specification as commands see it, independent of its state type.
type Module struct {
	// Name is the value for -module.
	Name, Doc string
	Models    []Model
	// Families are models that are there to be set to any size: known by name only, and
	// not among all.
	Families  []Model
	Mutations []Mutation
	Lives     []Live
	// Actions are all; Mutants are those that only a mutation takes.
	Actions, Mutants []string
	// Properties are those of every model.
	Properties []contract.Property
	// Guards are all guards, as Action.Guard, and Example is one to name where one is wanted.
	Guards  []string
	Example string
	// Parting, if not nil, describes the step at which a mutation's counterexample leaves the unmutated protocol.
	// It returns an error if that is not the expected step.
	Parting func(mu *Mutation, trace []report.TraceStep) (string, error)
	// Pinned is the file that has the numbers of the models, LivePinned that of live models.
	Pinned, LivePinned string
	// Assumed are constants that the protocol assumes to be no larger than its models have them.
	Assumed []string
	// Along holds the settings that must accompany a constant that cannot be raised alone.
	Along map[string]Setting
	// Wider are settings, other than larger numbers, that add behaviours which the protocol must survive.
	Wider []Setting
	// Structural are properties of how states are represented. Like restated guards, they show no harm.
	Structural []string

	blank    func(name string) *Model
	guardsIn func(*refusalSet) []string
}

// Model is a box that is explored to the end.
type Model struct {
	Name, Why, Constants string
	// Deep models run in check-deep only.
	Deep bool
	// Unsafe models are expected to violate a property: they show an assumption.
	Unsafe string
	// Of are the topics that meet in it, if they are several. Each may be left out, by the
	// constant of its name with no- in front.
	Of []string
	// Meets is the sometimes property that shows them meeting.
	Meets string
	// Base names the model that this one is [Derived] from, if it is.
	Base string
	Pin
	// Orbits is the pinned number of states with symmetry, 0 if there is none. It lets a check use
	// symmetry by default.
	Orbits uint64

	module *Module
	made   func(Variant) (Subject, error)
	watch  func(*refusalSet) Subject
	set    func([]Setting) (*Model, error)
	values func() []Value
}

// Pin holds the expected counts of a model, which reveal any change of the specification. A count of 0 is not
// checked.
type Pin struct {
	Distinct uint64
	Depth    int
	// Projected is how many states differ in more than budgets.
	Projected uint64
}

// Value describes a constant: its current value and the accepted values.
type Value struct{ Name, Value, Values string }

// switchValues are those of a [Switch].
const switchValues = "0 to 1"

// IsSwitch reports that the constant is a boolean written as a number.
func (v Value) IsSwitch() bool { return v.Values == switchValues }

// Setting is a constant and the value that it is to have.
type Setting struct {
	Name, Value string
	// Where is the source of the setting, for errors. It may be empty.
	Where string
}

// Variant is the change that a run makes to a model: none, one rule, or one guard.
type Variant struct {
	// Mutation is the id of one; DropGuard a guard taken away, named as Action.Guard.
	Mutation, DropGuard string
	// On names the processes whose software is so changed, as A,B; empty: all.
	On string
}

// String names the change.
func (v Variant) String() string {
	var parts []string
	if v.Mutation != "" {
		parts = append(parts, "with mutation "+v.Mutation)
	}
	if v.DropGuard != "" {
		parts = append(parts, "without guard "+v.DropGuard)
	}
	if v.On != "" {
		parts = append(parts, "on "+v.On+" only")
	}
	return strings.Join(parts, " ")
}

// Mutation is an injected bug or, if Harmless gives a reason, a change that violates no property.
type Mutation struct {
	ID, Title, Source, Story string
	// Model is the smallest model that catches it, by Property. A Sometimes property
	// catches by never being reached. Empty: only live models can.
	Model, Property string
	// Steps is the length of the shortest counterexample, 0 if a Sometimes property
	// catches, or AnySteps.
	Steps    int
	Harmless string
}

// AnySteps is the Steps of a mutation whose counterexample may have any length.
const AnySteps = -1

// Doc returns the purpose of a model and its constants.
func (m *Model) Doc() string {
	if m.Constants == "" {
		return m.Why
	}
	return m.Why + ": " + m.Constants
}

// Module is the specification that it is a model of.
func (m *Model) Module() *Module { return m.module }

// New is the model under a variant, to be explored.
func (m *Model) New(v Variant) (checker.Runnable, error) {
	s, err := m.made(v)
	return s.Runnable, err
}

// RefusingGuards explores the model with one worker, and also returns the guards, as Action.Guard,
// that were passed to [Drop.Takes]. Dropping any other guard cannot change this model.
func (m *Model) RefusingGuards(opt checker.Options) (*checker.Result, []string, error) {
	refusals := new(refusalSet)
	opt.Workers = 1
	r, err := m.watch(refusals).Run(opt)
	return r, m.module.guardsIn(refusals), err
}

// Set is the model with constants set.
func (m *Model) Set(list []Setting) (*Model, error) { return m.set(list) }

// Values are the constants that Set may set.
func (m *Model) Values() []Value { return m.values() }

// Catches are the mutations that the model is the smallest to catch.
func (m *Model) Catches() (ids []string) {
	for i := range m.module.Mutations {
		if mu := &m.module.Mutations[i]; mu.Model == m.Name {
			ids = append(ids, mu.ID)
		}
	}
	return ids
}

// Blank is the model that one of a file begins with, unless it is like another.
func (m *Module) Blank(name string) *Model { return m.blank(name) }

// ModelNamed finds a model.
func (m *Module) ModelNamed(name string) (*Model, bool) {
	return Named(m.Models, func(x *Model) bool { return x.Name == name })
}

// MutationNamed finds a mutation.
func (m *Module) MutationNamed(id string) (*Mutation, bool) {
	return Named(m.Mutations, func(x *Mutation) bool { return x.ID == id })
}

// OnlyInTheEnd reports whether a mutation breaks no safety property, but one of liveness.
func (m *Module) OnlyInTheEnd(mu *Mutation) bool {
	return (mu.Model == "" || mu.Harmless != "") && slices.ContainsFunc(m.Lives, func(l Live) bool {
		return slices.ContainsFunc(l.Mutations, func(x LiveMutation) bool { return x.ID == mu.ID })
	})
}

// Named finds an entry of a list.
func Named[T any](list []T, is func(*T) bool) (*T, bool) {
	for i := range list {
		if is(&list[i]) {
			return &list[i], true
		}
	}
	return nil, false
}
