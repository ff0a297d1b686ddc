package jsonschema

import (
	"fmt"
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// kinds is a set of JSON types.
type kinds uint8

const (
	null kinds = 1 << iota
	boolean
	integer
	fraction // a number that is not an integer
	text
	array
	object
	every kinds = 1<<iota - 1
)

var kindNames = map[string]kinds{"null": null, "boolean": boolean, "integer": integer, "number": integer | fraction, "string": text, "array": array, "object": object}

func kindsOf(s *jsonschema.Schema) (k kinds) {
	if s.Types == nil {
		return every
	}
	for _, name := range s.Types.ToStrings() {
		k |= kindNames[name]
	}
	return k
}

// writes is a set of values that a writer may produce. A value belongs to it if it has one of the given kinds,
// every required schema accepts it, and no excluded schema does.
type writes struct {
	*effort
	all, none []*jsonschema.Schema
	kinds     kinds
	parted    []*jsonschema.Schema // the schemas whose alternatives have been split
}

func (e *effort) written(all ...*jsonschema.Schema) writes {
	return writes{effort: e, kinds: every}.and(all...)
}

// and narrows the set to the values that the given schemas also accept.
func (w writes) and(more ...*jsonschema.Schema) writes {
	w.all, w.none = slices.Clip(w.all), slices.Clip(w.none)
	var add func(s *jsonschema.Schema)
	add = func(s *jsonschema.Schema) {
		if s == nil || slices.Contains(w.all, s) {
			return
		}
		w.all = append(w.all, s)
		w.kinds &= kindsOf(s)
		if s.Bool != nil && !*s.Bool {
			w.kinds = 0
		}
		if s.Not != nil {
			w.none = append(w.none, s.Not)
		}
		add(s.Ref)
		add(s.RecursiveRef)
		if s.DynamicRef != nil {
			add(s.DynamicRef.Ref)
		}
		for _, part := range s.AllOf {
			add(part)
		}
	}
	for _, s := range more {
		add(s)
	}
	return w
}

// some reports whether f is true of one of the schemas.
func (w writes) some(f func(*jsonschema.Schema) bool) bool { return slices.ContainsFunc(w.all, f) }

// cases splits the values by alternative, or returns nil if there are none.
func (w writes) cases() []writes {
	for _, s := range w.all {
		if slices.Contains(w.parted, s) || len(s.AnyOf)+len(s.OneOf) == 0 {
			continue
		}
		w.parted = append(slices.Clip(w.parted), s)
		var parts []writes
		for _, a := range s.AnyOf {
			parts = append(parts, w.and(a))
		}
		if len(s.AnyOf) == 0 {
			w.spend(100 * len(s.OneOf) * len(s.OneOf)) // the memory use is quadratic too
			for i, a := range s.OneOf {
				part := w.and(a)
				part.none = slices.Concat(part.none, s.OneOf[:i], s.OneOf[i+1:])
				parts = append(parts, part)
			}
		}
		return parts
	}
	return nil
}

// byKind splits the values by kind, or returns nil if they have only one.
func (w writes) byKind() []writes {
	if w.kinds&(w.kinds-1) == 0 {
		return nil
	}
	var parts []writes
	for k := null; k <= object; k <<= 1 {
		if w.kinds&k != 0 {
			part := w
			part.kinds = k
			parts = append(parts, part)
		}
	}
	return parts
}

// values returns all values, if they are enumerated.
func (w writes) values() (all []any, ok bool) {
	for _, s := range w.all {
		if s.Const != nil {
			all, ok = []any{*s.Const}, true
		} else if s.Enum != nil && !ok {
			all, ok = s.Enum.Values, true
		}
	}
	if !ok && w.kinds&^(null|boolean) == 0 {
		all, ok = []any{nil, true, false}, true
	}
	return slices.DeleteFunc(slices.Clone(all), func(v any) bool { return !w.has(v) }), ok
}

func (w writes) has(v any) bool {
	accepts := func(s *jsonschema.Schema) bool { return w.accepts(s, v) }
	return !w.some(func(s *jsonschema.Schema) bool { return !accepts(s) }) && !slices.ContainsFunc(w.none, accepts) && w.kinds&kindOf(v) != 0
}

func kindOf(v any) kinds {
	switch v := v.(type) {
	case nil:
		return null
	case bool:
		return boolean
	case string:
		return text
	case []any:
		return array
	case map[string]any:
		return object
	default:
		if r := rational(fmt.Sprint(v)); r != nil && !r.IsInt() {
			return fraction
		}
		return integer
	}
}

// member returns the values of a property, and whether a schema names it.
func (w writes) member(name string) (values writes, named bool) {
	values = w.written()
	for _, s := range w.all {
		w.spend(10 + 100*len(s.PatternProperties))
		apply, by := ofMember(s, name)
		values = values.and(apply...)
		named = named || by
	}
	return values, named
}

// ofMember returns the subschemas that s applies to a property.
func ofMember(s *jsonschema.Schema, name string) (apply []*jsonschema.Schema, named bool) {
	if p := s.Properties[name]; p != nil {
		apply = append(apply, p)
	}
	for re, p := range s.PatternProperties {
		if re.MatchString(name) {
			apply = append(apply, p)
		}
	}
	if len(apply) > 0 {
		return apply, true
	}
	return asSchema(s.AdditionalProperties), false
}

// element returns the values at a position of an array.
func (w writes) element(i int) writes {
	values := w.written()
	for _, s := range w.all {
		values = values.and(ofElement(s, i)...)
	}
	return values
}

// ofElement returns the subschemas that s applies to a position of an array.
func ofElement(s *jsonschema.Schema, i int) []*jsonschema.Schema {
	first, rest := places(s)
	if i < len(first) {
		return first[i : i+1]
	}
	return rest
}

// places returns the schemas of an array's first elements, and of the remaining ones.
func places(s *jsonschema.Schema) (first, rest []*jsonschema.Schema) {
	switch items := s.Items.(type) {
	case []*jsonschema.Schema:
		return items, asSchema(s.AdditionalItems)
	case *jsonschema.Schema:
		return nil, []*jsonschema.Schema{items}
	}
	if s.Items2020 != nil {
		rest = []*jsonschema.Schema{s.Items2020}
	}
	return s.PrefixItems, rest
}

// asSchema converts a schema or a boolean. It returns nothing for one that accepts everything.
func asSchema(v any) []*jsonschema.Schema {
	switch v := v.(type) {
	case *jsonschema.Schema:
		if v != nil {
			return []*jsonschema.Schema{v}
		}
	case bool:
		if !v {
			return []*jsonschema.Schema{nothing}
		}
	}
	return nil
}

// nothing is a schema that accepts no value.
var nothing = func() *jsonschema.Schema {
	no := false
	return &jsonschema.Schema{Bool: &no}
}()
