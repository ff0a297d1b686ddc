// Package audit checks that the models and properties would detect an error in the specification.
//
// [Replay] follows the counterexample of a mutation on the unmutated protocol to the first step that differs, which
// must be the mutated one. [Deletions] removes each guard and effect of each action in turn, and checks whether a
// property is violated. If none is, the guard or effect is redundant, or not covered by a property.
package audit
