package explore

// This file has the interface of a specification, and the optional ones that extend it.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Spec is a transition system over states of type S. S is a fixed-size type without pointers or padding, and its
// size is a multiple of 8. The bytes of a state are its canonical encoding, so unused parts must be zero.
//
// A Spec must be safe for concurrent use by several workers.
type Spec[S any] interface {
	Info() *contract.Info
	// Init emits the initial states.
	Init(out *Sink[S])
	// Next emits the successor of s for every enabled step. It must not change s.
	Next(s *S, out *Sink[S])
	// Check returns the invariants that s violates, and the Sometimes
	// properties that it reaches.
	Check(s *S) (violated, reached contract.Props)
	// Describe lists the parts of s, for display and for comparing states.
	Describe(s *S) []contract.Field
}

// CheckAll returns the invariants that s violates and the goals that it reaches, including those after the first 64.
func CheckAll(spec *Erased, s State) (violated, reached contract.PropSet) {
	return checkWith(spec, moreCheckerOf(spec), s)
}

// moreChecker is the method of contract.MoreChecker.
type moreChecker func(s State) (violated, reached contract.MoreProps)

// moreCheckerOf returns nil unless spec has more than 64 properties and checks them in states.
func moreCheckerOf(spec *Erased) moreChecker {
	if spec.checkMore != nil && len(spec.Info().Properties) > 64 {
		return spec.checkMore
	}
	return nil
}

func checkWith(spec *Erased, more moreChecker, s State) (violated, reached contract.PropSet) {
	violated.First, reached.First = spec.Check(s)
	if more != nil {
		violated.More, reached.More = more(s)
	}
	return violated, reached
}

// forker is implemented by specifications with scratch memory that workers cannot share.
type forker[S any] interface{ Fork() Spec[S] }

// Fork returns a specification for use by one worker.
func Fork(spec *Erased) *Erased {
	if spec.fork != nil {
		return spec.fork()
	}
	return spec
}

// FingerprintOf returns the fingerprint function of a specification.
func FingerprintOf(spec *Erased) func(State) uint64 {
	if spec.Fingerprint != nil {
		return spec.Fingerprint
	}
	return func(s State) uint64 { return store.HashWords(spec.Type.Words(s)) }
}

// Successors returns the successors of a state, indexed by edge number. If from is nil, it returns the initial
// states.
func Successors(spec *Erased, from State) []Successor { return successors(spec, from, false) }

// successors is like Successors, but omits the step details if plain is set.
func successors(spec *Erased, from State, plain bool) (list []Successor) {
	sink := spec.NewSink(func(c Successor) {
		c.State = spec.Type.Clone(c.State)
		list = append(list, c)
	})
	sink.Plain = plain
	emit(spec, from, sink)
	return list
}

// successorAt returns one element of Successors, or nil. It keeps no other, since all states may be initial ones.
func successorAt(spec *Erased, from State, edge uint32) (found *Successor) {
	var seen uint32
	emit(spec, from, spec.NewSink(func(c Successor) {
		if seen == edge {
			c.State = spec.Type.Clone(c.State)
			found = new(c)
		}
		seen++
	}))
	return found
}

func emit(spec *Erased, from State, sink *RawSink) {
	if from == nil {
		spec.Init(sink)
	} else {
		spec.Next(spec.Type.Clone(from), sink)
	}
}
