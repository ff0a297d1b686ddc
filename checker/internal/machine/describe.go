package machine

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// actorType is the name of the type whose values index the fields of actors.
const actorType = "Actor"

// Describe lists the parts of an encoded state. Fields that are indexed by actors are listed by actor.
func (d *Definition) Describe(state []byte) []contract.Field {
	var fields []contract.Field
	var add func(path string, v reflect.Value)
	add = func(path string, v reflect.Value) {
		if !value.IsRecord(v) {
			fields = append(fields, contract.Field{Path: path, Value: value.Format(v)})
			return
		}
		for f, field := range value.Fields(v) {
			add(path+"."+value.Name(f.Name), field)
		}
	}
	s := d.value(d.Decode(state))
	if !value.IsRecord(s) {
		add("state", s)
		return fields
	}
	for actor, more := 0, true; more; actor++ {
		more = false
		for f, field := range value.Fields(s) {
			if value.IndexedBy(f) == actorType && actor < field.Len() {
				path := fmt.Sprint("n", actor)
				if more = true; !value.IsRecord(field.Index(actor)) {
					path += "." + value.Name(f.Name)
				}
				add(path, field.Index(actor))
			}
		}
	}
	for f, field := range value.Fields(s) {
		if value.IndexedBy(f) != actorType {
			add(value.Name(f.Name), field)
		}
	}
	return fields
}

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

// AddNetwork adds a function that lists messages in flight, which diagrams draw as arrows.
func (d *Definition) AddNetwork(inFlight func(State) []report.Envelope) {
	d.networks = append(d.networks, inFlight)
}

// traffic compares the messages in flight before and after a step. It returns nil if there is no network.
func (d *Definition) traffic(before, after []byte, s *Step) *report.Traffic {
	if len(d.networks) == 0 {
		return nil
	}
	t := new(report.Traffic)
	for _, inFlight := range d.networks {
		t.Lost, t.Sent = append(t.Lost, inFlight(d.Decode(before))...), append(t.Sent, inFlight(d.Decode(after))...)
	}
	remove := func(list *[]report.Envelope, e report.Envelope) bool {
		i := slices.Index(*list, e)
		if i >= 0 {
			*list = slices.Delete(*list, i, i+1)
		}
		return i >= 0
	}
	t.Lost = slices.DeleteFunc(t.Lost, func(e report.Envelope) bool { return remove(&t.Sent, e) })
	if received := d.rules[s.Action].received; received != nil {
		t.Received = new(received(s.argument))
		t.Kept = !remove(&t.Lost, *t.Received)
	}
	return t
}
