package explore

// This file adds the liveness properties of a System to both engines.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// InternedLive is Interned for a System with liveness properties.
func InternedLive[R, M, G comparable](sys contract.LiveSystem[R, M, G]) LiveSpec[Tuple] {
	return internLive(eraseSystem[R, M, G](sys))
}

func internLive(sys *system) *internedLive {
	s := intern(sys)
	if len(s.info.Properties) == 0 { // only liveness is checked
		s.bits = PropertyBits{}
	}
	return &internedLive{s}
}

// internedLive is an interned System with liveness properties.
type internedLive struct{ *interned }

// Liveness implements LiveSpec.
func (s *internedLive) Liveness() *contract.Liveness {
	return s.sys.original.(interface{ Liveness() *contract.Liveness }).Liveness()
}

// Atoms implements LiveSpec.
func (s *internedLive) Atoms(t *Tuple) contract.Atoms {
	return s.sys.atoms(s.parts(t))
}

// SpentOf implements budgeted.
func (s *internedLive) SpentOf(t State, b contract.Budget) uint8 { return store.As[Tuple](t).budget(b) }

// FlatLive is Flat for a System with liveness properties.
func FlatLive[R, M, G comparable](sys contract.LiveSystem[R, M, G]) LiveSpec[FlatState[R, M, G]] {
	return &flatLive[R, M, G]{Flat(sys).(*flat[R, M, G]), sys}
}

// flatLive is a flat System with liveness properties.
type flatLive[R, M, G comparable] struct {
	*flat[R, M, G]
	sys contract.LiveSystem[R, M, G]
}

// Liveness implements LiveSpec.
func (s *flatLive[R, M, G]) Liveness() *contract.Liveness { return s.sys.Liveness() }

// Atoms implements LiveSpec.
func (s *flatLive[R, M, G]) Atoms(t *FlatState[R, M, G]) contract.Atoms {
	return s.sys.Atoms(s.parts(t))
}

// SpentOf implements budgeted.
func (s *flatLive[R, M, G]) SpentOf(t State, b contract.Budget) uint8 {
	return store.As[FlatState[R, M, G]](t).Spent[b]
}

// LiveSpec is a specification with liveness properties.
type LiveSpec[S any] interface {
	Spec[S]
	Liveness() *contract.Liveness
	// Atoms returns the predicates that hold in s.
	Atoms(s *S) contract.Atoms
}

// LiveOf returns spec as a LiveSpec, if spec or its System has liveness properties.
func LiveOf[S any](spec Spec[S]) (LiveSpec[S], bool) {
	if live, ok := spec.(LiveSpec[S]); ok {
		return live, true
	}
	if s, ok := spec.(interface{ asLive() (LiveSpec[S], bool) }); ok {
		return s.asLive()
	}
	return nil, false
}

func (s *interned) asLive() (LiveSpec[Tuple], bool) {
	return &internedLive{s}, s.sys.atoms != nil
}
