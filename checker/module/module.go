package module

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// Module is a specification as commands know it, whatever the type of its states.
type Module struct {
	// Name is what -module takes.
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
	// Parting, if there is one, says where the counterexample to a mutation leaves the
	// clean protocol, or that it is not where it must be.
	Parting func(mu *Mutation, trace []report.TraceStep) (string, error)
	// Pinned is the file that has the numbers of the models, LivePinned that of live models.
	Pinned, LivePinned string
	// Assumed are constants that the protocol assumes to be no larger than its models have them.
	Assumed []string
	// Along is what must be set too where a constant cannot be raised by itself.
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

// Pin is what a model must give; 0 is not held. Any change of the specification shows there.
type Pin struct {
	Distinct uint64
	Depth    int
	// Projected is how many states differ in more than budgets.
	Projected uint64
}

// Value is a constant that may be set: what it is, and what it may be.
type Value struct{ Name, Value, Values string }

// switchValues are those of a [Switch].
const switchValues = "0 to 1"

// IsSwitch says that the constant counts nothing, though it is written as a number.
func (v Value) IsSwitch() bool { return v.Values == switchValues }

// Setting is a constant and the value that it is to have.
type Setting struct {
	Name, Value string
	// Where that was said, for errors; empty: its name and value say enough.
	Where string
}

// Variant is what a run changes in a model: nothing, one rule, one guard.
type Variant struct {
	// Mutation is the id of one; DropGuard a guard taken away, named as Action.Guard.
	Mutation, DropGuard string
	// On names the processes whose software is so changed, as A,B; empty: all.
	On string
}

// String names what is changed.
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

// Mutation is a bug put back, or, if Harmless says why, a change that turned out not to
// be one.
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

// Doc is what a model is for, and its constants.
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
