package explore

// This file lists the permutations of a symmetry.

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// These constants limit the size of a symmetry group, since each component value stores one image per permutation.
const (
	maxExchanged = 6
	maxMoved     = 12
	maxOrder     = 1440
)

// symmetry is a permutation group: the product of all permutations within each group of interchangeable numbers.
type symmetry struct {
	perms  []contract.Perm // starts with the identity
	moved  []uint8
	groups []exchangeable
	swaps  [maxMoved][maxMoved]int // the permutation that swaps two members of one group
	rows   [][]uint16              // the cached results of row
}

// exchangeable is one group of interchangeable numbers, symmetry.moved[from:to]. byOrder finds a permutation by how
// it orders the members. Its index has one bit for each pair of members, which is set if the first member's image
// is larger.
type exchangeable struct {
	from, to int
	stride   int
	byOrder  []uint16
}

// newSymmetry returns the permutations of n numbers that move each number only within its group.
func newSymmetry(n int, groups [][]uint8) (*symmetry, error) {
	for _, g := range groups {
		for _, i := range g {
			n = max(n, int(i)+1)
		}
	}
	identity := make(contract.Perm, n)
	for i := range identity {
		identity[i] = uint8(i)
	}
	y := &symmetry{perms: []contract.Perm{identity}}
	for _, g := range groups {
		if len(g) < 2 {
			continue
		}
		if len(g) > maxExchanged {
			return nil, fmt.Errorf("an interchangeable group has %d members, but the limit is %d", len(g), maxExchanged)
		}
		members := slices.Sorted(slices.Values(g))
		for k, i := range members {
			if slices.Contains(y.moved, i) || k > 0 && members[k-1] == i {
				return nil, fmt.Errorf("invalid symmetry: number %d appears twice in the interchangeable groups", i)
			}
		}
		y.add(members)
		if len(y.moved) > maxMoved {
			return nil, fmt.Errorf("groups %v have more than %d members in all", groups, maxMoved)
		}
		if len(y.perms) > maxOrder {
			return nil, fmt.Errorf("groups %v allow more than %d permutations", groups, maxOrder)
		}
	}
	for _, g := range y.groups {
		for a := g.from; a < g.to; a++ {
			for b := g.from; b < g.to; b++ {
				p := slices.Clone(identity)
				p[y.moved[a]], p[y.moved[b]] = p[y.moved[b]], p[y.moved[a]]
				y.swaps[a][b] = y.index(p)
			}
		}
	}
	return y, nil
}

// add extends y with all permutations of the members.
func (y *symmetry) add(members []uint8) {
	g := exchangeable{
		from: len(y.moved), to: len(y.moved) + len(members), stride: len(y.perms),
		byOrder: make([]uint16, 1<<(len(members)*(len(members)-1)/2)),
	}
	y.moved = append(y.moved, members...)
	base := y.perms
	y.perms = nil
	for k, order := range permutations(len(members)) {
		for _, p := range base {
			q := slices.Clone(p)
			for a, i := range members {
				q[i] = members[order[a]]
			}
			y.perms = append(y.perms, q)
		}
		g.byOrder[y.order(&g, y.perms[len(y.perms)-1])] = uint16(k)
	}
	y.groups = append(y.groups, g)
}

// permutations returns all permutations of n numbers, starting with the identity.
func permutations(n int) [][]uint8 {
	if n == 0 {
		return [][]uint8{nil}
	}
	var all [][]uint8
	for at := n - 1; at >= 0; at-- {
		for _, p := range permutations(n - 1) {
			all = append(all, slices.Insert(slices.Clone(p), at, uint8(n-1)))
		}
	}
	return all
}

// order returns the index into g.byOrder that describes how p orders the members of g.
func (y *symmetry) order(g *exchangeable, p contract.Perm) int {
	order, bit := 0, 0
	for a := g.from; a < g.to; a++ {
		for b := a + 1; b < g.to; b++ {
			if p[y.moved[a]] > p[y.moved[b]] {
				order |= 1 << bit
			}
			bit++
		}
	}
	return order
}

// index returns the position of p in perms.
func (y *symmetry) index(p contract.Perm) int {
	k := 0
	for i := range y.groups {
		g := &y.groups[i]
		k += int(g.byOrder[y.order(g, p)]) * g.stride
	}
	return k
}

