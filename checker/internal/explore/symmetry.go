package explore

import (
	"fmt"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// The limits of a group of permutations. Each value of a component of a System
// has an image for each permutation.
const (
	maxExchanged = 6
	maxMoved     = 12
	maxOrder     = 1440
)

// symmetry is a group of permutations: the product of all permutations of each
// group of numbers that may be exchanged.
type symmetry struct {
	perms  []contract.Perm // the identity first
	moved  []uint8
	groups []exchangeable
	swaps  [maxMoved][maxMoved]int // the permutation that swaps two members of one group
	rows   [][]uint16              // see row
}

// exchangeable is one group, as symmetry.moved[from:to]. A permutation is found by
// how it orders the images of the members: bit by bit, for each pair of members,
// whether that of the first is larger.
type exchangeable struct {
	from, to int
	stride   int
	byOrder  []uint16
}

// newSymmetry returns all permutations of n numbers within the groups.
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
			return nil, fmt.Errorf("a group of %d numbers that may be exchanged, the limit is %d", len(g), maxExchanged)
		}
		members := slices.Sorted(slices.Values(g))
		for k, i := range members {
			if slices.Contains(y.moved, i) || k > 0 && members[k-1] == i {
				return nil, fmt.Errorf("invalid symmetry: number %d appears twice in the interchangeable groups", i)
			}
		}
		y.add(members)
		if len(y.perms) > maxOrder || len(y.moved) > maxMoved {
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

// add multiplies the group by all permutations of the members.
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

// permutations are those of n numbers, the identity first.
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

// order is how p orders the images of the members of g.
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

// index is the place of p in perms.
func (y *symmetry) index(p contract.Perm) int {
	k := 0
	for i := range y.groups {
		g := &y.groups[i]
		k += int(g.byOrder[y.order(g, p)]) * g.stride
	}
	return k
}

// reducible is implemented by this package's specifications that support symmetry if their underlying System does.
type reducible[S any] interface {
	reduced() (Spec[S], error)
}

// reduce is the specification whose states stand for their orbits, if opt asks
// for that.
func reduce[S any](spec Spec[S], opt *Options, selected contract.Props, question bool) (Spec[S], error) {
	if !opt.Symmetry {
		return spec, nil
	}
	info := spec.Info()
	if question {
		return nil, fmt.Errorf("%s: symmetry cannot be used with a question, which may distinguish processes", info.Name)
	}
	for i, p := range info.Properties {
		if p.Asymmetric && selected>>i&1 == 1 {
			return nil, fmt.Errorf("%s: property %s tells processes apart; name the others to judge them up to symmetry", info.Name, p.Name)
		}
	}
	if r, ok := spec.(reducible[S]); ok {
		return r.reduced()
	}
	if _, ok := spec.(contract.SymmetricSpec[S]); !ok {
		return nil, fmt.Errorf("%s declares no symmetry", info.Name)
	}
	if opt.Projected {
		return nil, fmt.Errorf("%s: states without budgets cannot be counted up to symmetry", info.Name)
	}
	return spec, nil
}

// realEdges turns numbers of successors of representatives into those of a
// behaviour of the specification: each state of it is some image of the
// representative, and the step to the next is the same image of the step there.
func realEdges[S any](spec Spec[S], canon contract.SymmetricSpec[S], edges []uint32) ([]uint32, error) {
	missing := func(k int) error {
		return Mistake("%s: invalid symmetry: step %d of a path has no counterpart once processes are exchanged: check that all processes follow the same rules, and that every field is permuted", spec.Info().Name, k)
	}
	finger := FingerprintOf(spec)
	var representative, real *S
	var out []uint32
	for k, edge := range edges {
		list := successors(spec, representative, true)
		if int(edge) >= len(list) {
			return nil, missing(k)
		}
		want := list[edge]
		canon.Canonical(want.State)
		list = successors(spec, real, true)
		at := int(edge) // the initial state is taken as it is
		if k > 0 {
			same := func(c Successor[S]) bool {
				image := *c.State
				canon.Canonical(&image)
				return c.Violated == want.Violated && finger(&image) == finger(want.State)
			}
			if at = slices.IndexFunc(list, func(c Successor[S]) bool { return c.Instance.Action == want.Instance.Action && same(c) }); at < 0 {
				at = slices.IndexFunc(list, same) // each process may have actions of its own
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

// orbitCounter is implemented by specifications that know how many states the representatives
// that they have checked stand for.
type orbitCounter interface {
	permutations() (order int, stoodFor uint64)
}

// reducer is implemented by the workers of an interned System. It is used if they have symmetry.
type reducer[S any] interface {
	orbitCounter
	// canonicalize replaces the committed states that mask names by their representatives.
	canonicalize(states []S, hints []uint32, mask uint64)
	// weighSteps makes Next set the sink's weight to the size of the state's orbit.
	weighSteps()
	// orbitWithoutBudgets returns the fingerprint and size of the orbit of s without its budgets.
	orbitWithoutBudgets(s *S) (fp, size uint64)
}

// orbits returns the number of permutations, and of the states that this process's representatives
// stand for. Both are 0 without symmetry, or if the specification does not count them.
func (s *search[S]) orbits() (order int, unreduced uint64) {
	unreduced = s.stoodFor
	for _, w := range s.workers {
		if t, ok := w.spec.(orbitCounter); ok && s.opt.Symmetry {
			n, stoodFor := t.permutations()
			order, unreduced = n, unreduced+stoodFor
		}
	}
	if order == 1 {
		return 1, s.distinct()
	}
	return order, unreduced
}
