package value

// This file compares a value with its JSON form in a log.

import (
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// Fold removes case and separators from a name, so that log_len, logLen and LogLen compare equal.
func Fold(name string) string {
	return strings.ToLower(separators.Replace(name))
}

var separators = strings.NewReplacer("_", "", "-", "", " ", "")

// FieldIndex returns the index of the field of a struct type that a JSON key names, as for FieldAt, or nil. The field
// may be promoted from an embedded struct.
func FieldIndex(t reflect.Type, key string) (index []int) {
	if t.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range reflect.VisibleFields(t) {
		tag, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		named := tag != "" && tag == key || Fold(f.Name) == Fold(key)
		if named && !behindPointer(t, f.Index) && (index == nil || len(f.Index) < len(index)) {
			index = f.Index
		}
	}
	return index
}

func behindPointer(t reflect.Type, index []int) bool {
	for _, i := range index[:len(index)-1] {
		t = t.Field(i).Type
		if t.Kind() == reflect.Pointer {
			return true
		}
	}
	return false
}

// FieldAt returns a nested field of a struct.
func FieldAt(v reflect.Value, index []int) reflect.Value {
	for _, i := range index {
		v = Field(v, i)
	}
	return v
}

// Matches reports whether a logged value describes v. An object may leave out fields of a struct,
// and a string may be the result of v's String method. Without such a method, a number may be in quotes, as protojson writes it.
func Matches(v reflect.Value, logged gjson.Result) bool {
	v = asMap(v)
	list, order, wraps := items(v)
	switch k := v.Kind(); {
	case logged.Type == gjson.String && !wraps:
		s, named := v.Interface().(fmt.Stringer)
		if k == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 && base64.StdEncoding.EncodeToString(v.Bytes()) == logged.Str {
			return true // as encoding/json writes bytes
		}
		if quoted := gjson.Parse(logged.Str); !named && quoted.Type == gjson.Number && gjson.Valid(logged.Str) && matchesNumber(v, quoted) {
			return true
		}
		return k == reflect.String && v.String() == logged.Str || named && slices.Contains(Spellings(s.String()), logged.Str)
	case logged.Type == gjson.Number:
		return matchesNumber(v, logged)
	case logged.IsBool():
		return k == reflect.Bool && v.Bool() == logged.Bool()
	case wraps || k == reflect.Array || k == reflect.Slice:
		if !wraps {
			list = v
		}
		return (logged.IsArray() || logged.Type == gjson.Null) && matchesList(list, logged.Array(), !wraps || order == Queues)
	case logged.Type == gjson.Null:
		return k == reflect.Map && v.Len() == 0
	case !logged.IsObject():
		return false
	case k == reflect.Map:
		entries := logged.Map()
		for key, item := range v.Seq2() {
			entry, ok := entries[fmt.Sprint(Plain(key))]
			if !ok && key.CanInt() {
				entry, ok = entries[strconv.FormatInt(key.Int(), 10)]
			}
			if !ok && isNobody(key) {
				entry, ok = entries[NobodyName]
			}
			if !ok || !Matches(item, entry) {
				return false
			}
		}
		return len(entries) == v.Len()
	}
	for key, entry := range logged.ForEach {
		if i := FieldIndex(v.Type(), key.Str); i == nil || !Matches(FieldAt(v, i), entry) {
			return false
		}
	}
	return v.Kind() == reflect.Struct
}

func matchesNumber(v reflect.Value, logged gjson.Result) bool {
	whole := logged.Num == float64(logged.Int()) || logged.Num == float64(logged.Uint())
	switch {
	case v.CanInt():
		return whole && v.Int() == logged.Int()
	case v.CanUint():
		return whole && logged.Num >= 0 && v.Uint() == logged.Uint()
	case v.Kind() == reflect.Float32:
		return float32(v.Float()) == float32(logged.Num)
	}
	return v.CanFloat() && v.Float() == logged.Num
}

// matchesList pairs items with entries. Without order, partial entries may fit several items, so
// it looks for a perfect matching by augmenting paths.
func matchesList(list reflect.Value, entries []gjson.Result, ordered bool) bool {
	if list.Len() != len(entries) {
		return false
	}
	owner := make([]int, len(entries)) // the 1-based index of the item matched to each entry
	var place func(entry int, seen []bool) bool
	place = func(entry int, seen []bool) bool {
		for i := range owner {
			if !seen[i] && Matches(list.Index(i), entries[entry]) {
				seen[i] = true
				if owner[i] == 0 || place(owner[i]-1, seen) {
					owner[i] = entry + 1
					return true
				}
			}
		}
		return false
	}
	for i, entry := range entries {
		if ordered && !Matches(list.Index(i), entry) || !ordered && !place(i, make([]bool, len(entries))) {
			return false
		}
	}
	return true
}

// Records calls visit for each object within a logged value that describes a struct with fields. The path has no indexes.
func Records(t reflect.Type, logged gjson.Result, path string, visit func(path string, empty bool)) {
	if !logged.IsObject() && !logged.IsArray() {
		return
	}
	if list, _, wraps := items(reflect.New(t).Elem()); wraps {
		t = list.Type()
		if isEntry(t.Elem()) {
			t = reflect.SliceOf(t.Elem().Field(1).Type)
		}
	}
	empty := true
	for key, entry := range logged.ForEach {
		empty = false
		switch t.Kind() {
		case reflect.Array, reflect.Slice, reflect.Map:
			Records(t.Elem(), entry, path, visit)
		case reflect.Struct:
			if i := FieldIndex(t, key.Str); i != nil {
				Records(t.FieldByIndex(i).Type, entry, path+"."+key.Str, visit)
			}
		}
	}
	if t.Kind() == reflect.Struct && t.Size() > 0 {
		visit(path, empty)
	}
}
