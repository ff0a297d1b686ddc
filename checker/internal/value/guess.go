package value

// This file makes up plausible values of a type.

import (
	"reflect"
	"slices"
)

// Guesses returns values of a comparable type that are made of small numbers and of the numbers and strings in some
// samples. The zero value is the first. For a struct or an array, it combines the guesses for its parts, up to a limit.
func Guesses(t reflect.Type, samples []reflect.Value) []reflect.Value {
	var leaves []reflect.Value
	for _, v := range samples {
		Leaves(v, "", func(_ string, leaf reflect.Value) { leaves = append(leaves, leaf) })
	}
	const largestSmall = 32
	for n := range largestSmall + 2 {
		leaves = append(leaves, reflect.ValueOf(n-1))
	}
	return guesses(t, append(leaves, reflect.ValueOf(true)))
}

func guesses(t reflect.Type, leaves []reflect.Value) []reflect.Value {
	all := []reflect.Value{reflect.New(t).Elem()}
	// vary adds the copies of all values so far in which one part has another guess.
	vary := func(part func(reflect.Value) reflect.Value) {
		const most = 4096
		earlier := all
		for _, other := range guesses(part(all[0]).Type(), leaves)[1:] {
			for _, v := range earlier[:min(len(earlier), most-len(all))] {
				changed := reflect.New(t).Elem()
				changed.Set(v)
				part(changed).Set(other)
				all = append(all, changed)
			}
		}
	}
	isInteger := func(v reflect.Value) bool { return v.CanInt() || v.CanUint() }
	switch t.Kind() {
	case reflect.Struct:
		for f := range Fields(all[0]) {
			vary(func(v reflect.Value) reflect.Value { return Field(v, f.Index[0]) })
		}
	case reflect.Array:
		for i := range t.Len() {
			vary(func(v reflect.Value) reflect.Value { return v.Index(i) })
		}
	default:
		for _, leaf := range leaves {
			fits := leaf.Kind() == t.Kind() || isInteger(leaf) && isInteger(all[0])
			if fits && !slices.ContainsFunc(all, leaf.Convert(t).Equal) {
				all = append(all, leaf.Convert(t))
			}
		}
	}
	return all
}
