package value

// This file compiles a Go type into a Codec: the operations that encode, decode and copy its values.

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Domain is a list of interchangeable values of one integer or string type.
type Domain struct {
	Type   reflect.Type
	Values []reflect.Value
	// First holds, by the name of each field of a role, the value that indexes its first element.
	First map[string]int
}

// IndexedBy returns the name of the type that indexes an array or slice field, from its tag
// `model:"by=Name"`. The field of a role is indexed by actors.
func IndexedBy(f reflect.StructField) string {
	if IsRole(f) {
		return "Actor"
	}
	return strings.TrimPrefix(f.Tag.Get("model"), "by=")
}

// IsRole reports whether a field has the tag `model:"role"`. Such fields hold the nodes of consecutive actors.
func IsRole(f reflect.StructField) bool { return f.Tag.Get("model") == "role" }

// kind says what an operation of a Codec handles.
type kind uint8

const (
	opRaw kind = iota
	opInt16
	opInt32
	opInt64
	opString
	opArray
	opSlice
	opCollection
	opMap
	opSymmetric
	opNumberedString
	opNumberedCollection
	opNumberedMap
	opRun
)

// op handles the part of a value at an offset.
type op struct {
	kind   kind
	offset uintptr
	n      int    // the number of bytes for opRaw and integers, or of elements for opArray
	domain int    // the 1-based domain of an opSymmetric value, or of an array's or slice's indexes
	first  int    // the index of the first element, in the field of a role
	stride int    // the size of a slice's elements if their memory is their encoding, and otherwise 0
	elem   *Codec // the element codec of a container; for opSymmetric, the plain encoding
	key    *Codec
	typ    reflect.Type
	items  typedItems // for a collection
	field  *field     // for a numbered value
	run    *run
	// numbered is set in the operations of a Permuter, for a value that has a dictionary.
	numbered *numberedItems
}

// Codec encodes, decodes and copies values of one type.
type Codec struct {
	typ  reflect.Type
	size uintptr
	ops  []op
	// plan is ops with runs, for encoding and decoding.
	plan []op
	// pointers is set if the type contains pointers, and deep if an assignment shares mutable memory.
	pointers, deep bool
	// unordered is set if the type contains collections or maps.
	unordered bool
	// flat is set if a value's memory is its encoding.
	flat bool
	// shared lists the operations whose memory Detach must copy.
	shared  []op
	domains []domain
	shape   *shape
}

// domain is a Domain with the encodings of its values, and their numbers if they are integers.
type domain struct {
	Domain
	encoded []string
	numbers []int
}

// Deep reports whether a copy by assignment shares mutable memory with the original.
func (c *Codec) Deep() bool { return c.deep }

// Unordered reports whether the type has maps or collections. Otherwise, Detach gives a value the same form as Decode.
func (c *Codec) Unordered() bool { return c.unordered }

// Compile returns the codec of a type, or an error that names the field which cannot be part of a
// state. With domains, the codec can also permute their values; the encoding is the same.
func Compile(t reflect.Type, domains ...Domain) (*Codec, error) {
	c := compiler{root: t, done: map[reflect.Type]*Codec{}}
	for _, d := range domains {
		plain, err := Compile(d.Type)
		if err != nil {
			return nil, err
		}
		own := domain{Domain: d}
		for _, v := range d.Values {
			p := reflect.New(d.Type)
			p.Elem().Set(v)
			own.encoded = append(own.encoded, string(new(Scratch).Append(nil, plain, p.UnsafePointer())))
			if v.CanInt() || v.CanUint() {
				own.numbers = append(own.numbers, int(v.Convert(reflect.TypeFor[int]()).Int()))
			}
		}
		c.domains = append(c.domains, own)
	}
	return c.codec(t, t.Name())
}

// maxFlattened is the length up to which the elements of an array are compiled like fields.
const maxFlattened = 64

// indexDomain returns the 1-based domain of the integer type with the given name, or 0.
func indexDomain(domains []domain, name string) int {
	return 1 + slices.IndexFunc(domains, func(d domain) bool { return d.numbers != nil && d.Type.Name() == name })
}

// compiler holds the codecs of the types that one Compile has met.
type compiler struct {
	root    reflect.Type
	domains []domain
	done    map[reflect.Type]*Codec
}

