// Package checker explores every reachable state of a specification and reports which properties hold, with a
// shortest counterexample for each that does not.
//
// A specification is Go: a type with the methods of [Spec]. [Run] explores it, and the
// [Result] writes itself as text. This is all that most programs need:
//
//	result, err := checker.Run(&protocol{}, checker.Options{})
//	if err != nil { … }
//	result.WriteText(os.Stdout)
//
// A specification of processes that exchange messages is better written as a [System],
// which [Interned] makes a Spec of. The example of this package has one.
//
// Other packages provide the less common features:
//
//	contract   all that a specification may give: messages, budgets, symmetry, liveness, proofs
//	report     results: their parts, text, pictures, traces for other tools
//	ask        why an action is not taken, how two variants differ, the graph of a small model, a replay
//	liveness   what comes about in the end
//	simulate   random behaviours of models that are too large to explore
//	proof      inductive proofs, tried on drawn states
//	linear     linearizability of histories
//
// The names of this package that are marked as deprecated stand for names in those.
// docs/speed.md is the guide to this package. Most users start with package model and docs/checker.md.
package checker
