package explore

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"unsafe"

	"github.com/quorate/quorate/checker/internal/store"
)

// This file resumes the search of a plain Spec whose states have gained fields. A System does the same for each of its
// components (see search.adoptTypes).

// adoptStateType makes the search hash states with the fields that they have in the resumed checkpoint.
func (s *search) adoptStateType() (err error) {
	m := s.resumed
	_, isSystem := s.spec.Original.(*interned)
	if m == nil || m.Schema == nil || len(m.Schema.Types) != 1 || isSystem || m.Model.Spec != s.info.Name {
		return nil
	}
	if s.stateForm, err = newStoredForm(s.spec.Type.Reflect, m.Schema.Types[0], nil); err != nil {
		return fmt.Errorf("resume: %s belongs to a different search: %w", s.opt.Resume, err)
	}
	m.Model.State = s.identity().State
	if s.stateForm == nil {
		return nil
	}
	if s.opt.Exact {
		return fmt.Errorf("resume: %s stores whole states, whose fields have changed: run the search from the start", s.opt.Resume)
	}
	s.spec = hashingStoredForm(s.spec, s.stateForm)
	return nil
}

// hashingStoredForm returns a copy of spec whose fingerprints are those of the stored form, unless it has its own.
func hashingStoredForm(spec *Erased, form *storedForm) *Erased {
	changed := *spec
	if spec.Fingerprint == nil {
		changed.Fingerprint = func(state State) uint64 {
			stored := form.save(spec.Type.Bytes(state))
			return store.HashWords(form.asType().Words(stateAt(stored)))
		}
	}
	if spec.fork != nil {
		changed.fork = func() *Erased { return hashingStoredForm(spec.fork(), form) }
	}
	return &changed
}

// asType returns a type that has only the size of the stored form.
func (f *storedForm) asType() *store.Type { return &store.Type{Size: f.stored.Size} }

func stateAt(b []byte) State { return State(unsafe.Pointer(unsafe.SliceData(b))) }

// storedChunk returns the packed states of a frontier chunk in their stored form.
func (s *search) storedChunk(packed []byte) []byte {
	if s.stateForm == nil {
		return packed
	}
	from, to := s.spec.Type.Codec(), s.stateForm.asType().Codec()
	state, before, buffer := s.spec.Type.New(), make([]byte, s.stateForm.stored.Size), make([]byte, 0, to.MaxSize())
	var stored []byte
	for len(packed) > 0 {
		packed = from.Unpack(packed, state)
		stored = append(stored, to.Pack(buffer, stateAt(before), stateAt(s.stateForm.save(s.spec.Type.Bytes(state))))...)
	}
	return stored
}

// restoreStoredChunk reads the result of storedChunk, whose first state has the given ordinal. The states may need
// several chunks now.
func (s *search) restoreStoredChunk(r *bufio.Reader, ordinal store.Ordinal, size uint64) error {
	packed, err := io.ReadAll(io.LimitReader(r, int64(size)))
	if err != nil {
		return err
	}
	w, typ := s.workers[0], s.spec.Type
	from, stored := s.stateForm.asType().Codec(), make([]byte, s.stateForm.stored.Size)
	var before State
	for state := typ.New(); len(packed) > 0; ordinal++ {
		packed = from.Unpack(packed, stateAt(stored))
		if packed == nil {
			return errors.New("a frontier chunk has an invalid state")
		}
		if err := s.stateForm.load(typ.Bytes(state), stored); err != nil {
			return err
		}
		if before == nil || len(w.cur.data)+s.maxPackedSize > cap(w.cur.data) {
			if err := s.requireVisited(state); err != nil {
				return err
			}
			w.openChunk()
			w.cur.base, before = ordinal, typ.New()
		}
		w.cur.data = w.codec.Pack(w.cur.data, before, state)
		w.cur.n++
	}
	return nil
}
