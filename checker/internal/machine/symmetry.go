package machine

// This file maps all renamings of a state to one canonical state. Trying every permutation would be slow. So each
// symmetric value gets a signature, a hash of how the state uses it, and only the permutations that sort the
// signatures are tried.
//
// Package value does that for a plain state. With actors, the signatures and images of the parts are cached here.

import (
	"bytes"
	"slices"

	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/internal/value"
)

// maxPermutations limits the work for a state in which all values tie.
const maxPermutations = 40320

// countPermutations returns the number of permutations, or any larger number than maxPermutations.
func (d *Definition) countPermutations() int {
	n := 1
	for _, domain := range d.domains {
		for v := 1; v <= len(domain.Values) && n <= maxPermutations; v++ {
			n *= v
		}
	}
	return n
}

// canonical returns the same state for all permutations of a state. It is valid until the next call.
func (w *Worker) canonical(state []byte) []byte {
	w.preparePermuter()
	if w.cache != nil {
		return w.cache.canonical(state)
	}
	return w.permuter.Canonical(state)
}

func (w *Worker) preparePermuter() {
	if w.permuter == nil {
		w.permuter = value.NewPermuter(w.d.permuted, w.dictionaries)
	}
}

// renamed returns the image of a state under a renaming, which stays the permuter's current one.
func (w *Worker) renamed(state string, to renaming) string {
	w.preparePermuter()
	w.permuter.Set(to)
	if w.cache == nil {
		return string(w.permuter.Image(stringBytes(state)))
	}
	w.cache.enter(stringBytes(state))
	w.converted = w.cache.appendImage(w.converted[:0])
	return string(w.converted)
}

// The low tieBits of a signature hold a sum of messageBits for each message. Nothing is carried out of them, unless a
// state has millions of messages.
const tieBits, messageBits = 40, 16

// canonical is Worker.canonical for a state with actors.
func (c *cache) canonical(state []byte) []byte {
	state = c.enter(state)
	s := &c.current
	if s.frame.signatures == nil {
		c.signFrame(s.frame)
	}
	c.signatures = append(c.signatures[:0], s.frame.signatures...)
	for actor, p := range s.nodes {
		if p.signatures == nil {
			c.sign(p, c.actors.groupOf[actor].permuted, c.w.permuter.Find(actorType, actor))
		}
		addTo(c.signatures, p.signatures)
	}
	for i := range c.signatures {
		c.signatures[i] &^= 1<<tieBits - 1
	}
	// Messages only break ties, so that most steps keep the order of the actors.
	if c.w.permuter.InOrder(c.signatures) {
		return state
	}
	for _, p := range s.messages {
		if p.signatures == nil {
			c.sign(p, c.actors.permuted.message, -1)
			for i := range p.signatures {
				p.signatures[i] >>= 64 - messageBits
			}
		}
		addTo(c.signatures, p.signatures)
	}
	return c.w.permuter.Least(state, c.signatures, c.appendImage)
}

func addTo(sums, terms []uint64) {
	for i, term := range terms {
		sums[i] += term
	}
}

// sign sets the signatures of a part. owner is the symmetric value whose node it is, or -1.
func (c *cache) sign(p *part, codec *value.Codec, owner int) {
	p.signatures = c.w.permuter.Signatures(stringBytes(p.plain), codec, owner)
	c.store.bytes += 8 * len(p.signatures)
}

func (c *cache) signFrame(p *part) {
	for i, codec := range c.actors.permuted.others {
		signatures := c.w.permuter.Signatures(stringBytes(p.frame.others[i]), codec, -1)
		if p.signatures != nil {
			addTo(signatures, p.signatures)
		}
		p.signatures = signatures
	}
	c.store.bytes += 8 * len(p.signatures)
}

// image is an entry of a cache of permuted parts: under the permutation with this key, original becomes renamed.
type image struct {
	original, renamed *part
	permutation       uint64
	actor             int // the owner of renamed, if that is a node
}

// imageOf returns the entry for a part under the current permutation, and reports whether it is filled in.
func (c *cache) imageOf(p *part) (*image, bool) {
	key := c.w.permuter.Key()
	e := &c.store.images[(p.hash+key*store.Spread>>32)&uint64(len(c.store.images)-1)]
	if e.original == p && e.permutation == key {
		return e, true
	}
	*e = image{original: p, permutation: key}
	return e, false
}

// appendImage appends the current state under the current permutation.
func (c *cache) appendImage(b []byte) []byte {
	const imageBytes, mostImages = 32, 1 << 17
	if wanted := min(int(c.store.partsMade)*c.w.d.permutations*4, mostImages, c.limit()/4/imageBytes); len(c.store.images) <= wanted/2 {
		c.store.images = make([]image, max(1, 2*len(c.store.images)))
		c.store.bytes += imageBytes * len(c.store.images) / 2
	}
	p, s, next := c.w.permuter, &c.current, &c.next
	e, known := c.imageOf(s.frame)
	if !known {
		c.buffer = append(c.buffer[:0], s.frame.plain[:frameHead]...)
		for i, codec := range c.actors.permuted.others {
			c.buffer, _ = p.Append(c.buffer, stringBytes(s.frame.frame.others[i]), codec)
		}
		e.renamed = c.intern(&c.store.frames, c.buffer)
	}
	next.frame, next.messages = e.renamed, next.messages[:0]
	for actor, node := range s.nodes {
		e, known = c.imageOf(node)
		if !known {
			c.buffer, _ = p.Append(c.buffer[:0], stringBytes(node.plain), c.actors.groupOf[actor].permuted)
			e.actor = p.Moves(actorType, actor)
			if uint(e.actor) >= uint(len(s.nodes)) {
				panic("a symmetric Actor has no node")
			}
			e.renamed = c.intern(&c.store.nodes[e.actor], c.buffer)
		}
		next.nodes[e.actor] = e.renamed
	}
	for _, m := range s.messages {
		e, known = c.imageOf(m)
		if !known {
			c.buffer, _ = p.Append(c.buffer[:0], stringBytes(m.plain), c.actors.permuted.message)
			e.renamed = c.intern(&c.store.messages, c.buffer)
		}
		next.messages = insert(next.messages, e.renamed, s.frame.frame.order)
	}
	return next.appendTo(b)
}

// leastOfAll returns the least encoding among all permutations of a state. The checkpoints of earlier versions hold
// states in this form.
func (w *Worker) leastOfAll(state []byte) []byte {
	w.load(state)
	for i, p := range w.d.allPermutations() {
		w.scratch.Permutation = p
		w.step.State = w.scratch.Append(w.step.State[:0], w.d.permuted, w.parent)
		if i == 0 || bytes.Compare(w.step.State, w.held) < 0 {
			w.held, w.step.State = w.step.State, w.held
		}
	}
	w.scratch.Permutation = nil
	return w.fromPlain(w.held)
}

// listPermutations lists every combination of a permutation of each domain.
func (d *Definition) listPermutations() [][][]int {
	all := [][][]int{nil}
	for _, domain := range d.domains {
		orders := [][]int{nil}
		for v := range domain.Values {
			var longer [][]int
			for _, order := range orders {
				for at := range v + 1 {
					longer = append(longer, slices.Insert(slices.Clone(order), at, v))
				}
			}
			orders = longer
		}
		var product [][][]int
		for _, earlier := range all {
			for _, order := range orders {
				product = append(product, append(slices.Clone(earlier), order))
			}
		}
		all = product
	}
	return all
}
