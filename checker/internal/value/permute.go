package value

// This file renames the symmetric values in an encoding.

import (
	"encoding/binary"
	"reflect"
	"slices"
)

// Permuter renames the symmetric values in encodings, without decoding them. It is for one goroutine.
//
// It numbers the values of all domains together, from 0.
type Permuter struct {
	domains []domain
	ops     []op  // of the state
	first   []int // the number of the first value of each domain, and the number of all values
	// byByte holds 1 more than the number of each value of a domain that is encoded in one byte.
	byByte [][256]uint8

	// The current permutation maps each value v to to[v]. key identifies it.
	to  []int
	key uint64

	occurrences []occurrence
	signatures  []uint64
	scratch     Scratch
	ties
}

// numberedItems caches the signatures and images of the items of a field that has a dictionary.
type numberedItems struct {
	*dictionary
	plain  []op // of a symmetric string
	signed [maxNumbers + 1]signedItem
	images [1 << imageBits]numberedImage
}

const imageBits = 11

// numberedImage is the number of an item's image, or 0 if that has none.
type numberedImage struct {
	key    uint64 // of the permutation, and the number of the item
	number byte
}

// NewPermuter returns a permuter for a codec that was compiled with domains. dictionaries is nil for the plain encoding.
func NewPermuter(c *Codec, dictionaries *Dictionaries) *Permuter {
	p := &Permuter{domains: c.domains, ops: c.ops, first: []int{0}, byByte: make([][256]uint8, len(c.domains))}
	for i, d := range c.domains {
		for _, encoded := range d.encoded {
			p.to = append(p.to, len(p.to))
			if len(encoded) == 1 {
				p.byByte[i][encoded[0]] = uint8(len(p.to))
			}
		}
		p.first = append(p.first, len(p.to))
	}
	p.signatures, p.order, p.class = make([]uint64, len(p.to)), make([]int, len(p.to)), make([]int, len(p.to))
	if dictionaries != nil {
		p.ops = dictionaries.attach(c.ops)
	}
	return p
}

// attach returns the operations with the dictionaries of their fields.
func (d *Dictionaries) attach(ops []op) []op {
	ops = slices.Clone(ops)
	for i := range ops {
		o := &ops[i]
		t := numberedType(o)
		if o.kind == opSymmetric && o.typ.Kind() == reflect.String {
			t = reflect.TypeFor[string]()
		}
		if at := d.index(t); at >= 0 {
			o.numbered = &numberedItems{dictionary: d.all[at], plain: []op{*o}}
		} else if o.kind == opArray && o.n <= maxFlattened {
			o.elem = &Codec{ops: d.attach(o.elem.ops)}
		}
	}
	return ops
}

// itemOps returns the operations of an item without its key.
func (o *op) itemOps() []op {
	if o.kind == opSymmetric {
		return o.numbered.plain
	}
	return o.elem.ops
}

// Find returns the number of the value i of the integer type with the given name, or -1 if it is not symmetric.
func (p *Permuter) Find(typeName string, i int) int {
	return p.indexAt(indexDomain(p.domains, typeName), i)
}

// Moves returns the integer to which the current permutation maps the value i of the type with the given name.
func (p *Permuter) Moves(typeName string, i int) int {
	return p.movesIndex(indexDomain(p.domains, typeName), i)
}

// Set makes a permutation the current one. It maps each value v to to[v].
func (p *Permuter) Set(to []int) {
	copy(p.to, to)
	p.setKey()
}

// Image returns the image of a state under the current permutation.
func (p *Permuter) Image(state []byte) []byte {
	image, _ := p.permute(nil, state, p.ops)
	return image
}

// Key identifies the current permutation.
func (p *Permuter) Key() uint64 { return p.key }

func (p *Permuter) indexAt(domain, i int) int {
	if domain > 0 {
		if at := slices.Index(p.domains[domain-1].numbers, i); at >= 0 {
			return p.first[domain-1] + at
		}
	}
	return -1
}

func (p *Permuter) movesIndex(domain, i int) int {
	if v := p.indexAt(domain, i); v >= 0 {
		return p.domains[domain-1].numbers[p.to[v]-p.first[domain-1]]
	}
	return i
}

// valueAt returns the number of the first value in b, or -1 if it is not among the symmetric ones, and the rest of b.
func (p *Permuter) valueAt(b []byte, o *op) (int, []byte) {
	if v := p.byByte[o.domain-1][b[0]]; v > 0 {
		return int(v) - 1, b[1:]
	}
	rest := skip(b, o.elem.ops)
	for i, encoded := range p.domains[o.domain-1].encoded {
		if encoded == string(b[:len(b)-len(rest)]) {
			return p.first[o.domain-1] + i, rest
		}
	}
	return -1, rest
}

// Append appends the image of the first value in b under the current permutation, and returns the rest of b.
func (p *Permuter) Append(out, b []byte, c *Codec) (_, rest []byte) { return p.permute(out, b, c.ops) }

