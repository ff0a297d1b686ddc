package explore

import "github.com/quorate/quorate/checker/contract"

// InternedLive is Interned for a System with liveness properties.
func InternedLive[R, M, G comparable](sys contract.LiveSystem[R, M, G]) LiveSpec[Tuple] {
	return &internedLive[R, M, G]{intern(sys), sys}
}

type internedLive[R, M, G comparable] struct {
	*interned[R, M, G]
	sys contract.LiveSystem[R, M, G]
}

// Liveness implements LiveSpec.
func (s *internedLive[R, M, G]) Liveness() *contract.Liveness { return s.sys.Liveness() }

// Atoms implements LiveSpec.
func (s *internedLive[R, M, G]) Atoms(t *Tuple) contract.Atoms {
	return s.sys.Atoms(s.parts(t))
}

// SpentOf implements budgeted.
func (s *internedLive[R, M, G]) SpentOf(t *Tuple, b contract.Budget) uint8 { return t.budget(b) }

// FlatLive is Flat for a System with liveness properties.
func FlatLive[R, M, G comparable](sys contract.LiveSystem[R, M, G]) LiveSpec[FlatState[R, M, G]] {
	return &flatLive[R, M, G]{Flat(sys).(*flat[R, M, G]), sys}
}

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
func (s *flatLive[R, M, G]) SpentOf(t *FlatState[R, M, G], b contract.Budget) uint8 {
	return t.Spent[b]
}

// LiveSpec is a specification with liveness properties.
type LiveSpec[S any] interface {
	Spec[S]
	Liveness() *contract.Liveness
	// Atoms returns the predicates that hold in s.
	Atoms(s *S) contract.Atoms
}
