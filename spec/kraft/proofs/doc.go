// Package proofs states an inductive invariant for static voters directly on the types of the
// specification, and generates the random states in which "quorate prove" tests it. The proof for
// any size is separate: see docs/proofs.
package proofs
