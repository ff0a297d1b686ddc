package machine

// This file checks that a model refines an abstract one, by two ordinary properties: each initial state maps to an
// initial state, and each step maps to a step or to no change.

import (
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// refinement is a claim of AddRefinement.
type refinement struct {
	abstract *Definition
	property int         // of the steps
	moves    atomic.Bool // some step has changed the abstract state
}

// checkRefinements warns of the refinements that hold although the model need not do what the abstract one does.
func (a *audit) checkRefinements(f *findings) {
	d := a.setup.d
	for _, r := range d.refinements {
		switch name := r.abstract.name; {
		case !a.Selected.Has(r.property):
		case !r.moves.Load():
			f.warn(Warning{
				Name:    "constant mapping to " + name,
				Finding: "no step changes the state that Refines maps to, so no step of " + name + " was compared",
				Remedy:  "map the fields that change",
			})
		case r.abstract.Live() && !d.Live():
			f.warn(Warning{
				Name:    "liveness of " + name,
				Finding: "Refines covers only safety, so the model may stop although " + name + " has liveness properties",
				Remedy:  "claim them of this model too",
			})
		}
	}
}

// AddRefinement adds the properties that every behaviour of d maps to one of abstract, with stuttering.
// mapping stores the abstract state of from at to.
func (d *Definition) AddRefinement(abstract *Definition, mapping func(to, from State)) {
	if err := abstract.Build(); err != nil {
		d.Fail("%w", err)
		return
	}
	name := "Refines " + abstract.name
	own := &refinement{abstract: abstract, property: len(d.properties) + 1}
	d.refinements = append(d.refinements, own)
	// A search with symmetry sees a permutation of an initial state, which need not be an initial state.
	wrong := sync.OnceValue(func() map[string]bool {
		orbits := map[string]bool{}
		for _, state := range d.starts {
			mapped := abstract.newState()
			mapping(mapped, d.Decode(stringBytes(state)))
			if !abstract.startSet()[string(abstract.Encode(mapped))] {
				orbits[d.orbitOf(stringBytes(state))] = true
			}
		}
		return orbits
	})
	d.AddProperty(Property{
		Name: name + " initially", Doc: "each initial state maps to an initial state of " + abstract.name,
		State: func(s State) bool {
			return len(wrong()) == 0 || !wrong()[d.orbitOf(d.Encode(s))]
		},
	})
	d.AddProperty(Property{
		Name: name, Kind: contract.Always, Doc: "each step maps to a step of " + abstract.name + ", or to no change",
		Step: func(before, after State) bool {
			w, ok := abstract.refiningWorkers.Get().(*Worker)
			if !ok {
				w = abstract.newProbe(droppedGuard{})
			}
			mapping(w.beforeCopy, before)
			w.held = w.scratch.Append(w.held[:0], abstract.codec, w.beforeCopy)
			n := len(w.held)
			mapping(w.beforeCopy, after)
			w.held = w.scratch.Append(w.held, abstract.codec, w.beforeCopy)
			from, to := w.held[:n], w.held[n:]
			found := string(from) == string(to)
			if !found {
				if !own.moves.Load() {
					own.moves.Store(true)
				}
				w.Next(from, func(s *Step) { found = found || string(s.State) == string(to) })
			}
			abstract.refiningWorkers.Put(w)
			return found
		},
	})
}

// orbitOf returns the same text for all permutations of an encoded state.
func (d *Definition) orbitOf(state []byte) string {
	return string(value.NewPermuter(d.permuted, nil).Canonical(state))
}
