package machine

// This file tells a counterexample which messages each step sends, receives and loses, by comparing the networks
// before and after it. It also recognizes the label of a step whose message is printed without its empty fields.

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// network is a field of the state whose messages are drawn as arrows.
type network struct {
	get func(State) any // returns a pointer to the field

	mu      sync.Mutex
	sampled map[droppedGuard]usedFields // the results of usage.sample, which mu guards
}

// The fields of an envelope.
const (
	fromField = iota
	toField
	bodyField
)

// AddNetwork adds a function that returns a pointer to a network of a state.
func (d *Definition) AddNetwork(get func(State) any) {
	d.networks = append(d.networks, &network{get: get, sampled: map[droppedGuard]usedFields{}})
}

func (n *network) in(s State) reflect.Value { return reflect.ValueOf(n.get(s)).Elem() }

// envelopes returns the slice of the messages in flight.
func (n *network) envelopes(s State) reflect.Value { return value.Items(n.in(s)) }

func reportEnvelope(e reflect.Value) report.Envelope {
	return report.Envelope{
		From: int(e.Field(fromField).Int()), To: int(e.Field(toField).Int()), Body: value.Format(e.Field(bodyField)),
	}
}

// inFlight lists the messages of all networks in an encoded state, which may be nil.
func (d *Definition) inFlight(state []byte) (all []report.Envelope) {
	if state == nil {
		return nil
	}
	s := d.Decode(state)
	for _, n := range d.networks {
		for _, e := range n.envelopes(s).Seq2() {
			all = append(all, reportEnvelope(e))
		}
	}
	return all
}

// traffic compares the messages in flight before and after a step. For an initial state, before and s are nil.
func (d *Definition) traffic(drop droppedGuard, before, after []byte, s *Step) *report.Traffic {
	t := &report.Traffic{Lost: d.inFlight(before), Sent: d.inFlight(after), Source: trafficSource{d, drop, string(after)}}
	if s == nil {
		return t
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

// trafficSource is the encoded state after a step. Its methods run only when the behaviour is printed or drawn.
type trafficSource struct {
	d     *Definition
	drop  droppedGuard
	state string
}

// Networks implements report.TrafficSource.
func (r trafficSource) Networks() (paths []string) {
	s := r.d.Decode(stringBytes(r.state))
	r.d.visitFields(s, func(path string, v reflect.Value) {
		isField := func(n *network) bool { return v.CanAddr() && v.Addr().Interface() == n.get(s) }
		if slices.ContainsFunc(r.d.networks, isField) {
			paths = append(paths, path)
		}
	})
	return paths
}

// Role returns the name of an actor's role, or "" in a model without roles.
func (r trafficSource) Role(actor int) string {
	if a := r.d.system; a != nil && actor < len(a.groupOf) && r.d.isRole(a.groupOf[actor]) {
		return "of " + a.groupOf[actor].Name
	}
	return ""
}

// ShortBodies implements report.TrafficSource.
func (r trafficSource) ShortBodies(trace []report.TraceStep) map[string]string {
	var path []pathState
	for _, s := range trace {
		if s.Traffic == nil {
			continue
		}
		if at, ok := s.Traffic.Source.(trafficSource); ok && at.d == r.d {
			path = append(path, pathState{at.state, s.Traffic.Received})
		}
	}
	short := map[string]string{}
	for _, n := range r.d.networks {
		if u := newUsage(r.d, r.drop, n); u != nil {
			maps.Copy(short, u.shortBodies(path))
		}
	}
	return short
}

// HasLabel reports whether text names a step, either as Label does or without some empty fields of its message.
func (r *Rule) HasLabel(number uint32, text string) bool {
	arg := r.Argument(number)
	return r.isLabel(arg, text) || r.isLabel(arg, strings.ReplaceAll(text, value.NobodyNumbered, value.NobodyName))
}

func (r *Rule) isLabel(arg reflect.Value, text string) bool {
	label := r.label(arg)
	if label == text || arg.Kind() != reflect.Struct || !r.owner.isEnvelope(arg.Type()) {
		return label == text
	}
	body := arg.Field(bodyField)
	start, isSuffix := strings.CutSuffix(label, value.Format(body)+")")
	rest, isPrefix := strings.CutPrefix(text, start)
	if !value.IsRecord(body) || !isSuffix || !isPrefix {
		return false
	}
	rest, found := cutRecord(rest, body)
	return found && rest == ")"
}

// cutRecord removes the text of a record from the start of text. That may lack empty fields, also nested ones.
func cutRecord(text string, record reflect.Value) (rest string, found bool) {
	rest, found = strings.CutPrefix(text, "{")
	if !found {
		return text, false
	}
	separator := ""
	for f, field := range value.Fields(record) {
		after, matches := strings.CutPrefix(rest, separator+value.Name(f.Name)+": ")
		if matches && value.IsRecord(field) {
			after, matches = cutRecord(after, field)
		} else if matches {
			after, matches = strings.CutPrefix(after, value.Format(field))
		}
		if matches {
			rest, separator = after, ", "
		} else if !value.IsEmpty(field) {
			return text, false
		}
	}
	return strings.CutPrefix(rest, "}")
}

func (d *Definition) isEnvelope(t reflect.Type) bool {
	return slices.ContainsFunc(d.networks, func(n *network) bool { return n.envelopes(d.initial[0]).Type().Elem() == t })
}

func fieldText(f reflect.StructField, v reflect.Value) string {
	return value.Name(f.Name) + ": " + value.Format(v)
}