func (p *Permuter) permute(out, b []byte, ops []op) (_, rest []byte) {
	unchanged := b // the start of the bytes that have yet to be copied
	for i := range ops {
		o := &ops[i]
		switch o.kind {
		case opRaw:
			b = b[o.n:]
		case opInt16, opInt32, opInt64:
			b = b[skipVarint(b, 0):]
		case opString:
			b = skipString(b, o)
		default:
			out, b = p.permuteComposite(append(out, unchanged[:len(unchanged)-len(b)]...), b, o)
			unchanged = b
		}
	}
	return append(out, unchanged[:len(unchanged)-len(b)]...), b
}

func (p *Permuter) permuteComposite(out, b []byte, o *op) (_, rest []byte) {
	switch {
	case o.kind == opArray || o.kind == opSlice:
		return p.permuteElements(out, b, o)
	case o.kind != opSymmetric:
		return p.permuteItems(out, b, o)
	case o.numbered != nil:
		start := len(out)
		out, b = p.permuteItem(out, b, o)
		return p.number(out, start, o), b
	}
	v, rest := p.valueAt(b, o)
	if v < 0 {
		return append(out, b[:len(b)-len(rest)]...), rest
	}
	return append(out, p.domains[o.domain-1].encoded[p.to[v]-p.first[o.domain-1]]...), rest
}

func (p *Permuter) permuteElements(out, b []byte, o *op) (_, rest []byte) {
	n := uint64(o.n)
	if o.kind == opSlice {
		length := b // It is copied, since a strict encoding has two forms of 0.
		n, b = uvarint(b)
		out = append(out, length[:len(length)-len(b)]...)
	}
	if o.domain == 0 {
		for range n {
			out, b = p.permute(out, b, o.elem.ops)
		}
		return out, b
	}
	s, start := &p.scratch, len(out)
	first := len(s.items)
	s.items = append(s.items, make([]item, n)...)
	for i := range int(n) {
		from := len(out)
		out, b = p.permute(out, b, o.elem.ops)
		s.items[first+p.movesIndex(o.domain, o.first+i)-o.first] = item{from: from, to: len(out)}
	}
	s.sorted = s.sorted[:0]
	for _, element := range s.items[first:] {
		s.sorted = append(s.sorted, out[element.from:element.to]...)
	}
	s.items = s.items[:first]
	return append(out[:start], s.sorted...), b
}

func (p *Permuter) permuteItems(out, b []byte, o *op) (_, rest []byte) {
	out = append(out, b[0])
	if b[0] == 0 {
		return out, b[1:]
	}
	order, start := Order(b[0]-1), len(out)
	n, b := header(b)
	if o.numbered != nil {
		if all, ok := p.permuteNumbers(binary.AppendUvarint(out, n), b[:n], o, order); ok {
			return all, b[n:]
		}
	}
	first := len(p.scratch.items)
	for range n {
		from := len(out)
		out, b = p.permuteItem(out, b, o)
		key := len(out)
		if order == Queues {
			key = skipVarint(out, skipVarint(out, from))
		}
		p.scratch.items = append(p.scratch.items, item{from, key, len(out)})
	}
	out = p.scratch.sort(out, start, first, false)
	if o.numbered != nil {
		out = p.number(out, skipVarint(out, start), o)
	}
	return out, b
}

// permuteNumbers appends the sorted images of some items, and reports whether all items and images have numbers.
func (p *Permuter) permuteNumbers(out, numbers []byte, o *op, order Order) ([]byte, bool) {
	first, rank := len(out), &o.numbered.rank[order]
	for _, n := range numbers {
		if n == 0 {
			return nil, false
		}
		key := p.key<<8 | uint64(n)
		image := &o.numbered.images[key*spread>>(64-imageBits)]
		if image.key != key {
			plain, _ := p.permuteItem(nil, []byte{n}, o)
			*image = numberedImage{key, o.numbered.byEncoding[string(plain)]}
		}
		if image.number == 0 {
			return nil, false
		}
		i := len(out)
		for out = append(out, 0); i > first && rank[out[i-1]] > rank[image.number]; i-- {
			out[i] = out[i-1]
		}
		out[i] = image.number
	}
	return out, true
}

// permuteItem appends the plain encoding of an item's image.
func (p *Permuter) permuteItem(out, b []byte, o *op) (_, rest []byte) {
	if o.numbered != nil {
		if n := b[0]; n != 0 {
			out, _ = p.permutePlainItem(out, o.numbered.encoded[n], o)
			return out, b[1:]
		}
		b = b[1:]
	}
	return p.permutePlainItem(out, b, o)
}

func (p *Permuter) permutePlainItem(out, b []byte, o *op) (_, rest []byte) {
	if o.key != nil {
		out, b = p.permute(out, b, o.key.ops)
	}
	return p.permute(out, b, o.itemOps())
}

// number replaces the plain items from an offset on by their numbers.
func (p *Permuter) number(out []byte, start int, o *op) []byte {
	numbered := p.scratch.sorted[:0]
	for b := out[start:]; len(b) > 0; {
		rest := skip(b, o.numbered.codec.ops)
		plain := b[:len(b)-len(rest)]
		n := o.numbered.byEncoding[string(plain)]
		numbered, b = append(numbered, n), rest
		if n == 0 {
			numbered = append(numbered, plain...)
		}
	}
	p.scratch.sorted = numbered
	return append(out[:start], numbered...)
}
