package checker

import (
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// The types that a specification provides.
type (
	// Spec is a transition system over states of type S: its methods emit the initial
	// states and the successors of a state into a [Sink], check a state, and describe it.
	Spec[S any] = explore.Spec[S]
	// Sink collects successors. Build one in the state that Slot returns, then Commit it with the acting process
	// (-1 for the environment), the action, the Always properties that the step violates and the Sometimes
	// properties that it reaches.
	Sink[S any] = explore.Sink[S]
	// Info names the actions, properties and bounds of a model.
	Info = contract.Info
	// Property is something that a specification claims: an Invariant, Always or Sometimes.
	Property = contract.Property
	// ActionID numbers an action: its place in Info.Actions.
	ActionID = contract.ActionID
	// Instance is an action with its parameters.
	Instance = contract.Instance
	// Props is a set of properties, bit i for Info.Properties[i].
	Props = contract.Props
	// Field is a named part of a state, for a reader.
	Field = contract.Field

	// System is a specification of processes that exchange messages. Package contract has its optional interfaces.
	System[R, M, G comparable] = contract.System[R, M, G]
)

// Kinds of properties.
const (
	Invariant = contract.Invariant // holds in every reachable state
	Always    = contract.Always    // holds of every step
	Sometimes = contract.Sometimes // is reached at least once
)

// The options and results of a run.
type (
	// Options configures a run. The zero value explores all states.
	Options = explore.Options
	// Cluster connects the processes of a distributed search. Package command has one on MPI.
	Cluster = explore.Cluster
	// Result has the verdict, counterexamples and counts of a run.
	Result = report.Result
	// Runnable is a specification of which the type of states does not show.
	Runnable = ask.Runnable
	// ModelError is a panic of a specification.
	ModelError = explore.ModelError
	// Tuple is a state of an interned System.
	Tuple = explore.Tuple
	// FlatState is a state of a System as plain structs.
	FlatState[R, M, G comparable] = explore.FlatState[R, M, G]
)

// How a run ends: [Result.Status].
const (
	Holds    = report.Holds
	Violated = report.Violated
	Limit    = report.Limit // it ended before the end, and saw no violation
	Found    = report.Found // of Find
	Absent   = report.Absent
)

// Run explores every reachable state and checks all properties.
func Run[S any](spec Spec[S], opt Options) (*Result, error) { return explore.Run(spec, opt) }

// Find looks for a shortest behaviour that answers a question, written in the language of
// expr-lang.org: "leaders == 2".
func Find[S any](spec Spec[S], question string, opt Options) (*Result, error) {
	return ask.Find(spec, question, opt)
}

// Erase hides the type of states, for programs that explore any specification, and ask it
// all that package ask can answer.
func Erase[S any](spec Spec[S]) Runnable { return ask.Erase(spec) }

// Interned makes a Spec of a System. Its states are short tuples of numbers.
func Interned[R, M, G comparable](sys System[R, M, G]) Spec[Tuple] { return explore.Interned(sys) }

// Flat makes a Spec of a System over plain structs. It is slow, and simple enough to hold
// Interned against it.
func Flat[R, M, G comparable](sys System[R, M, G]) Spec[FlatState[R, M, G]] { return explore.Flat(sys) }

// CheckpointHasSymmetry reports whether the checkpoint in a directory is of a search with
// [Options.Symmetry]. The cluster is nil unless the search is distributed.
func CheckpointHasSymmetry(dir string, cluster Cluster) bool {
	return explore.CheckpointHasSymmetry(dir, cluster)
}

// HasCheckpoint reports whether a directory has a checkpoint for [Options.Resume].
func HasCheckpoint(dir string) bool { return explore.HasCheckpoint(dir) }
