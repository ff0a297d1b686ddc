// Package meaning states, in Go, what it means that the actions of spec/kraft refine docs/proofs/model.fol.
//
// Package symbolic executes these functions on formulas, beside the actions. They are also compiled: the sampled
// refinement check uses the same mapping, and tests evaluate the scope and the contracts on real steps.
//
// The proof trusts three files. A mistake in one of them could let an unsafe action pass:
//
//   - scope.go says which steps are covered, and what is assumed of each.
//   - mapping.go gives each symbol of the model its value in a replica or a message.
//   - contracts.go describes logs and snapshots, whose source the proof does not read.
//
// The solver checks all that the other two say, so a mistake there can only make the proof fail:
//
//   - explain.go names the actions of the model that make up a step.
//   - invariants.go excludes the states that no replica or message can be in.
//
// The files whose names begin with "process" do the same for spec/composed, which refines bootstrap.fol and cluster-ids.fol too.
//
// Where the prover executes this package, numbers do not overflow, and == compares the records of two logs.
package meaning

import (
	"reflect"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/values"
)

// The types of the specification that most functions here mention.
type (
	Replica  = kraft.Replica
	Msg      = kraft.Msg
	Log      = values.Log
	Snapshot = values.Snapshot
	ID       = values.ID
	Set      = values.Set
	Epoch    = values.Epoch
	Offset   = values.Offset
)

// Fact states a named condition. The caller decides whether it is assumed, proved or tested.
type Fact func(name string, holds bool)

// forall reports whether body, a func(...) bool, is true for all arguments. The prover makes a quantifier of it.
func forall(body any) bool { return tryExamples(body) }

// triggeredBy returns holds, which must be the whole body of a quantifier. The solver then looks at that only where it has met
// a part of the trigger.
func triggeredBy(trigger any, holds bool) bool { return holds }

// same is == for a type to which Go does not apply that.
func same(a, b any) bool { return reflect.DeepEqual(a, b) }

// every reports whether holds, a func(T) bool, is true of each part of v that has the type T. Those are the fields of
// structs and the elements of arrays, so a statement also covers a field that an author adds. Logs and snapshots have no parts.
func every(v, holds any) bool {
	whole, f := reflect.ValueOf(v), reflect.ValueOf(holds)
	switch t := whole.Type(); {
	case t == f.Type().In(0):
		return f.Call([]reflect.Value{whole})[0].Bool()
	case t == reflect.TypeFor[Log]() || t == reflect.TypeFor[values.Snapshots]():
	case t.Kind() == reflect.Struct:
		for _, part := range whole.Fields() {
			if !every(part.Interface(), holds) {
				return false
			}
		}
	case t.Kind() == reflect.Array:
		for _, part := range whole.Seq2() {
			if !every(part.Interface(), holds) {
				return false
			}
		}
	}
	return true
}

// tryExamples stands in for the quantifier in compiled code. Only tests set it, and only they reach it.
var tryExamples func(body any) bool
