// Package checker explores every reachable state of a specification and reports which properties hold, with a
// shortest counterexample for each that does not.
//
// A specification is a Go type with the methods of [Spec]. [Run] explores it, and the [Result] can be printed as
// text. Most programs need nothing more:
//
//	result, err := checker.Run(&protocol{}, checker.Options{})
//	if err != nil { … }
//	result.WriteText(os.Stdout)
//
// A specification of processes that exchange messages is better written as a [System], which [Interned] converts to
// a Spec. The package example shows how.
//
// Other packages provide the less common features:
//
//	contract   the interfaces of a specification: messages, budgets, symmetry, liveness, proofs
//	report     results, and their output as text, diagrams, and traces for other tools
//	ask        disabled actions, differences between variants, state graphs, and trace replay
//	liveness   liveness properties
//	simulate   random behaviours of models that are too large to explore
//	linear     linearizability of histories
//
// docs/low-level-api.md is the guide to this package. Most users start with package model and docs/checker.md.
package checker
