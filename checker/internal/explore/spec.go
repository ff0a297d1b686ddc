package explore

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// Spec is a transition system over states of type S: a fixed-size value
// without pointers, whose bytes are its canonical encoding (so no padding, and
// unused parts are zero), and whose size is a multiple of 8.
//
// A Spec must be usable by several workers at once.
type Spec[S any] interface {
	Info() *contract.Info
	// Init emits the initial states.
	Init(out *Sink[S])
	// Next emits every successor of s, enabled steps only. It must not change s.
	Next(s *S, out *Sink[S])
	// Check returns the invariants that s violates, and the Sometimes
	// properties that it reaches.
	Check(s *S) (violated, reached contract.Props)
	// Describe lists the parts of s, for a reader and for differences.
	Describe(s *S) []contract.Field
}

// forker is implemented by specifications that keep scratch memory, of which
// each worker needs its own.
type forker[S any] interface{ Fork() Spec[S] }

// Fork is a specification for one worker.
func Fork[S any](spec Spec[S]) Spec[S] {
	if f, ok := spec.(forker[S]); ok {
		return f.Fork()
	}
	return spec
}

// FingerprintOf returns the fingerprint function of a specification.
func FingerprintOf[S any](spec Spec[S]) func(*S) uint64 {
	if f, ok := spec.(contract.Fingerprinter[S]); ok {
		return f.Fingerprint
	}
	return func(s *S) uint64 { return store.HashWords(store.WordsOf(s)) }
}

// Successors lists those of a state by their edges, and of nil the initial states.
func Successors[S any](spec Spec[S], from *S) []Successor[S] { return successors(spec, from, false) }

// successors is Successors, which if plain spends no time on details.
func successors[S any](spec Spec[S], from *S, plain bool) (list []Successor[S]) {
	sink := NewCollector(func(c Successor[S]) {
		c.State = new(*c.State)
		list = append(list, c)
	})
	sink.Plain = plain
	if from == nil {
		spec.Init(sink)
	} else {
		spec.Next(new(*from), sink)
	}
	return list
}
