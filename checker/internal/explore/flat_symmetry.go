package explore

// This file adds symmetry to the engine of flat.go, by brute force.

import (
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// flatReduced is Flat with symmetry reduction. It computes all images of a state and chooses the smallest.
type flatReduced[R, M, G comparable] struct {
	*flat[R, M, G]
	permuter contract.Symmetric[R, M, G]
	group    *symmetry
}

// reduced implements reducible.
func (f *flat[R, M, G]) reduced() (*Erased, error) {
	y, err := symmetryOf(f.erased)
	if err != nil {
		return nil, err
	}
	return Erase(&flatReduced[R, M, G]{f, f.sys.(contract.Symmetric[R, M, G]), y}), nil
}

// Canonical implements SymmetricSpec.
func (f *flatReduced[R, M, G]) Canonical(s *FlatState[R, M, G]) {
	given, least := *s, f.key(s)
	for _, p := range f.group.perms {
		t := f.image(p, &given)
		if key := f.key(&t); key < least {
			*s, least = t, key
		}
	}
}

func (f *flatReduced[R, M, G]) image(p contract.Perm, s *FlatState[R, M, G]) FlatState[R, M, G] {
	t := *s
	for i := range f.info.Processes {
		t.Processes[p[i]] = f.permuter.PermuteProcess(p, &s.Processes[i])
	}
	for i := range s.network() {
		t.Network[i] = f.permuter.PermuteMessage(p, &s.Network[i])
	}
	t.Ghost = f.permuter.PermuteGhost(p, &s.Ghost)
	f.sort(&t)
	return t
}

// key returns the bytes of all parts of a state.
func (f *flatReduced[R, M, G]) key(s *FlatState[R, M, G]) string {
	all := append(make([]byte, 0, len(store.BytesOf(s))), s.Spent[:]...)
	for i := range f.info.Processes {
		all = append(all, f.layout.process.bytes(&s.Processes[i])...)
	}
	for i := range s.network() {
		all = append(all, f.layout.message.bytes(&s.Network[i])...)
	}
	return string(append(all, f.layout.ghost.bytes(&s.Ghost)...))
}
