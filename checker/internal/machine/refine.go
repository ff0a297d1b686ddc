package machine

import (
	"sync"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// AddRefinement adds the properties that every behaviour of d maps to one of abstract, with stuttering.
// mapping stores the abstract state of from at to.
func (d *Definition) AddRefinement(abstract *Definition, mapping func(to, from State)) {
	if err := abstract.Build(); err != nil {
		d.Fail("%w", err)
		return
	}
	name := "Refines " + abstract.name
	// A search with symmetry sees a permutation of an initial state, which need not be an initial state.
	wrong := sync.OnceValue(func() map[string]bool {
		orbits := map[string]bool{}
		for _, state := range d.starts {
			mapped := abstract.newState()
			if mapping(mapped, d.Decode(stringBytes(state))); !abstract.isStart[string(abstract.Encode(mapped))] {
				orbits[d.orbitOf(stringBytes(state))] = true
			}
		}
		return orbits
	})
	d.AddProperty(Property{
		Property: contract.Property{Name: name + " initially", Doc: "each initial state maps to an initial state of " + abstract.name},
		State: func(s State) bool {
			return len(wrong()) == 0 || !wrong()[d.orbitOf(d.Encode(s))]
		},
	})
	d.AddProperty(Property{
		Property: contract.Property{Name: name, Kind: contract.Always, Doc: "each step maps to a step of " + abstract.name + ", or to no change"},
		Step: func(before, after State) bool {
			w, ok := abstract.workers.Get().(*Worker)
			if !ok {
				w = abstract.auditor(dropped{})
			}
			mapping(w.other, before)
			w.best = w.scratch.Append(w.best[:0], abstract.codec, w.other)
			n := len(w.best)
			mapping(w.other, after)
			w.best = w.scratch.Append(w.best, abstract.codec, w.other)
			from, to := w.best[:n], w.best[n:]
			found := string(from) == string(to)
			if !found {
				w.Next(from, func(s *Step) { found = found || string(s.State) == string(to) })
			}
			abstract.workers.Put(w)
			return found
		},
	})
}

// orbitOf returns the same text for all permutations of an encoded state.
func (d *Definition) orbitOf(state []byte) string {
	return string(value.NewPermuter(d.permuted, nil).Canonical(state))
}
