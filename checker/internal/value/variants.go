package value

// This file has helpers that inspect and vary values by reflection.

import "reflect"

// Items returns the list of a struct that wraps a Collection. It can be set if v can.
func Items(v reflect.Value) reflect.Value {
	list, _, _ := items(v)
	return list
}

// IsEmpty reports whether v is the zero value of its type, counting empty containers as zero.
func IsEmpty(v reflect.Value) bool {
	if list, _, wraps := items(v); wraps {
		v = list
	}
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Array:
		for _, item := range v.Seq2() {
			if !IsEmpty(item) {
				return false
			}
		}
		return true
	case reflect.Struct:
		for _, field := range Fields(v) {
			if !IsEmpty(field) {
				return false
			}
		}
		return true
	}
	return v.IsZero()
}

// Variants returns values of a type that each differ from its zero value in one place. Numbers lie just below, just
// above and far above zero, so that one of them changes the result of a comparison with a small number.
func Variants(t reflect.Type) []reflect.Value { return variants(t, true) }

// variants varies the items of a container only at the top, since a type may contain itself.
func variants(t reflect.Type, top bool) (all []reflect.Value) {
	itemsOf := func(item reflect.Type) []reflect.Value {
		if !top {
			return []reflect.Value{reflect.Zero(item)}
		}
		return append(variants(item, false), reflect.Zero(item))
	}
	add := func() reflect.Value {
		all = append(all, reflect.New(t).Elem())
		return all[len(all)-1]
	}
	switch zero, k := reflect.Zero(t), t.Kind(); {
	case k == reflect.Bool:
		add().SetBool(true)
	case zero.CanInt() || zero.CanUint() || zero.CanFloat():
		for _, n := range []int{1, -1, 100} {
			if n > 0 || !zero.CanUint() {
				add().Set(reflect.ValueOf(n).Convert(t))
			}
		}
	case k == reflect.String:
		add().SetString("?")
	case k == reflect.Slice:
		for _, item := range itemsOf(t.Elem()) {
			add().Set(reflect.Append(zero, item).Slice3(0, 1, 1)) // A Collection must have no spare capacity.
		}
	case k == reflect.Map:
		for _, item := range itemsOf(t.Elem()) {
			m := reflect.MakeMap(t)
			m.SetMapIndex(reflect.Zero(t.Key()), item)
			add().Set(m)
		}
	case k == reflect.Array:
		for _, item := range variants(t.Elem(), top) {
			for i := range t.Len() {
				add().Index(i).Set(item)
			}
		}
	case isCollection(t):
		for _, list := range variants(t.Field(0).Type, top) {
			add().Field(0).Set(list)
		}
	case k == reflect.Struct:
		for f := range Fields(zero) {
			for _, field := range variants(f.Type, top) {
				Field(add(), f.Index[0]).Set(field)
			}
		}
	}
	return all
}
