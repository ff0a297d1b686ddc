// Package symbolic proves that the Go actions of spec/kraft refine docs/proofs/model.fol. docs/proofs is the guide.
//
// [Load] reads the source, and [Program.Prove] proves each action:
//
//	runner.Take(action) ── executed on terms ──► new replica, sent message
//	                                                    │ meaning.Explain
//	the model's actions ◄───────────────────────────────┘
//	    first stage: their guards hold      second stage: they arrive at the new replica
//
// Three parts build on each other:
//
//   - A machine executes Go on terms of SMT-LIB: term.go, value.go, expr.go, operator.go, call.go, stmt.go and loop.go.
//     program.go loads the source. contract.go replaces the functions of logs and snapshots by their contracts.
//   - step.go states the goals, with the functions of package meaning. model.go reads the model's formulas through them.
//   - solve.go gives the goals to the z3 of session.go, with the assumptions of selection.go and hints.go. script.go prints
//     them. world.go looks for a failure, and failure.go words it. prove.go runs all parts but those that unchanged.go spares.
//
// The machine knows a subset of Go, and refuses all else with its line. It takes int to have 64 bits. It proves nothing
// about termination: a step that never ends is no step.
package symbolic
