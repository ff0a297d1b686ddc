package explore

// This file finds the canonical state of an interned System, which stands for all states that differ from it by a
// renaming.

import (
	"math/bits"

	"github.com/quorate/quorate/checker/contract"
)

// representative describes the canonical state of an orbit.
type representative struct {
	fp    uint64
	perm  int // the permutation that maps the given state to the representative
	fixed int // the number of permutations that leave the representative unchanged
}

// Under symmetry, a hint has two more fields, above the bits for the changed parts of a state.
const (
	fixedShift = 8  // representative.fixed
	permShift  = 19 // representative.perm, until the state has been permuted
	fieldMask  = 1<<11 - 1
)

// orbitsOf holds the orbit of each component of a Tuple, at the component's index.
type orbitsOf [16]*orbit

// locate finds the representative of the orbit of t, without building it. It sorts the members of each group by
// their marks, which are sums over the parts of the state and do not depend on names. If marks are equal, it tries
// all orders and chooses the smallest fingerprint. The result does not depend on how components are numbered.
func (w *tupleWorker) locate(t *Tuple) representative {
	y := w.sym
	if len(y.moved) > 3 {
		return w.locateAny(t)
	}
	// This is the fast path for one group of two or three members, whose marks fit in registers.
	var parts orbitsOf
	g := w.ghosts.orbits.At(t.ghost())
	parts[tupleGhost] = g
	a, b, c := g.mark[0], g.mark[1], g.mark[2]
	for i, orbits := 0, w.procs.orbits; i < w.size; i++ {
		o := orbits.At(t[i&15])
		parts[i&15], a, b, c = o, a+o.mark[0], b+o.mark[1], c+o.mark[2]
	}
	for i, orbits := w.net, w.messages.orbits; i < w.net+w.maxFlight; i++ {
		o := orbits.At(t[i&15])
		parts[i&15], a, b, c = o, a+o.mark[0], b+o.mark[1], c+o.mark[2]
	}
	byOrder := y.groups[0].byOrder
	k := int(byOrder[(above(a, b)|above(a, c)<<1|above(b, c)<<2)&(len(byOrder)-1)])
	if a == b || a == c || b == c {
		return w.breakTies(t, &parts, &[maxMoved]uint64{a, b, c}, k)
	}
	return representative{w.imageSum(t, &parts, k), k, 1}
}

// above returns 1 if a > b, and 0 otherwise, without a branch.
func above(a, b uint64) int {
	_, borrow := bits.Sub64(b, a, 0)
	return int(borrow)
}

// locateAny is the general case of locate, for any number and size of groups.
func (w *tupleWorker) locateAny(t *Tuple) representative {
	y := w.sym
	var parts orbitsOf
	var marks [maxMoved]uint64
	w.findOrbits(t, &parts)
	for from := 0; from < len(y.moved); from += 6 {
		m := (*[6]uint64)(parts[tupleGhost].mark[from:])
		m0, m1, m2, m3, m4, m5 := m[0], m[1], m[2], m[3], m[4], m[5]
		for _, o := range parts[:w.net+w.maxFlight] {
			if o != nil {
				m = (*[6]uint64)(o.mark[from:])
				m0, m1, m2, m3, m4, m5 = m0+m[0], m1+m[1], m2+m[2], m3+m[3], m4+m[4], m5+m[5]
			}
		}
		m = (*[6]uint64)(marks[from:])
		m[0], m[1], m[2], m[3], m[4], m[5] = m0, m1, m2, m3, m4, m5
	}
	k, closest := 0, ^uint64(0)
	for i := range y.groups {
		g := &y.groups[i]
		order, bit := 0, 0
		members := marks[g.from:g.to]
		for a, mark := range members {
			for _, other := range members[a+1:] {
				order |= above(mark, other) << (bit & 31)
				closest = min(closest, mark^other)
				bit++
			}
		}
		k += int(g.byOrder[order]) * g.stride
	}
	if closest == 0 {
		return w.breakTies(t, &parts, &marks, k)
	}
	return representative{w.imageSum(t, &parts, k), k, 1}
}

func (w *tupleWorker) findOrbits(t *Tuple, parts *orbitsOf) {
	for i, orbits := 0, w.procs.orbits; i < w.size; i++ {
		parts[i&15] = orbits.At(t[i&15])
	}
	for i, orbits := w.net, w.messages.orbits; i < w.net+w.maxFlight; i++ {
		parts[i&15] = orbits.At(t[i&15])
	}
	parts[tupleGhost] = w.ghosts.orbits.At(t.ghost())
}

// imageSum returns the fingerprint of the image of t under permutation k.
func (w *tupleWorker) imageSum(t *Tuple, parts *orbitsOf, k int) uint64 {
	h := w.sumOfBudgets(t) + parts[tupleGhost].image(k).hash
	for _, o := range parts[:w.size] {
		h += o.image(k).hash
	}
	for _, o := range parts[w.net : w.net+w.maxFlight] {
		h += o.image(k).hash
	}
	return h
}

// image replaces t with its image under permutation k. parts holds the orbits of t's components.
func (w *tupleWorker) image(t *Tuple, parts *orbitsOf, k int) {
	for i, to := range w.sym.perms[k][:w.size] {
		t[to&15] = parts[i&15].image(k).id
	}
	for x := 0; x < w.maxFlight && t[(w.net+x)&15] != 0; x++ {
		t.insert(w.net, x, parts[(w.net+x)&15].image(k).id)
	}
	t[tupleGhost] = parts[tupleGhost].image(k).id
}

