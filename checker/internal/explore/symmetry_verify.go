package explore

// This file tests a declared symmetry by brute force.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// VerifySymmetry tests a System's declared symmetry by brute force on all states of a small model: renaming must be
// a group action that preserves initial states, steps and verdicts, and a search with symmetry must find exactly
// one state for each orbit, with its steps. It returns the number of orbits, or an error if there are more than
// limit states.
func VerifySymmetry[R, M, G comparable](sys contract.System[R, M, G], limit int) (orbits int, err error) {
	f := Flat(sys).(*flat[R, M, G])
	y, err := symmetryOf(f.erased)
	if err != nil {
		return 0, err
	}
	plain := &flatReduced[R, M, G]{f, sys.(contract.Symmetric[R, M, G]), y}
	type flatState = FlatState[R, M, G]
	v := verification{spec: Erase(plain), limit: limit}
	v.key = func(s State) string { return plain.key(store.As[flatState](s)) }
	for _, p := range y.perms {
		v.images = append(v.images, func(s State) State { return store.StateOf(new(plain.image(p, store.As[flatState](s)))) })
	}
	return v.verifySystem(y, f.erased)
}

func (v *verification) verifySystem(y *symmetry, sys *system) (orbits int, err error) {
	for _, p := range y.perms {
		v.names = append(v.names, fmt.Sprint("permutation ", p))
	}
	if err := v.run(); err != nil {
		return 0, err
	}
	for k, p := range y.perms {
		for _, q := range y.generators() {
			both := y.index(q.After(p))
			for _, s := range v.states {
				t := v.images[k](s)
				twice, once := v.images[y.index(q)](t), v.images[both](s)
				if v.key(twice) != v.key(once) {
					return 0, fmt.Errorf("%s: invalid symmetry: applying %v and then %v differs from applying %v", sys.info.Name, p, q, y.perms[both])
				}
			}
		}
	}
	return v.orbits, compareWithSearch(v, Erase(intern(sys)), true)
}

// generators returns permutations that generate the whole group.
func (y *symmetry) generators() []contract.Perm {
	var list []contract.Perm
	for _, g := range y.groups {
		for a := g.from + 1; a < g.to; a++ {
			list = append(list, y.perms[y.swaps[a-1][a]])
		}
	}
	return list
}

// VerifySymmetricSpec is like VerifySymmetry, for a plain specification. images has one function for each
// permutation.
func VerifySymmetricSpec[S any](spec Spec[S], images []func(*S) S, limit int) (orbits int, err error) {
	v := verification{spec: Erase(spec), limit: limit}
	for _, image := range images {
		v.images = append(v.images, func(s State) State { return store.StateOf(new(image(store.As[S](s)))) })
	}
	return v.verifySpec()
}

func (v *verification) verifySpec() (orbits int, err error) {
	if v.spec.canonical == nil {
		return 0, fmt.Errorf("%s declares no symmetry", v.spec.Info().Name)
	}
	v.key = func(s State) string { return string(v.spec.Type.Bytes(s)) }
	for k := range v.images {
		v.names = append(v.names, fmt.Sprint("image ", k))
	}
	if err := v.run(); err != nil {
		return 0, err
	}
	return v.orbits, compareWithSearch(v, v.spec, false)
}

// verification is one brute-force comparison.
type verification struct {
	spec   *Erased
	images []func(State) State
	names  []string
	key    func(State) string
	limit  int

	states  map[string]State
	after   map[string][]verifiedStep
	initial map[string]bool
	orbits  int
	steps   uint64 // the total number of steps from one state of each orbit
}

// verifiedStep is a step with all that a renaming must preserve.
type verifiedStep struct {
	state             State
	key               string
	action            contract.ActionID
	violated, reached contract.PropSet
}

func (v *verification) run() error {
	if err := v.explore(); err != nil {
		return err
	}
	for k := range v.initial {
		for p, image := range v.images {
			if t := image(v.states[k]); !v.initial[v.key(t)] {
				return fmt.Errorf("%s: %s of an initial state is not an initial state", v.spec.Info().Name, v.names[p])
			}
		}
	}
	canonical := map[string]bool{}
	for key, s := range v.states {
		if err := v.state(key, s); err != nil {
			return err
		}
		t := v.spec.Type.Clone(s)
		v.spec.canonical(t)
		if k := v.key(t); !canonical[k] {
			canonical[k] = true
			v.steps += uint64(len(v.after[key]))
		}
	}
	v.orbits = len(canonical)
	return nil
}

