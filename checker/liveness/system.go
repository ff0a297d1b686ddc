package liveness

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
)

// Spec is a specification with liveness properties.
type Spec[S any] = explore.LiveSpec[S]

// Interned makes a Spec of a System with liveness properties, as checker.Interned does.
func Interned[R, M, G comparable](sys contract.LiveSystem[R, M, G]) Spec[explore.Tuple] {
	return explore.InternedLive(sys)
}

// Flat is Interned over plain structs.
func Flat[R, M, G comparable](sys contract.LiveSystem[R, M, G]) Spec[explore.FlatState[R, M, G]] {
	return explore.FlatLive(sys)
}

// Of returns a specification as one with liveness properties, if it or its System declares them.
func Of[S any](spec explore.Spec[S]) (Spec[S], bool) { return explore.LiveOf(spec) }
