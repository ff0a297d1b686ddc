package contract

import "fmt"

// Atoms is a set of state predicates that a specification names for liveness,
// bit i for [Liveness.Atoms][i].
type Atoms uint64

// If is the set where something is so, and empty where it is not.
func (a Atoms) If(is bool) Atoms {
	if is {
		return a
	}
	return 0
}

// StepSet is a set of steps: those that pass all of its filters.
type StepSet struct {
	// Actions and Processes; nil: any. The environment is process -1.
	Actions   []ActionID
	Processes []int
	// Mask and Args: parameters p with p&Mask == Args.
	Mask, Args uint32
	// When and Unless: steps from states in which all atoms of When hold, and none
	// of Unless.
	When, Unless Atoms
	// Lost: steps of exchanges in which an answer is lost.
	Lost bool
}

// Fairness is that a behaviour does not pass over steps for ever. Weak: if from
// some state on one of the steps is always enabled, one is taken. Strong: if one is
// enabled again and again, one is taken again and again. As in TLA+, a step that leaves the
// state unchanged counts neither as enabled nor as taken.
type Fairness struct {
	Name   string
	Strong bool
	Steps  []StepSet // their union
}

// Finally holds a liveness model's assumptions about a suffix of each behaviour: its first state has the atoms From
// and Always, all later states have Always, and no step of Never is taken. The prefix is unconstrained.
type Finally struct {
	From, Always Atoms
	Never        []StepSet
	// FromEnds declares that a state without From is never followed by one with it. The run then skips states that
	// cannot be in a suffix, which may be nearly all, and fails if a step contradicts the declaration.
	FromEnds bool
}

// LivenessForm is the shape of a liveness property.
type LivenessForm uint8

// Forms. A predicate holds in a state that has all of its atoms.
const (
	// Eventually: Q holds, or a step of Steps is taken, at some time.
	Eventually LivenessForm = iota
	// LeadsTo: whenever P holds, then Q holds, or a step of Steps is taken, then or
	// later.
	LeadsTo
	// AlwaysEventually: Q holds, or a step of Steps is taken, again and again.
	AlwaysEventually
	// EventuallyAlways: from some state on Q holds.
	EventuallyAlways
)

// LivenessProperty is something that comes about in every fair behaviour that
// satisfies the assumptions. No atoms in Q and no Steps: nothing ever suffices.
type LivenessProperty struct {
	Name  string
	Form  LivenessForm
	P, Q  Atoms
	Steps []StepSet
	Doc   string
}

// StepLimit lists the steps that a named bound or budget disables.
type StepLimit struct {
	Bound string
	Steps StepSet
}

// SufficientBound is the claim, under the name Property, that a bound is never met.
type SufficientBound struct{ Bound, Property, Doc string }

// Liveness holds a specification's liveness properties and their assumptions. RunLiveness defines the terms.
type Liveness struct {
	// Atoms names the state predicates, at most 64.
	Atoms []string
	// Fair has at most 64 conditions.
	Fair    []Fairness
	Finally Finally
	// Limits lists the steps that bounds and budgets disable. A limit that is hit in the suffix may disable only
	// steps of Finally.Never.
	Limits     []StepLimit
	Properties []LivenessProperty
	// Suffices lists bounds of which the model claims that no behaviour meets them once the assumptions
	// hold. One that does then violates that claim, instead of leaving the run without a verdict.
	Suffices []SufficientBound
	// WithinBounds asks for a verdict on the bounded model: a step that a bound or budget blocks
	// counts as disabled. Without it, a run in which a bound blocks a step has no verdict.
	WithinBounds bool
	// Assumes describes Fair and Finally in words.
	Assumes string
}

// LiveSystem is a System with liveness properties.
type LiveSystem[R, M, G comparable] interface {
	System[R, M, G]
	Liveness() *Liveness
	// Atoms returns the predicates that hold in a state. It must be safe for
	// concurrent use.
	Atoms(processes []*R, network []*M, g *G) Atoms
}

func (f LivenessForm) String() string {
	if f > EventuallyAlways {
		return fmt.Sprintf("form %d", uint8(f))
	}
	return [...]string{"eventually", "leads to", "always eventually", "eventually always"}[f]
}
