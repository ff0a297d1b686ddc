package value

import "slices"

// A signature is a hash of the places where a symmetric value occurs. It does not depend on names: permuting a state
// permutes its signatures. Checkpoints depend on this hash.

// occurrence is a symmetric value, with a hash of its surroundings.
type occurrence struct {
	value int
	hash  uint64
}

// signedItem is the result of signing an item of a dictionary.
type signedItem struct {
	known       bool
	hash        uint64
	occurrences []occurrence
}

func mix(h uint64) uint64 {
	h = (h ^ h>>32) * spread
	return h ^ h>>29
}

func hashBytes(h uint64, b []byte) uint64 {
	for _, c := range b {
		h = h*spread + uint64(c)
	}
	return h
}

// Signatures returns what an encoded value adds to the signature of each symmetric value. If the value is an element
// of a field with the tag by=T, owner is the result of [Permuter.Find] for its index, and otherwise -1.
func (p *Permuter) Signatures(b []byte, c *Codec, owner int) []uint64 {
	p.occurrences = p.occurrences[:0]
	h, _ := p.sign(b, c.ops)
	p.surround(0, mix(h), owner)
	return p.sum(make([]uint64, len(p.to)))
}

func (p *Permuter) sum(signatures []uint64) []uint64 {
	clear(signatures)
	for _, o := range p.occurrences {
		signatures[o.value] += mix(o.hash)
	}
	return signatures
}

// surround adds the hash of an element to the occurrences within it, and an occurrence for its index.
func (p *Permuter) surround(first int, hash uint64, owner int) {
	for i := range p.occurrences[first:] {
		o := &p.occurrences[first+i]
		o.hash = o.hash*spread + hash
		if o.value == owner {
			o.hash++
		}
	}
	if owner >= 0 {
		p.occurrences = append(p.occurrences, occurrence{owner, hash})
	}
}

// sign records the occurrences in the first value of b. It returns a hash of that value in which all symmetric values
// of a type look alike, and the rest of b.
func (p *Permuter) sign(b []byte, ops []op) (h uint64, _ []byte) {
	for i := range ops {
		o := &ops[i]
		var part uint64
		switch o.kind {
		case opRaw:
			part, b = hashBytes(0, b[:o.n]), b[o.n:]
		case opInt16, opInt32, opInt64:
			part, b = uvarint(b)
		case opString:
			rest := skipString(b, o)
			part, b = hashBytes(0, b[:len(b)-len(rest)]), rest
		case opSymmetric:
			part, b = p.signSymmetric(b, o)
		case opArray, opSlice:
			part, b = p.signElements(b, o)
		default:
			part, b = p.signItems(b, o)
		}
		h = h*spread + part
	}
	return h, b
}

func skipString(b []byte, o *op) []byte {
	if o.numbered != nil {
		if b[0] != 0 {
			return b[1:]
		}
		b = b[1:]
	}
	n, b := uvarint(b)
	return b[n:]
}

func (p *Permuter) signSymmetric(b []byte, o *op) (uint64, []byte) {
	if o.numbered != nil {
		return p.signItem(b, o)
	}
	v, rest := p.valueAt(b, o)
	if v < 0 {
		return hashBytes(1, b[:len(b)-len(rest)]), rest
	}
	p.occurrences = append(p.occurrences, occurrence{v, uint64(o.offset) + 1})
	return 0, rest
}

func (p *Permuter) signElements(b []byte, o *op) (sum uint64, _ []byte) {
	n := uint64(o.n)
	if o.kind == opSlice {
		n, b = uvarint(b)
	}
	owned := 0
	for i := range int(n) {
		var h uint64
		first, owner := len(p.occurrences), p.indexAt(o.domain, o.first+i)
		h, b = p.sign(b, o.elem.ops)
		if owner >= 0 {
			owned++
		} else {
			h = h*spread + uint64(i) + 1
		}
		h = mix(h + uint64(o.offset)<<32)
		p.surround(first, h, owner)
		sum += h
	}
	if owned > 0 && owned < len(p.domains[o.domain-1].Values) {
		panic(lacksElement(p.domains[o.domain-1]))
	}
	return sum, b
}

func lacksElement(d domain) string {
	return "a field with the tag by=" + d.Type.Name() + " lacks an element for some value of that symmetric type"
}

func (p *Permuter) signItems(b []byte, o *op) (sum uint64, _ []byte) {
	n, b := header(b)
	for range n {
		var h uint64
		h, b = p.signItem(b, o)
		sum += h
	}
	return sum, b
}

// signItem signs an item of a collection, an entry of a map, or a string that has a dictionary.
func (p *Permuter) signItem(b []byte, o *op) (uint64, []byte) {
	if o.numbered == nil {
		return p.signPlainItem(b, o)
	}
	if b[0] == 0 {
		return p.signPlainItem(b[1:], o)
	}
	item := &o.numbered.signed[b[0]]
	if item.known {
		p.occurrences = append(p.occurrences, item.occurrences...)
	} else {
		first := len(p.occurrences)
		item.hash, _ = p.signPlainItem(o.numbered.encoded[b[0]], o)
		item.known, item.occurrences = true, slices.Clone(p.occurrences[first:])
	}
	return item.hash, b[1:]
}

func (p *Permuter) signPlainItem(b []byte, o *op) (uint64, []byte) {
	var key, h uint64
	first := len(p.occurrences)
	if o.key != nil {
		key, b = p.sign(b, o.key.ops)
		p.surround(first, 1, -1) // to tell an occurrence in the key from one in the element
	}
	h, b = p.sign(b, o.itemOps())
	h = mix(key*spread + h + uint64(o.offset)<<32 + 1)
	p.surround(first, h, -1)
	return h, b
}
