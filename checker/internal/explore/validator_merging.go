package explore

// This file tests that the states which a search merges behave alike.

import (
	"math/rand/v2"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// merging validates that merged states behave alike. A search merges states if it uses symmetry or the
// specification's own fingerprint. The validation explores the model without merging, first breadth first and then
// in random walks.
type merging struct {
	spec   *Erased
	hasher func(State) uint64
	canon  func(State) // nil without symmetry
	props  contract.PropSet
	first  map[uint64]State // without symmetry: the first state with each fingerprint
	sink   *RawSink
	list   []Successor
}

// validateEarly validates the symmetry of a specification of package model as soon as its search turns out to be long.
func (s *search) validateEarly() error {
	const long = 100_000
	_, audited := s.spec.Original.(Audited)
	if !audited || s.validated || s.peers != nil || s.distinct() < long {
		return nil
	}
	s.validated = true
	return validateMerging(s.workers[0].spec, &s.opt, s.selected, s.distinct())
}

// validateLast runs the validation after a complete search, unless the specification's audit replaces it.
func (s *search) validateLast(selected contract.PropSet) error {
	if s.opt.audited && s.peers == nil {
		return nil
	}
	if err := s.peers.agree(s.endCallTests()); err != nil {
		return err
	}
	return s.peers.agree(validateMerging(s.workers[0].spec, &s.opt, selected, s.distinct()))
}

// validateMerging runs the validation after a complete search. visited is the number of states in that search.
func validateMerging(spec *Erased, opt *Options, selected contract.PropSet, visited uint64) (err error) {
	m := &merging{spec: spec, hasher: FingerprintOf(spec), props: selected, first: map[uint64]State{}}
	if opt.Symmetry {
		m.canon = spec.canonical
	}
	ownFingerprint := spec.Fingerprint != nil
	_, wraps := spec.Original.(SelfValidating)
	if t, ok := spec.Original.(orbitCounter); ok && m.canon != nil {
		if order, _ := t.permutations(); order == 1 {
			return nil
		}
	}
	if opt.SkipValidation || m.canon == nil && (!ownFingerprint || wraps || opt.Exact || CheckPlain(spec.Type) != nil) {
		return nil
	}
	var state State
	var path []uint32
	defer func() {
		if p := recover(); p != nil {
			err = LocateByEdges(AsError(p), spec, state, func() []uint32 { return path })
		}
	}()

	type node struct {
		state State
		path  []uint32
	}
	queue, seen := []node{{}}, map[string]bool{}
	for at := 0; at < len(queue); at++ {
		state, path = queue[at].state, queue[at].path
		for _, c := range m.expand(state) {
			if key := string(m.spec.Type.Bytes(c.State)); !seen[key] && len(queue) <= inspectFirst {
				seen[key] = true
				queue = append(queue, node{c.State, append(slices.Clip(path), c.Edge)})
			}
		}
	}
	if len(queue) <= inspectFirst {
		return nil // all states have been validated
	}
	const longestWalk = 256
	random := rand.New(rand.NewPCG(1, 1))
	state, path = nil, nil
	for range inspectFirst/2 + visited/inspectEvery {
		list := m.expand(state)
		if len(list) == 0 || len(path) == longestWalk {
			state, path = nil, nil
			continue
		}
		c := list[random.IntN(len(list))]
		state, path = c.State, append(path, c.Edge)
	}
	return nil
}

// expand returns the successors of s, or the initial states if s is nil. It panics if the state that s is merged
// with behaves differently.
func (m *merging) expand(s State) []Successor {
	list := m.successors(s)
	if s == nil {
		return list
	}
	other := m.spec.Type.Clone(s)
	if m.canon != nil {
		m.canon(other)
	} else if first, ok := m.first[m.hasher(s)]; ok {
		other = first
	} else {
		m.first[m.hasher(s)] = other
	}
	if slices.Equal(m.spec.Type.Bytes(s), m.spec.Type.Bytes(other)) {
		return list
	}
	info := m.spec.Info()
	violated, reached := CheckAll(m.spec, s)
	violatedThere, reachedThere := CheckAll(m.spec, other)
	for i := range each(violated.Xor(violatedThere).Or(reached.Xor(reachedThere)).And(m.props).And(contract.Below(len(info.Properties)))) {
		panic(m.modelError(other, "property "+info.Properties[i].Name+" distinguishes them"))
	}
	there := m.successors(other)
	ours, theirs := m.outcomes(list), m.outcomes(there)
	for i, c := range slices.Concat(list, there) {
		if i < len(ours) && !slices.Contains(theirs, ours[i]) || i >= len(ours) && !slices.Contains(ours, theirs[i-len(ours)]) {
			panic(m.modelError(other, "a step of "+actionName(info, c.Instance.Action)+" in one has no counterpart in the other"))
		}
	}
	return list
}

// successors is like the function successors, but reuses one sink.
func (m *merging) successors(s State) []Successor {
	if m.sink == nil {
		m.sink = m.spec.NewSink(func(c Successor) {
			c.State = m.spec.Type.Clone(c.State)
			m.list = append(m.list, c)
		})
		m.sink.Plain = true
	}
	m.list, m.sink.Edge = make([]Successor, 0, len(m.list)+2), 0
	if s == nil {
		m.spec.Init(m.sink)
	} else {
		m.spec.Next(m.spec.Type.Clone(s), m.sink)
	}
	return m.list
}

// outcomes returns the fingerprint and the properties of each step.
func (m *merging) outcomes(list []Successor) []probedStep {
	seen := make([]probedStep, 0, len(list))
	t := m.spec.Type.New()
	for _, c := range list {
		m.spec.Type.Copy(t, c.State)
		if m.canon != nil {
			m.canon(t)
		}
		seen = append(seen, probedStep{fp: m.hasher(t), stepProps: stepProps{c.Violated.And(m.props), c.reached.And(m.props)}})
	}
	return seen
}

// SymmetryAdvice lists the causes of an invalid symmetry in a specification of package model.
const SymmetryAdvice = "Either an action or property treats the values given to model.Symmetric differently, for example in a tie-break, " +
	"or a field of their type is left unset, which means the first of them (set an Actor to model.Nobody), " +
	`or an array that they index lacks the tag model:"by=T". The tag covers one dimension: make each row of a matrix a struct with a tagged array`

func (m *merging) modelError(other State, difference string) *ModelError {
	name, text := m.spec.Info().Name, ""
	for _, f := range m.spec.Describe(other) {
		text += ", " + f.Path + " " + f.Value
	}
	if m.canon == nil {
		return ModelErrorf("%s: Fingerprint is the same for two states that differ%s: it must cover every field that a step or property reads\n  the other state%s",
			name, ": "+difference, text)
	}
	if a, ok := m.spec.Original.(Audited); ok {
		return ModelErrorf("%s: invalid symmetry: a state and its permutation are not interchangeable: %s. %s\n  the permuted state%s", name, difference, a.SymmetryAdvice(), text)
	}
	return ModelErrorf("%s: invalid symmetry: a state and its canonical form are not interchangeable: %s. Either the processes do not all follow the same rules, "+
		"or Canonical (in a System, a Permute method) misses a field, or gives interchangeable states different forms\n  the canonical form%s", name, difference, text)
}