// explore finds all states.
func (v *verification) explore() error {
	v.states, v.after, v.initial = map[string]State{}, map[string][]verifiedStep{}, map[string]bool{}
	var todo []string
	visit := func(of State) (list []verifiedStep) {
		for _, c := range successors(v.spec, of, true) {
			n := verifiedStep{c.State, v.key(c.State), c.Instance.Action, c.Violated, c.reached}
			list = append(list, n)
			if v.states[n.key] == nil {
				v.states[n.key] = n.state
				todo = append(todo, n.key)
			}
		}
		return list
	}
	for _, n := range visit(nil) {
		v.initial[n.key] = true
	}
	for len(todo) > 0 {
		key := todo[0]
		todo = todo[1:]
		v.after[key] = visit(v.states[key])
		if len(v.states) > v.limit {
			return fmt.Errorf("%s: more than %d states", v.spec.Info().Name, v.limit)
		}
	}
	return nil
}

// state checks the permutations of one state.
func (v *verification) state(key string, s State) error {
	info := v.spec.Info()
	var symmetric contract.PropSet
	for i, p := range info.Properties {
		if !p.Asymmetric {
			symmetric = symmetric.With(i)
		}
	}
	canonical := v.spec.Type.Clone(s)
	v.spec.canonical(canonical)
	inOrbit := false
	for p, image := range v.images {
		fail := func(what string) error {
			return fmt.Errorf("%s: %s of a state %s (state %v)", info.Name, v.names[p], what, v.spec.Describe(s))
		}
		t := image(s)
		k := v.key(t)
		if v.states[k] == nil {
			return fail("is not reachable")
		}
		inOrbit = inOrbit || k == v.key(canonical)
		violated, reached := CheckAll(v.spec, s)
		violatedThere, reachedThere := CheckAll(v.spec, t)
		if violated.Xor(violatedThere).Or(reached.Xor(reachedThere)).And(symmetric).Any() {
			return fail("has a different verdict; is a property asymmetric?")
		}
		other := v.spec.Type.Clone(t)
		v.spec.canonical(other)
		if v.key(other) != v.key(canonical) {
			return fail("has a different representative")
		}
		var want []verifiedStep
		for _, n := range v.after[key] {
			u := image(n.state)
			n.key = v.key(u)
			want = append(want, n)
		}
		if !sameSteps(want, v.after[k], symmetric) {
			return fail("has different steps")
		}
	}
	if !inOrbit {
		return fmt.Errorf("%s: invalid symmetry: the canonical state is not a permutation of the original (state %v)", info.Name, v.spec.Describe(s))
	}
	return nil
}

func sameSteps(a, b []verifiedStep, symmetric contract.PropSet) bool {
	compare := func(p, q contract.PropSet) int {
		p, q = p.And(symmetric), q.And(symmetric)
		return cmp.Or(cmp.Compare(p.First, q.First), cmp.Compare(p.More, q.More))
	}
	order := func(x, y verifiedStep) int {
		return cmp.Or(cmp.Compare(x.key, y.key), cmp.Compare(x.action, y.action),
			compare(x.violated, y.violated), compare(x.reached, y.reached))
	}
	slices.SortFunc(a, order)
	b = slices.SortedFunc(slices.Values(b), order)
	return slices.EqualFunc(a, b, func(x, y verifiedStep) bool { return order(x, y) == 0 })
}

// compareWithSearch compares a search with symmetry against the brute-force counts.
func compareWithSearch(v *verification, spec *Erased, counts bool) error {
	opt := Options{Symmetry: true, KeepGoing: true, Exact: true}
	for _, p := range spec.Info().Properties {
		if !p.Asymmetric {
			opt.Properties = append(opt.Properties, p.Name)
		}
	}
	r, err := RunErased(spec, opt)
	switch {
	case err != nil:
		return err
	case r.Distinct != uint64(v.orbits) || r.Generated != v.steps:
		return fmt.Errorf("%s: the search with symmetry found %d states and %d steps, but brute force found %d orbits and %d steps",
			r.Spec, r.Distinct, r.Generated, v.orbits, v.steps)
	case counts && r.Unreduced != uint64(len(v.states)):
		return fmt.Errorf("%s: the orbit sizes add up to %d states, but %d states are reachable", r.Spec, r.Unreduced, len(v.states))
	}
	return nil
}
