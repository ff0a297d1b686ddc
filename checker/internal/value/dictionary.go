package value

// This file numbers the common values of a type, so that each is encoded in one byte.

import (
	"fmt"
	"hash/crc32"
	"maps"
	"reflect"
	"slices"
	"unsafe"
)

const maxNumbers = 255

// dictionary numbers some values of one type from 1, in the order of their encodings.
type dictionary struct {
	shape
	codec   *Codec
	known   map[string]bool // the encodings of the values
	values  unsafe.Pointer  // an array with an element for each number
	numbers map[string]byte // by the key of the shape
	// encoded holds the plain encoding of each number, and byEncoding is its inverse.
	encoded    [maxNumbers + 1][]byte
	byEncoding map[string]byte
	// rank orders the numbers for each Order.
	rank [Queues + 1][maxNumbers + 1]byte
}

func (d *dictionary) value(n byte) unsafe.Pointer {
	return unsafe.Add(d.values, uintptr(n)*d.codec.size)
}

// Dictionaries hold the common values of a type's fields: strings, items of collections, and entries of maps. With
// them, such a value is encoded in one byte. They learn from a sample of states and then never change, so that the
// encoding of a state is the same in every goroutine, process and run.
type Dictionaries struct {
	codec   *Codec
	byField []*dictionary // for each operation of the codec, or nil
	all     []*dictionary
	scratch Scratch
}

// NewDictionaries returns empty dictionaries for the fields of a type. Fields of one type share a dictionary.
func NewDictionaries(c *Codec) *Dictionaries {
	d := &Dictionaries{codec: c, byField: make([]*dictionary, len(c.ops))}
	for i, o := range c.ops {
		t := numberedType(&o)
		if t == nil {
			continue
		}
		at := d.index(t)
		if at < 0 {
			codec, _ := Compile(t)
			if codec.shape == nil || hasFloats(t) { // Go's == on floats differs from equality of their bits.
				continue
			}
			at, d.all = len(d.all), append(d.all, &dictionary{shape: *codec.shape, codec: codec, known: map[string]bool{}, numbers: map[string]byte{}})
		}
		d.byField[i] = d.all[at]
	}
	return d
}

// numberedType returns the type of the values that a dictionary of a field would hold, or nil.
func numberedType(o *op) reflect.Type {
	switch o.kind {
	case opString:
		return reflect.TypeFor[string]()
	case opCollection:
		return o.elem.typ
	case opMap:
		return reflect.StructOf([]reflect.StructField{{Name: "Key", Type: o.key.typ}, {Name: "Value", Type: o.elem.typ}})
	}
	return nil
}

func (d *Dictionaries) index(t reflect.Type) int {
	return slices.IndexFunc(d.all, func(dict *dictionary) bool { return dict.codec.typ == t })
}

func hasFloats(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return hasFloats(t.Elem())
	case reflect.Struct:
		return slices.ContainsFunc(slices.Collect(t.Fields()), func(f reflect.StructField) bool { return hasFloats(f.Type) })
	}
	return t.Kind() == reflect.Float32 || t.Kind() == reflect.Float64
}

// Useful reports whether the type has a field that a dictionary can encode.
func (d *Dictionaries) Useful() bool { return len(d.all) > 0 }

// Learn adds the values in an encoded state, and reports whether any was new.
func (d *Dictionaries) Learn(state []byte) (learned bool) {
	d.eachItem(state, func(_ *op, dict *dictionary, item []byte) {
		if len(dict.known) < maxNumbers && !dict.known[string(item)] {
			dict.known[string(item)], learned = true, true
		}
	})
	return learned
}

// eachItem visits the values in an encoded state whose fields have a dictionary.
func (d *Dictionaries) eachItem(state []byte, visit func(o *op, dict *dictionary, item []byte)) {
	for i := range d.codec.ops {
		o, dict := &d.codec.ops[i], d.byField[i]
		if dict == nil {
			state = skip(state, d.codec.ops[i:i+1])
			continue
		}
		count := uint64(1)
		if o.kind != opString {
			count, state = header(state)
		}
		for range count {
			rest := skip(state, dict.codec.ops)
			visit(o, dict, state[:len(state)-len(rest)])
			state = rest
		}
	}
}

// header returns the number of items of an encoded collection or map, and what follows that number.
func header(b []byte) (uint64, []byte) {
	if b[0] == 0 {
		return 0, b[1:]
	}
	return uvarint(b[1:])
}

// Skip returns what follows the plain encoding of a value.
func (c *Codec) Skip(b []byte) []byte { return skip(b, c.ops) }

// skip returns what follows the encoding of some operations.
func skip(b []byte, ops []op) []byte {
	for i := range ops {
		o := &ops[i]
		n := uint64(o.n)
		switch o.kind {
		case opRaw:
			b = b[n:]
			continue
		case opInt16, opInt32, opInt64:
			_, b = uvarint(b)
			continue
		case opString:
			n, b = uvarint(b)
			b = b[n:]
			continue
		case opSlice:
			n, b = uvarint(b)
		case opCollection, opMap:
			n, b = header(b)
		}
		for range n {
			if o.key != nil {
				b = skip(b, o.key.ops)
			}
			b = skip(b, o.elem.ops)
		}
	}
	return b
}

// Freeze ends the learning, and returns a name for the resulting encoding.
func (d *Dictionaries) Freeze() string {
	sum := crc32.NewIEEE()
	for _, dict := range d.all {
		const padding = 8 // for appendKey
		dict.values = reflect.New(reflect.ArrayOf(maxNumbers+1+padding, dict.codec.typ)).UnsafePointer()
		dict.byEncoding = map[string]byte{}
		queue, ops := "", dict.codec.ops
		for i, encoded := range slices.Sorted(maps.Keys(dict.known)) {
			n, b := byte(i+1), []byte(encoded)
			fmt.Fprintf(sum, "%d %q", n, encoded)
			dict.encoded[n], dict.byEncoding[encoded] = b, n
			d.scratch.Decode(b, dict.codec, dict.value(n))
			dict.numbers[string(dict.appendKey(nil, dict.value(n)))] = n
			dict.rank[Set][n], dict.rank[Bag][n], dict.rank[Queues][n] = n, n, dict.rank[Queues][n-1]
			if key := encoded[:len(b)-len(skip(b, ops[:min(2, len(ops))]))]; key != queue {
				queue, dict.rank[Queues][n] = key, n
			}
		}
	}
	return fmt.Sprintf("dictionaries %08x", sum.Sum32())
}

// Codec returns a codec that uses the frozen dictionaries. It works only with the given Scratch, whose Reset also
// invalidates the collections that it has decoded.
func (d *Dictionaries) Codec(s *Scratch) *Codec {
	c := new(*d.codec)
	c.ops = slices.Clone(c.ops)
	numberers := map[*dictionary]*numberer{}
	for _, dict := range d.all {
		numberers[dict] = newNumberer(dict)
	}
	for i, dict := range d.byField {
		if o := &c.ops[i]; dict != nil {
			o.field = &field{numberer: numberers[dict]}
			o.field.prepare(o, s)
		}
	}
	c.plan, c.shared = withRuns(c.ops), sharing(c.ops)
	return c
}