// reducible is implemented by this package's specifications that support symmetry if their underlying System does.
type reducible interface {
	reduced() (*Erased, error)
}

// reduce returns a specification whose states represent orbits if opt.Symmetry is set, and otherwise returns spec.
func reduce(spec *Erased, opt *Options, selected contract.PropSet, query bool) (*Erased, error) {
	if !opt.Symmetry {
		return spec, nil
	}
	info := spec.Info()
	if query {
		return nil, fmt.Errorf("%s: symmetry cannot be used with a query, which may distinguish processes", info.Name)
	}
	if err := requireSymmetricProperties(info, selected); err != nil {
		return nil, err
	}
	if r, ok := spec.Original.(reducible); ok {
		return r.reduced()
	}
	if spec.canonical == nil {
		return nil, fmt.Errorf("%s declares no symmetry", info.Name)
	}
	if opt.Projected {
		return nil, fmt.Errorf("%s: states without budgets cannot be counted up to symmetry", info.Name)
	}
	return spec, nil
}

func requireSymmetricProperties(info *contract.Info, selected contract.PropSet) error {
	for i, p := range info.Properties {
		if p.Asymmetric && selected.Has(i) {
			return fmt.Errorf("%s: property %s distinguishes processes, so it cannot be checked with symmetry: select the other properties", info.Name, p.Name)
		}
	}
	return nil
}

// realEdges converts a path through representatives into a behaviour of the specification. Each state of the
// behaviour is an image of the corresponding representative, and each step is the same image of the
// representative's step.
func realEdges(spec *Erased, canon func(State), edges []uint32) ([]uint32, error) {
	missing := func(k int) error {
		if a, ok := spec.Original.(Audited); ok {
			return ModelErrorf("%s: invalid symmetry: step %d of a path has no counterpart once values are exchanged. %s", spec.Info().Name, k, a.SymmetryAdvice())
		}
		return ModelErrorf("%s: invalid symmetry: step %d of a path has no counterpart once processes are exchanged: check that all processes follow the same rules, and that every field is permuted", spec.Info().Name, k)
	}
	hasher := FingerprintOf(spec)
	var representative, real State
	var out []uint32
	for k, edge := range edges {
		list := successors(spec, representative, true)
		if int(edge) >= len(list) {
			return nil, missing(k)
		}
		want := list[edge]
		canon(want.State)
		list = successors(spec, real, true)
		at := int(edge) // the initial state needs no conversion
		if k > 0 {
			same := func(c Successor) bool {
				image := spec.Type.Clone(c.State)
				canon(image)
				return c.Violated == want.Violated && hasher(image) == hasher(want.State)
			}
			at = slices.IndexFunc(list, func(c Successor) bool { return c.Instance.Action == want.Instance.Action && same(c) })
			if at < 0 {
				at = slices.IndexFunc(list, same) // the same step may be a different action in another process
			}
		}
		if at < 0 {
			return nil, missing(k)
		}
		out = append(out, uint32(at))
		representative, real = want.State, list[at].State
	}
	return out, nil
}

// orbitCounter is implemented by specifications that sum the orbit sizes of the representatives that they check.
type orbitCounter interface {
	permutations() (order int, represented uint64)
}

// reducer is implemented by the workers of an interned System. It is used only in a search with symmetry.
type reducer interface {
	orbitCounter
	// canonicalize replaces the committed states that mask selects with their representatives.
	canonicalize(states store.Array, hints []uint32, mask uint64)
	// weighSteps makes Next set the sink's weight to the size of the state's orbit.
	weighSteps()
	// orbitWithoutBudgets returns the fingerprint and size of the orbit of s without its budgets.
	orbitWithoutBudgets(s State) (fp, size uint64)
}

// orbits returns the number of permutations, and the total size of the orbits that this rank has found. Both are 0
// without symmetry, or if the specification does not count them.
func (s *search) orbits() (order int, unreduced uint64) {
	unreduced = s.represented
	for _, w := range s.workers {
		if t, ok := w.spec.Original.(orbitCounter); ok && s.opt.Symmetry {
			n, represented := t.permutations()
			order, unreduced = n, unreduced+represented
		}
	}
	if order == 1 {
		return 1, s.distinct()
	}
	return order, unreduced
}
