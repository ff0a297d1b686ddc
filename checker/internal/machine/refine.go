package machine

import (
	"github.com/quorate/quorate/checker/contract"
)

// AddRefinement adds the properties that every behaviour of d maps to one of abstract, with stuttering.
// mapping stores the abstract state of from at to.
func (d *Definition) AddRefinement(abstract *Definition, mapping func(to, from State)) {
	if err := abstract.Build(); err != nil {
		d.Fail("%w", err)
		return
	}
	name := "Refines " + abstract.name
	d.AddProperty(Property{
		Property: contract.Property{Name: name + " initially", Doc: "each initial state maps to an initial state of " + abstract.name},
		State: func(s State) bool {
			if !d.isStart[string(d.Encode(s))] {
				return true
			}
			mapped := abstract.newState()
			mapping(mapped, s)
			return abstract.isStart[string(abstract.Encode(mapped))]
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
