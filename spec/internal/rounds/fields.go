package rounds

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/spec/kraft"
)

// This file tests the types of all that an action is given. Untested code may fill the constants, so they hold no epoch and no
// function. The state holds no pointer, behind which an epoch would escape renumbering.

// misuseOfFields names the first field that breaks this, or returns "".
func misuseOfFields() string {
	isCode := func(t reflect.Type) bool {
		return slices.Contains([]reflect.Kind{reflect.Func, reflect.Interface, reflect.Chan, reflect.Map, reflect.UnsafePointer}, t.Kind())
	}
	isCodeOrEpoch := func(t reflect.Type) bool { return isCode(t) || t == reflect.TypeFor[kraft.Epoch]() }
	isCodeOrPointer := func(t reflect.Type) bool {
		return isCode(t) || t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice
	}
	for _, c := range []struct {
		of      []any
		isWrong func(reflect.Type) bool
		misuse  string
	}{
		{[]any{kraft.Model{}, kraft.Ctx{}}, isCodeOrEpoch, "keeps an epoch or a function outside the state"},
		{[]any{kraft.Replica{}, kraft.Args{}, kraft.Outbox{}}, isCodeOrPointer, "holds a pointer or a function"},
	} {
		for _, value := range c.of {
			if field := firstField(reflect.TypeOf(value), "", c.isWrong, map[reflect.Type]bool{}); field != "" {
				return fmt.Sprint("the field ", field, " ", c.misuse)
			}
		}
	}
	return ""
}

// knownFields has the exceptions. The first two are sealed, and the others are nil in a model.
var knownFields = []string{"Model.Epochs", "Ctx.onMake", "Log.more", "Snapshots.more"}

// firstField returns the first field within a type that has a wrong type, or "". t is the type of the field in.
func firstField(t reflect.Type, in string, isWrong func(reflect.Type) bool, seen map[reflect.Type]bool) string {
	switch kind := t.Kind(); {
	case isWrong(t):
		return in
	case kind == reflect.Array || kind == reflect.Slice || kind == reflect.Pointer:
		return firstField(t.Elem(), in, isWrong, seen)
	case kind != reflect.Struct || seen[t]:
		return ""
	}
	seen[t] = true
	for field := range t.Fields() {
		name := t.Name() + "." + field.Name
		isRule := t == reflect.TypeFor[kraft.Rules]() && field.Type.Kind() == reflect.Func
		isKnown := slices.Contains(knownFields, name) && t.PkgPath() == reflect.TypeFor[kraft.Model]().PkgPath()
		if isRule || isKnown {
			continue
		}
		if wrong := firstField(field.Type, name, isWrong, seen); wrong != "" {
			return wrong
		}
	}
	return ""
}