func (k *compiler) codec(t reflect.Type, path string) (*Codec, error) {
	if c := k.done[t]; c != nil {
		return c, nil
	}
	// Only a type with slices or maps can refer to itself, and for such a type these flags are safe.
	c := &Codec{typ: t, size: t.Size(), domains: k.domains, pointers: true, deep: true, unordered: true}
	k.done[t] = c
	var ops []op
	if err := k.add(&ops, t, 0, 0, path); err != nil {
		return nil, err
	}
	c.ops, c.plan = ops, withRuns(ops)
	c.flat = len(ops) == 1 && ops[0].kind == opRaw && uintptr(ops[0].n) == c.size
	c.shared, c.shape = sharing(ops), shapeOf(ops, c.size)
	c.deep = len(c.shared) > 0
	c.pointers = slices.ContainsFunc(ops, func(o op) bool {
		return o.kind >= opString && (o.kind != opArray && o.kind != opSymmetric || o.elem.pointers)
	})
	c.unordered = slices.ContainsFunc(ops, func(o op) bool { return o.kind == opCollection || o.kind == opMap || o.elem != nil && o.elem.unordered })
	return c, nil
}

// sharing returns the operations whose memory an assignment shares.
func sharing(ops []op) []op {
	return slices.DeleteFunc(slices.Clone(ops), func(o op) bool { return o.kind != opSlice && o.key == nil && (o.elem == nil || !o.elem.deep) })
}

// add appends the operations for a value at an offset. by is the domain of its indexes.
func (k *compiler) add(ops *[]op, t reflect.Type, offset uintptr, by int, path string) (err error) {
	o := op{offset: offset, typ: t, domain: by}
	if d := slices.IndexFunc(k.domains, func(d domain) bool { return d.Type == t }); d >= 0 {
		o.kind, o.domain = opSymmetric, d+1
		o.elem, err = Compile(t)
		*ops = append(*ops, o)
		return err
	}
	switch t.Kind() {
	case reflect.Bool, reflect.Int8, reflect.Uint8, reflect.Float32, reflect.Float64:
		o.n = int(t.Size())
		if last := len(*ops) - 1; last >= 0 && (*ops)[last].kind == opRaw && (*ops)[last].offset+uintptr((*ops)[last].n) == offset {
			(*ops)[last].n += o.n
			return nil
		}
	case reflect.Int16, reflect.Int32, reflect.Int64, reflect.Int, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uint:
		o.kind, o.n = [...]kind{2: opInt16, 4: opInt32, 8: opInt64}[t.Size()], int(t.Size())
	case reflect.String:
		o.kind = opString
	case reflect.Array:
		if by == 0 && t.Len() <= maxFlattened {
			for i := 0; i < t.Len() && err == nil; i++ {
				err = k.add(ops, t.Elem(), offset+uintptr(i)*t.Elem().Size(), 0, path)
			}
			return err
		}
		o.kind, o.n = opArray, t.Len()
		o.elem, err = k.codec(t.Elem(), path)
	case reflect.Slice:
		o.kind = opSlice
		if o.elem, err = k.codec(t.Elem(), path); err == nil && o.elem.flat && by == 0 {
			o.stride = int(o.elem.size)
		}
	case reflect.Map:
		o.kind = opMap
		if o.key, err = k.codec(t.Key(), path); err == nil {
			o.elem, err = k.codec(t.Elem(), path)
		}
	case reflect.Struct:
		if !isCollection(t) {
			return k.addFields(ops, t, offset, path)
		}
		o.kind, o.typ, o.items = opCollection, t.Field(0).Type, reflect.Zero(t).Interface().(typedItems)
		o.elem, err = k.codec(o.typ.Elem(), path)
	case reflect.Pointer:
		return fmt.Errorf("%s has the pointer type %s, and pointers may alias each other: store a value, or an index", path, t)
	default:
		return fmt.Errorf("%s has type %s: a state may hold numbers, bools, strings, and arrays, slices, maps, structs and Sets of them", path, t)
	}
	*ops = append(*ops, o)
	return err
}

func (k *compiler) addFields(ops *[]op, t reflect.Type, offset uintptr, path string) error {
	for f := range t.Fields() {
		if f.Name == "_" {
			continue
		}
		tag, isList := f.Tag.Get("model"), f.Type.Kind() == reflect.Array || f.Type.Kind() == reflect.Slice
		if wellFormed := strings.HasPrefix(tag, "by=") || IsRole(f); tag != "" && !(wellFormed && isList) {
			return fmt.Errorf(`%s.%s has the tag model:%q: only an array or slice can have one, of the form model:"by=IndexType" or model:"role"`, path, f.Name, tag)
		}
		if IsRole(f) && t != k.root {
			return fmt.Errorf(`%s.%s has the tag model:"role", which only a field of the state itself can have`, path, f.Name)
		}
		by := indexDomain(k.domains, IndexedBy(f))
		if err := k.add(ops, f.Type, offset+f.Offset, by, path+"."+f.Name); err != nil {
			return err
		}
		if by > 0 && IsRole(f) {
			(*ops)[len(*ops)-1].first = k.domains[by-1].First[f.Name]
		}
	}
	return nil
}
