package liveness

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
)

// Spec is a specification with liveness properties.
type Spec[S any] = explore.LiveSpec[S]

// Interned converts a System with liveness properties to a Spec, like checker.Interned.
func Interned[R, M, G comparable](sys contract.LiveSystem[R, M, G]) Spec[explore.Tuple] {
	return explore.InternedLive(sys)
}

// Flat is like Interned, but uses plain structs.
func Flat[R, M, G comparable](sys contract.LiveSystem[R, M, G]) Spec[explore.FlatState[R, M, G]] {
	return explore.FlatLive(sys)
}

// Of returns spec as a liveness Spec, if spec or its System declares liveness properties.
func Of[S any](spec explore.Spec[S]) (Spec[S], bool) { return explore.LiveOf(spec) }
