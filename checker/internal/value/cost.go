package value

// This file names the fields that make a state slow to copy or to encode.

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Cost is a reason why a field is slow.
type Cost int

// The costs.
const (
	GoMap       Cost = iota
	NestedSlice      // a slice whose elements hold pointers
	NestedItems      // a collection whose items cannot have numbers
	RareItems        // a collection with many items that have no number
)

// CostlyFields returns the paths of the fields of a valid type that are slow whatever their values.
func CostlyFields(t reflect.Type) map[Cost][]string {
	paths, enclosing := map[Cost][]string{}, map[reflect.Type]bool{}
	var visit func(t reflect.Type, path string)
	visit = func(t reflect.Type, path string) {
		if enclosing[t] {
			return
		}
		enclosing[t] = true
		defer delete(enclosing, t)
		add := func(c Cost) { paths[c] = append(paths[c], cmp.Or(path, "the state")) }
		switch {
		case t.Kind() == reflect.Map:
			add(GoMap)
		case t.Kind() == reflect.Slice || t.Kind() == reflect.Array:
			if elem, _ := Compile(t.Elem()); t.Kind() == reflect.Slice && elem.pointers {
				add(NestedSlice)
			}
			visit(t.Elem(), path)
		case isCollection(t):
			if item, _ := Compile(t.Field(0).Type.Elem()); item.shape == nil && item.size > 0 {
				add(NestedItems)
			}
			visit(t.Field(0).Type.Elem(), path)
		case t.Kind() == reflect.Struct:
			for f := range t.Fields() {
				visit(f.Type, pathTo(path, f))
			}
		}
	}
	visit(t, "")
	return paths
}

func pathTo(path string, f reflect.StructField) string {
	if isCollection(f.Type) { // The user knows only the type that wraps it.
		return path
	}
	return strings.TrimPrefix(path+"."+f.Name, ".")
}

// pathAt returns the path of the collection or other field at an offset, without indexes.
func pathAt(t reflect.Type, offset uintptr, path string) string {
	if t.Kind() == reflect.Array && t.Elem().Size() > 0 {
		return pathAt(t.Elem(), offset%t.Elem().Size(), path)
	}
	for i := 0; t.Kind() == reflect.Struct && !isCollection(t) && i < t.NumField(); i++ {
		if f := t.Field(i); offset-f.Offset < f.Type.Size() {
			return pathAt(f.Type, offset-f.Offset, pathTo(path, f))
		}
	}
	return cmp.Or(path, "the state")
}

// Unknown returns the paths of the fields of an encoded state that hold a value without a number.
func (d *Dictionaries) Unknown(state []byte) (paths []string) {
	d.eachItem(state, func(o *op, dict *dictionary, item []byte) {
		if dict.known[string(item)] {
			return
		}
		if path := pathAt(d.codec.typ, o.offset, ""); !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	})
	return paths
}

// IsNetwork reports whether a type is a network of package model.
func IsNetwork(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.NumField() == 4 && t.Field(0).Name == "Lossy" && isCollection(t.Field(3).Type)
}
