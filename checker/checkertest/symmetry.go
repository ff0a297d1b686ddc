package checkertest

import (
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/explore"
)

// VerifySymmetry tests a System's declared symmetry (see contract.Symmetric) in up to limit states. It returns the
// number of orbits tested.
func VerifySymmetry[R, M, G comparable](sys checker.System[R, M, G], limit int) (orbits int, err error) {
	return explore.VerifySymmetry(sys, limit)
}

// VerifySymmetricSpec is like VerifySymmetry for a plain specification. Each function in images applies one
// permutation of names to a state.
func VerifySymmetricSpec[S any](spec checker.Spec[S], images []func(*S) S, limit int) (orbits int, err error) {
	return explore.VerifySymmetricSpec(spec, images, limit)
}
