package contract

import "fmt"

// Atoms is a set of state predicates that a specification names for liveness,
// bit i for [Liveness.Atoms][i].
type Atoms uint64

// If returns a if the condition is true, and the empty set otherwise.
func (a Atoms) If(is bool) Atoms {
	if is {
		return a
	}
	return 0
}

// StepSet is a set of steps: those that pass all of its filters.
type StepSet struct {
	// Actions and Processes select steps by action and by process; nil matches any. The environment is process -1.
	Actions   []ActionID
	Processes []int
	// Mask and Args select the steps whose parameters p satisfy p&Mask == Args.
	Mask, Args uint32
	// When and Unless select the steps from states in which all atoms of When hold, and none of Unless.
	When, Unless Atoms
	// Lost selects the exchange steps in which a response is lost.
	Lost bool
}

// Fairness requires that a behaviour does not ignore a set of steps forever. Under weak fairness, a step is
// eventually taken if one is continuously enabled. Under strong fairness, a step is taken infinitely often if one
// is enabled infinitely often. As in TLA+, a step that leaves the state unchanged counts neither as enabled nor as
// taken.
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

// Forms of liveness properties. A predicate holds in a state that has all of its atoms.
const (
	// Eventually requires that at some point Q holds or a step of Steps is taken.
	Eventually LivenessForm = iota
	// LeadsTo requires that whenever P holds, Q holds or a step of Steps is taken, at that point or later.
	LeadsTo
	// AlwaysEventually requires that infinitely often Q holds or a step of Steps is taken.
	AlwaysEventually
	// EventuallyAlways requires that Q holds forever from some state on.
	EventuallyAlways
)

// LivenessProperty must hold in every fair behaviour that satisfies the assumptions. If Q and Steps are both empty,
// the property's goal is never reached.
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

// SufficientBound claims that a bound is never reached. The claim is reported under the name Property.
type SufficientBound struct{ Bound, Property, Doc string }

// Liveness holds a specification's liveness properties and their assumptions. RunLiveness defines the terms.
type Liveness struct {
	// Atoms names the state predicates, at most 64.
	Atoms []string
	// Fair has at most 256 conditions.
	Fair    []Fairness
	Finally Finally
	// Limits lists the steps that bounds and budgets disable. A limit that is hit in the suffix may disable only
	// steps of Finally.Never.
	Limits     []StepLimit
	Properties []LivenessProperty
	// Suffices lists the bounds that the model claims no behaviour reaches once the assumptions hold. A behaviour
	// that reaches such a bound violates the claim, instead of leaving the run without a verdict.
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
