package value

// This file chooses one encoding for all permutations of a state.

import (
	"bytes"
	"slices"
)

// ties is the working memory for choosing among the permutations that sort the signatures.
type ties struct {
	order []int // the value at each position
	// Values of one class can be swapped without changing the state, so their order is irrelevant.
	class       []int
	tied        [][]int // the parts of order that have equal signatures
	best, image []byte
}

// Canonical returns the same encoding for all permutations of a state. It is valid until the next call.
func (p *Permuter) Canonical(state []byte) []byte {
	p.occurrences = p.occurrences[:0]
	_, rest := p.sign(state, p.ops)
	state = state[:len(state)-len(rest)]
	return p.Least(state, p.sum(p.signatures), func(out []byte) []byte {
		out, _ = p.permute(out, state, p.ops)
		return out
	})
}

// Least returns the least image of a state among the permutations that sort its signatures. appendImage appends the
// image under the current permutation.
func (p *Permuter) Least(state []byte, signatures []uint64, appendImage func([]byte) []byte) []byte {
	p.sortBy(signatures)
	// Trying both orders of a single pair is no more work than testing whether they differ.
	if singlePair := len(p.tied) == 1 && len(p.tied[0]) == 2; !singlePair {
		for _, tie := range p.tied {
			p.classify(tie, state, appendImage)
		}
	}
	for first := true; first || p.nextOrder(); first = false {
		for position, v := range p.order {
			p.to[v] = position
		}
		if identity := p.setKey(); identity {
			p.image = append(p.image[:0], state...)
		} else {
			p.image = appendImage(p.image[:0])
		}
		if first || bytes.Compare(p.image, p.best) < 0 {
			p.best, p.image = p.image, p.best
		}
	}
	return p.best
}

// InOrder reports whether the signatures of each domain ascend without a tie. Least then returns the state itself.
func (p *Permuter) InOrder(signatures []uint64) bool {
	for d := range p.domains {
		for v := p.first[d] + 1; v < p.first[d+1]; v++ {
			if signatures[v-1] >= signatures[v] {
				return false
			}
		}
	}
	return true
}

// sortBy sorts the values of each domain, and lists the ties.
func (p *Permuter) sortBy(signatures []uint64) {
	p.tied = p.tied[:0]
	for d := range p.domains {
		from, to := p.first[d], p.first[d+1]
		for v := from; v < to; v++ {
			i := v
			for ; i > from && signatures[p.order[i-1]] > signatures[v]; i-- {
				p.order[i] = p.order[i-1]
			}
			p.order[i], p.class[v] = v, v
		}
		for end := from; from < to; from = end {
			for end < to && signatures[p.order[end]] == signatures[p.order[from]] {
				end++
			}
			if end-from > 1 {
				p.tied = append(p.tied, p.order[from:end])
			}
		}
	}
}

// classify finds the classes of tied values, and sorts the values by class.
func (p *Permuter) classify(tie []int, state []byte, appendImage func([]byte) []byte) {
	for i, v := range tie {
		for _, earlier := range tie[:i] {
			if p.class[earlier] != earlier {
				continue
			}
			for u := range p.to {
				p.to[u] = u
			}
			p.to[v], p.to[earlier] = earlier, v
			p.setKey()
			p.image = appendImage(p.image[:0])
			if bytes.Equal(p.image, state) {
				p.class[v] = earlier
				break
			}
		}
	}
	slices.SortFunc(tie, func(u, v int) int { return p.class[u] - p.class[v] })
}

// nextOrder advances to the next arrangement of the classes within their ties, and reports whether there is one.
func (p *Permuter) nextOrder() bool {
	for _, tie := range p.tied {
		i := len(tie) - 1
		for i > 0 && p.class[tie[i-1]] >= p.class[tie[i]] {
			i--
		}
		slices.Reverse(tie[i:])
		if i > 0 {
			j := i
			for p.class[tie[j]] <= p.class[tie[i-1]] {
				j++
			}
			tie[i-1], tie[j] = tie[j], tie[i-1]
			return true
		}
	}
	return false
}

// setKey computes the key of the current permutation, and reports whether that is the identity.
func (p *Permuter) setKey() (identity bool) {
	p.key, identity = 0, true
	for d := range p.domains {
		from, to := p.first[d], p.first[d+1]
		for v := from; v < to; v++ {
			p.key = p.key*uint64(to-from) + uint64(p.to[v]-from)
			identity = identity && p.to[v] == v
		}
	}
	return identity
}