// permute replaces t with its image under permutation k.
func (w *tupleWorker) permute(t *Tuple, k int) {
	var parts orbitsOf
	w.findOrbits(t, &parts)
	w.image(t, &parts, k)
}

// breakTies completes locate if some marks are equal. k is one of the permutations that sort the members. Usually
// members with equal marks can be swapped without changing t, and then k is as good as any other.
func (w *tupleWorker) breakTies(t *Tuple, parts *orbitsOf, marks *[maxMoved]uint64, k int) representative {
	y, fixed := w.sym, 1
	for i := range y.groups {
		g := &y.groups[i]
		for b := g.from + 1; b < g.to; b++ {
			before, last := 0, 0
			for a := g.from; a < b; a++ {
				if marks[a] == marks[b] {
					before++
					last = a
				}
			}
			if before > 0 && !w.unchangedBy(t, parts, y.swaps[last][b]) {
				return w.leastImage(t, parts, marks)
			}
			fixed *= before + 1
		}
	}
	return representative{w.imageSum(t, parts, k), k, fixed}
}

// unchangedBy reports whether t is its own image under permutation k.
func (w *tupleWorker) unchangedBy(t *Tuple, parts *orbitsOf, k int) bool {
	differs := parts[tupleGhost].image(k).id ^ t.ghost()
	for i, to := range w.sym.perms[k][:w.size] {
		differs |= parts[i&15].image(k).id ^ t[to&15]
	}
	if differs != 0 {
		return false
	}
	for i := w.net; i < w.net+w.maxFlight; i++ {
		differs |= parts[i&15].image(k).id ^ t[i&15]
	}
	if differs == 0 {
		return true
	}
	u := *t // the images of the messages may be in a different order
	w.image(&u, parts, k)
	return u == *t
}

// leastImage returns the smallest image in which the members are sorted by their marks.
func (w *tupleWorker) leastImage(t *Tuple, parts *orbitsOf, marks *[maxMoved]uint64) (r representative) {
	for _, k := range w.sorting(marks) {
		switch fp := w.imageSum(t, parts, int(k)); {
		case r.fixed == 0 || fp < r.fp:
			r = representative{fp, int(k), 1}
		case fp == r.fp:
			best, u := *t, *t
			w.image(&best, parts, r.perm)
			w.image(&u, parts, int(k))
			if u == best {
				r.fixed++
			} else if w.contentLess(&u, &best) {
				r = representative{fp, int(k), 1}
			}
		}
	}
	return r
}

// sorting returns the permutations that put the members of each group in the order of their marks.
func (w *tupleWorker) sorting(marks *[maxMoved]uint64) []uint16 {
	y, ranks := w.sym, uint64(0)
	for i := range y.groups {
		members := marks[y.groups[i].from:y.groups[i].to]
		for _, mark := range members {
			ranks <<= 3
			for _, other := range members {
				ranks += uint64(above(mark, other))
			}
		}
	}
	list, ok := w.sorters[ranks]
	if !ok {
		for k, p := range y.perms {
			if y.sorts(p, marks) {
				list = append(list, uint16(k))
			}
		}
		if w.sorters == nil {
			w.sorters = map[uint64][]uint16{}
		}
		w.sorters[ranks] = list
	}
	return list
}

// sorts reports whether p puts the members of each group in the order of their marks.
func (y *symmetry) sorts(p contract.Perm, marks *[maxMoved]uint64) bool {
	for i := range y.groups {
		g := &y.groups[i]
		for a := g.from; a < g.to; a++ {
			for b := g.from; b < g.to; b++ {
				if marks[a] < marks[b] && p[y.moved[a]] > p[y.moved[b]] {
					return false
				}
			}
		}
	}
	return true
}

// commit wraps RawSink.commit. Under symmetry it passes the representative's fingerprint to the sink, but does not
// permute the state: most successors are duplicates, and only new states need canonicalize.
func (w *tupleWorker) commit(out *Sink[Tuple], sum uint64, hint uint32, process int, i contract.Instance, violated, reached contract.PropSet) {
	if w.sym != nil && out.collect == nil {
		r := w.locate(&out.ring[out.n%ringSize])
		sum, hint = r.fp, hint|uint32(r.fixed)<<fixedShift|uint32(r.perm)<<permShift
	}
	if out.slowPath || violated.Any() {
		out.raw().commit(sum, hint, process, i, violated, reached)
		return
	}
	out.reached = out.reached.Or(reached)
	out.fps[out.n%ringSize], out.hints[out.n%ringSize] = max(sum, 1), hint
	if out.raw().advance(i.Action) {
		out.w.drain()
	}
}

// canonicalize permutes each state that mask selects, and the state's hint, by the permutation stored in that hint.
func (w *tupleWorker) canonicalize(states []Tuple, hints []uint32, mask uint64) {
	for ; mask != 0; mask &= mask - 1 {
		n := bits.TrailingZeros64(mask)
		hint := hints[n]
		if hint == allChanged { // Sink.Commit has called Canonical
			continue
		}
		k := int(hint >> permShift)
		w.permute(&states[n], k)
		to := hint & (ghostHint | fieldMask<<fixedShift)
		for i, j := range w.sym.perms[k][:w.size] {
			to |= hint >> (i & 7) & 1 << (j & 7)
		}
		hints[n] = to
	}
}

// orbitSize returns the number of states in the orbit of a representative.
func (w *tupleWorker) orbitSize(t *Tuple, hint uint32) uint32 {
	fixed := hint >> fixedShift & fieldMask
	if hint == allChanged {
		fixed = uint32(w.locate(t).fixed)
	}
	return uint32(len(w.sym.perms)) / fixed
}
