package machine

// This file presents a state to readers and to queries: as a list of fields, as text, and as an environment of names.

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// actorType is the name of the type whose values index the fields of actors.
const actorType = "Actor"

// Describe lists the parts of an encoded state. Fields that are indexed by actors are listed by actor.
func (d *Definition) Describe(state []byte) (fields []contract.Field) {
	d.visitFields(d.Decode(state), func(path string, v reflect.Value) {
		fields = append(fields, contract.Field{Path: path, Value: value.Format(v)})
	})
	return fields
}

// visitFields calls visit for each part of a state that Describe lists.
func (d *Definition) visitFields(state State, visit func(path string, v reflect.Value)) {
	var add func(path string, v reflect.Value)
	add = func(path string, v reflect.Value) {
		if !value.IsRecord(v) {
			visit(path, v)
			return
		}
		for f, field := range value.Fields(v) {
			add(path+"."+value.Name(f.Name), field)
		}
	}
	s := d.value(state)
	if !value.IsRecord(s) {
		add("state", s)
		return
	}
	for actor, more := 0, true; more; actor++ {
		more = false
		for f, field := range value.Fields(s) {
			i := actor - d.firstActor[f.Name]
			if value.IndexedBy(f) != actorType || i >= field.Len() {
				continue
			}
			more = true
			if i < 0 {
				continue
			}
			path := fmt.Sprint("n", actor)
			if !value.IsRecord(field.Index(i)) {
				path += "." + value.Name(f.Name)
			}
			add(path, field.Index(i))
		}
	}
	for f, field := range value.Fields(s) {
		if value.IndexedBy(f) != actorType {
			add(value.Name(f.Name), field)
		}
	}
}

// env returns the names that a query may use in an encoded state.
func (d *Definition) env(state []byte) map[string]any {
	s := d.value(d.Decode(state))
	env := map[string]any{"state": value.Plain(s)}
	if value.IsRecord(s) {
		env = env["state"].(map[string]any)
	}
	for _, v := range d.views {
		env[v.name] = value.Plain(reflect.ValueOf(v.get(d.Decode(state))))
	}
	return env
}

// viewsOf returns the values of the views in an encoded state.
func (d *Definition) viewsOf(state []byte) (views []contract.Field) {
	for _, v := range d.views {
		text := "nil"
		if x := v.get(d.Decode(state)); x != nil {
			text = value.Format(reflect.ValueOf(x))
		}
		views = append(views, contract.Field{Path: v.name, Value: text})
	}
	return views
}

// text returns an encoded state as one line.
func (d *Definition) text(state []byte) string {
	var parts []string
	for _, f := range d.Describe(state) {
		parts = append(parts, f.Path+": "+f.Value)
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
