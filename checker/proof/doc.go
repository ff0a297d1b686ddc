// Package proof tests the steps of an inductive proof in random states. It reports which steps
// fail, and which conjuncts of the invariant are not needed.
package proof
