// Package proofs states an inductive invariant for static voters directly on the types of the
// specification, and generates the random states in which "quorate prove" tests it.
//
// Deprecated: the proof in docs/proofs supersedes this test. It holds for any size, and with voter changes.
package proofs
