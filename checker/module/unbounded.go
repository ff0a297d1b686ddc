package module

// This file describes the checks that need no bounds: refinement and long walks.

import (
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// Refinement is the result of comparing the steps of a specification with those of a model that is proved safe.
type Refinement struct {
	// Steps counts the compared steps.
	Steps uint64
	// Step names the first step that the proof's model cannot take, and Failure describes it. They are empty if there
	// is none.
	Step, Failure string
	// Untaken lists the actions of the proof's model that no step matched.
	Untaken []string
	// OutOfScope lists the models that were not compared, because the proof does not apply to them.
	OutOfScope []string
}

// Walks describes long random walks that a specification schedules itself, without bounds or budgets.
type Walks struct {
	// Name selects them as the model of the command simulate.
	Name string
	// Number is how many walks a default check takes. Together they must take every action.
	Number     uint64
	Actions    []string
	Properties []contract.Property
	// Take takes one walk, which ends at the first violation. It must be safe for concurrent use.
	Take func(WalkOptions) (*Walk, error)
	// Names, if not nil, returns a model with all names that a question about the walks may use. Take then accepts a question.
	Names func() checker.Runnable
	// Scope describes the sizes and the features of the walks that a question gets.
	Scope string
}

// WalkOptions selects a walk. The same options always give the same walk.
type WalkOptions struct {
	Variant      Variant
	Seed, Number uint64
	// Properties holds those of [Walks.Properties] that are checked.
	Properties contract.PropSet
	// Describe asks for the behaviour. A counterexample is shortened, unless Raw is set.
	Describe, Raw bool
	// Question, if not nil, ends the walk where it matches. That behaviour is shortened like a counterexample.
	Question *checker.Question
}

// Walk is the result of one walk.
type Walk struct {
	Steps int
	// Fired counts the steps of each of [Walks.Actions].
	Fired             []uint64
	Reached, Violated contract.PropSet
	// Found is set if the walk matches the question. Unasked is the error of a predicate that cannot be evaluated in it.
	Found   bool
	Unasked error
	// Panic is set if a step panicked, which ends the walk.
	Panic error

	// The other fields are set with [WalkOptions.Describe]. Because explains the lowest property of Violated.
	Behaviour []report.TraceStep
	Because   []string
	Processes []string
	Legend    string
}
