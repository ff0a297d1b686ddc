// Package audit checks that the models and properties would detect an error in the specification.
//
// [Replay] follows the counterexample of a mutation on the unmutated protocol to the first step that differs, which
// must be the mutated one. [Suite] drops each guard for which the table in spec/internal/guards names a counterexample, and
// finds that again. It also removes each effect of each action in turn ([Deletions]), and checks whether a property is
// violated. If none is, the effect is redundant, or not covered by a property.
package audit
