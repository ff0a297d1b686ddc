package machine

// This file enumerates the renamings under which the audit tests a call. The orbit of a call is the set of all its
// renamed forms.

import "slices"

// renaming maps each symmetric value to its image. The values of all domains are numbered together.
type renaming []int

// renamings returns a swap and a rotation of each domain, which generate all renamings. The others are all rotations
// and the reversal: they move each value to each position, and change the order of each pair.
func (d *Definition) renamings() (generators, others []renaming) {
	total := 0
	for _, domain := range d.domains {
		total += len(domain.Values)
	}
	first := 0
	for _, domain := range d.domains {
		n := len(domain.Values)
		of := func(image func(v int) int) renaming {
			to := make(renaming, total)
			for v := range to {
				to[v] = v
				if first <= v && v < first+n {
					to[v] = first + image(v-first)
				}
			}
			return to
		}
		for by := 1; by < n; by++ {
			others = append(others, of(func(v int) int { return (v + by) % n }))
		}
		if n > 1 {
			generators = append(generators, others[len(others)-1])
		}
		if n > 2 {
			swap := of(func(v int) int { return v })
			slices.Reverse(swap[first : first+2])
			generators, others = append(generators, swap), append(others, of(func(v int) int { return n - 1 - v }))
		}
		first += n
	}
	return generators, others
}

// visitOrbit applies rename to a call and to all of its images, and reports whether the class had the credit for that.
// Otherwise it applies the other renamings to the call alone. rename tests an image, and reports whether it is new.
func visitOrbit[C any](x *auditor, of *callClass, call C, isNew bool, rename func(C, renaming) (image C, isNew bool)) (completely bool) {
	defer func() { of.noteRenamed(completely) }()
	if !isNew && of.credit.Load() >= 0 { // An earlier call had the same orbit.
		return true
	}
	for todo := []C{call}; len(todo) > 0; todo = todo[1:] {
		if of.credit.Add(-1) < 0 {
			for _, to := range x.sampledRenamings {
				rename(call, to)
			}
			return false
		}
		for _, to := range x.generators {
			if image, isNew := rename(todo[0], to); isNew {
				todo = append(todo, image)
			}
		}
	}
	return true
}

// markSeen reports whether a hash is new.
func (x *auditor) markSeen(hash uint64) (isNew bool) {
	before := len(x.seen)
	x.seen[hash] = true
	return len(x.seen) > before
}
