package value

// This file formats values for reports.

import (
	"cmp"
	"fmt"
	"iter"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// NobodyName is the name of the actor -1. Queries, and the traces and logs of earlier versions, have NobodyNumbered.
const (
	NobodyName     = "nobody"
	NobodyNumbered = "n-1"
)

// isNobody reports whether v is model.Nobody.
func isNobody(v reflect.Value) bool {
	return v.CanInt() && v.Int() == -1 && v.Type().Name() == "Actor" && strings.HasSuffix(v.Type().PkgPath(), "/checker/model")
}

// Fields returns the fields of a struct. Unexported ones can be read like the others.
func Fields(v reflect.Value) iter.Seq2[reflect.StructField, reflect.Value] {
	return func(yield func(reflect.StructField, reflect.Value) bool) {
		for f := range v.Type().Fields() {
			if f.Name != "_" && !yield(f, Field(v, f.Index[0])) {
				return
			}
		}
	}
}

// Field returns a field of a struct. An unexported one can be read like any other.
func Field(v reflect.Value, i int) reflect.Value {
	if f := v.Field(i); f.CanInterface() {
		return f
	}
	if !v.CanAddr() {
		own := reflect.New(v.Type()).Elem()
		own.Set(v)
		v = own
	}
	return reflect.NewAt(v.Field(i).Type(), v.Field(i).Addr().UnsafePointer()).Elem()
}

// Name returns the name of a field in descriptions and queries: its first word in lower case.
func Name(field string) string {
	runes := []rune(field)
	for i := 0; i < len(runes) && unicode.IsUpper(runes[i]); i++ {
		if i == 0 || i+1 == len(runes) || !unicode.IsLower(runes[i+1]) {
			runes[i] = unicode.ToLower(runes[i])
		}
	}
	return string(runes)
}

// items returns the items of a struct that wraps a Collection.
func items(v reflect.Value) (list reflect.Value, order Order, ok bool) {
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		if isCollection(v.Field(i).Type()) {
			c := Field(v, i)
			return c.Field(0), Order(c.Field(1).Uint()), true
		}
	}
	return list, order, false
}

// IsRecord reports whether v is a struct that is best shown field by field.
func IsRecord(v reflect.Value) bool {
	_, _, wraps := items(v)
	_, named := v.Interface().(fmt.Stringer)
	return v.Kind() == reflect.Struct && !wraps && !named
}

func sortedKeys(m reflect.Value) []reflect.Value {
	return slices.SortedFunc(slices.Values(m.MapKeys()), func(a, b reflect.Value) int {
		if a.CanInt() {
			return cmp.Compare(a.Int(), b.Int())
		}
		return cmp.Compare(Format(a), Format(b))
	})
}

// Format returns a value as text: [a, b] for a list, {a, b} for a collection, {k: v} for a map or
// struct, and the result of a String method if there is one.
func Format(v reflect.Value) string {
	var parts []string
	v = asMap(v)
	list, order, wraps := items(v)
	if s, ok := v.Interface().(fmt.Stringer); ok && !wraps {
		return s.String()
	}
	switch k := v.Kind(); {
	case wraps:
		for _, item := range list.Seq2() {
			parts = append(parts, Format(item))
		}
		if order != Queues {
			slices.Sort(parts)
		}
	case k == reflect.String:
		if s := v.String(); s == "" || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' && r != '-' }) {
			return strconv.Quote(s)
		}
		return v.String()
	case k == reflect.Array || k == reflect.Slice:
		for _, item := range v.Seq2() {
			parts = append(parts, Format(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case k == reflect.Map:
		for _, key := range sortedKeys(v) {
			parts = append(parts, Format(key)+": "+Format(v.MapIndex(key)))
		}
	case k == reflect.Struct:
		for f, field := range Fields(v) {
			parts = append(parts, Name(f.Name)+": "+Format(field))
		}
	default:
		return fmt.Sprint(v.Interface())
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// Plain converts a value to the types of the query language: int, float64, bool, string, []any and
// map[string]any. An integer with a String method becomes its name.
func Plain(v reflect.Value) any {
	v = asMap(v)
	if list, _, ok := items(v); ok {
		v = list
	}
	switch k := v.Kind(); {
	case isNobody(v):
		return NobodyNumbered
	case v.CanInt() || v.CanUint():
		if s, ok := v.Interface().(fmt.Stringer); ok {
			return s.String()
		}
		return int(v.Convert(reflect.TypeFor[int]()).Int())
	case v.CanFloat():
		return v.Float()
	case k == reflect.Bool:
		return v.Bool()
	case k == reflect.String:
		return v.String()
	case k == reflect.Array || k == reflect.Slice:
		list := []any{}
		for _, item := range v.Seq2() {
			list = append(list, Plain(item))
		}
		return list
	}
	all := map[string]any{}
	if v.Kind() == reflect.Map {
		for key, item := range v.Seq2() {
			all[fmt.Sprint(Plain(key))] = Plain(item)
		}
		return all
	}
	for f, field := range Fields(v) {
		all[Name(f.Name)] = Plain(field)
	}
	return all
}

// Sizes raises the entries of largest to the magnitudes of the integers in v, and to the lengths of its strings and
// containers. The keys are paths such as "nodes.term" and "len(queue)", which omit indexes.
func Sizes(v reflect.Value, path string, largest map[string]uint64) {
	if list, _, ok := items(v); ok {
		v = list
	}
	name := cmp.Or(path, "state")
	switch k := v.Kind(); {
	case v.CanInt():
		largest[name] = max(largest[name], uint64(max(v.Int(), -v.Int())))
	case v.CanUint():
		largest[name] = max(largest[name], v.Uint())
	case k == reflect.Struct:
		for f, field := range Fields(v) {
			Sizes(field, strings.TrimPrefix(path+"."+Name(f.Name), "."), largest)
		}
	case k == reflect.String || k == reflect.Array || k == reflect.Slice || k == reflect.Map:
		length := "len(" + name + ")"
		largest[length] = max(largest[length], uint64(v.Len()))
		const examined = 8 // The length already shows that a long container grows.
		if k != reflect.String && (k == reflect.Array || v.Len() <= examined) {
			for _, item := range v.Seq2() {
				Sizes(item, path, largest)
			}
		}
	}
}

// Leaves calls visit for each value in the fields and elements of v, but not in its collections and maps. The paths
// have the names of the Go fields, and no indexes.
func Leaves(v reflect.Value, path string, visit func(path string, v reflect.Value)) {
	_, _, wraps := items(v)
	switch k := v.Kind(); {
	case wraps:
	case k == reflect.Struct:
		for f, field := range Fields(v) {
			Leaves(field, strings.TrimPrefix(path+"."+f.Name, "."), visit)
		}
	case k == reflect.Array || k == reflect.Slice:
		for _, item := range v.Seq2() {
			Leaves(item, path, visit)
		}
	default:
		visit(path, v)
	}
}

// Spellings returns a text, and the one that earlier versions printed for it.
func Spellings(text string) []string {
	return []string{text, strings.ReplaceAll(text, NobodyName, NobodyNumbered)}
}
