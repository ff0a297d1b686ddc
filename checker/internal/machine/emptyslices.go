package machine

// A search stores an empty slice as nil. This file tests that the pass of a large model does not depend on that.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/internal/value"
)

// storedEmptyAsNil reports whether the search has stored an empty slice as nil.
func (a *audit) storedEmptyAsNil() bool {
	var scratch value.Scratch
	var encoded []byte
	for _, s := range a.setup.d.initial {
		encoded = scratch.Append(encoded[:0], a.setup.d.codec, s)
	}
	return scratch.Emptied || a.anyJournal(func(j *journal) bool {
		c := j.worker.cache
		return j.worker.scratch.Emptied || c != nil && (c.handlers.encoder.Emptied || c.verdicts.evaluator.scratch.Emptied)
	})
}

func treatsNilApart(state string) Warning {
	return Warning{
		Name:    "empty slices",
		Finding: "the model treats an empty slice unlike a nil one, as which the search has stored it. The state: " + state,
		Remedy:  "test len instead of nil, and add a bool to the state if the difference matters",
	}
}

// testEmptySlices tries a sample, which is fast and names the state in which the model differs, and then all states.
func (a *audit) testEmptySlices(r *checker.Result) error {
	if warnings := a.distinguishesNil(); warnings != nil {
		a.findings.warn(warnings...)
		return nil
	}
	sampled := Warning{
		Name:    "empty slices",
		Finding: "empty slices are stored as nil, and were compared with nil ones only in a sample",
		Remedy:  "set a slice to nil when it becomes empty",
	}
	if _, unanswered := a.setup.d.Answer(sampled); unanswered == nil || r.Ranks > 1 { // No rank has the memory for all states.
		a.findings.warn(sampled)
		return nil
	}
	return a.searchWithEmptySlices(r)
}

// distinguishesNil warns if a step from a sampled state leaves an empty slice, which the model then treats unlike a nil one.
func (a *audit) distinguishesNil() []Warning {
	const sampled, mostCompared = 1024, 4096
	d := a.setup.d
	decoder, merging, strict := a.setup.newWorker(), d.newProbe(a.setup.drop), d.newProbe(a.setup.drop)
	strict.scratch.Strict = true
	var scratch value.Scratch
	stored := func(state []byte) []byte { return scratch.Append(nil, d.codec, d.Decode(state)) }
	outcomeIn := func(w *Worker, state []byte) outcome {
		var steps uint64
		o := w.outcomeOf(string(state), func(s *Step) { steps += store.HashBytes(stored(s.State), uint64(s.Action)) })
		o.steps = steps
		return o
	}
	var emptied [][]byte
	note := func(s *Step) {
		if len(emptied) < mostCompared && len(stored(s.State)) < len(s.State) { // An empty slice has a longer encoding.
			emptied = append(emptied, slices.Clone(s.State))
		}
	}
	for _, initial := range d.initial[:min(len(d.initial), sampled)] {
		note(&Step{State: strict.scratch.Append(nil, d.codec, initial)})
	}
	for _, state := range append(a.rareStates(), a.sample.list(sampled)...) {
		strict.outcomeOf(string(decoder.plainOf(stringBytes(state))), note)
	}
	for _, state := range emptied {
		if outcomeIn(strict, state) != outcomeIn(merging, stored(state)) {
			return []Warning{treatsNilApart(d.text(stored(state)))}
		}
	}
	return nil
}

// searchWithEmptySlices confirms the verdicts in a search that keeps nil and empty slices apart, and has the symmetry of the first.
func (a *audit) searchWithEmptySlices(r *checker.Result) error {
	d, w := a.setup.d, a.setup.d.newProbe(a.setup.drop)
	w.scratch.Strict = true
	holding, reached := d.verdictsOf(r)
	canonical := func(state []byte) []byte {
		if a.Symmetry {
			return w.canonical(state)
		}
		return state
	}
	seen, stored := map[uint64]struct{}{}, map[uint64]struct{}{}
	var next stateBatch
	add := func(s *Step) {
		state, before := s.State, len(seen)
		if s.Bound == 0 { // Beyond a bound, it may lie outside the symmetric values.
			state = canonical(state)
		}
		if seen[store.HashBytes(state, 0)] = struct{}{}; len(seen) > before {
			next.add(state)
		}
	}
	for _, initial := range d.initial {
		add(&Step{State: w.scratch.Append(nil, d.codec, initial)})
	}
	var merging value.Scratch
	var merged []byte
	for len(next.ends) > 0 && holding.Or(reached).Any() {
		all, ends, from := string(next.bytes), next.ends, 0
		next = stateBatch{}
		for _, to := range ends {
			state := all[from:to]
			from = to
			o := w.outcomeOf(state, add)
			merged = merging.Append(merged[:0], d.codec, w.parent)
			if wrong := o.violated.And(holding); wrong.Any() {
				return a.unconfirmed(wrong, "is violated in or after the state "+d.text(merged))
			}
			reached = reached.Without(o.reached)
			// The difference may lead to states without end. The margin is for collisions of the first search's fingerprints.
			if stored[store.HashBytes(canonical(merged), 0)] = struct{}{}; uint64(len(stored)) > 2*r.Distinct {
				a.findings.warn(treatsNilApart(d.text(merged)))
				return nil
			}
		}
	}
	if reached.Any() {
		return a.unconfirmed(reached, "is never reached")
	}
	r.Checks = append(r.Checks, fmt.Sprintf("a second search, which keeps nil and empty slices apart, confirmed the verdict in %d states", len(seen)))
	return nil
}

// stateBatch holds states without an allocation for each.
type stateBatch struct {
	bytes []byte
	ends  []int // the offset in bytes after each state
}

func (b *stateBatch) add(state []byte) {
	b.bytes = append(b.bytes, state...)
	b.ends = append(b.ends, len(b.bytes))
}
