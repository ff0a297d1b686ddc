package machine

// This file shortens the messages in a counterexample. A model often has one struct for all kinds of message, of
// whose fields each kind uses a few.

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// usage finds out which fields each kind of message uses, so that reports can omit the others. A kind uses a field if
// some message of that kind sets it, or if another value in it changes a step or a property. The second test finds the
// zeros that have a meaning: node 0, term 0, or a field that the sender forgot to set.
//
// Both tests run on the behaviour that is shown, and on seeded random walks.
type usage struct {
	d      *Definition
	drop   droppedGuard
	net    *network
	codec  *value.Codec // of a body
	kind   []int        // the index sequence of the field that holds the kind; nil if all messages are of one kind
	fields [][]int      // the index sequences of the fields, in which a record is replaced by its own fields
	used   usedFields
	worker *Worker
}

// usedFields holds the fields that each kind of message uses.
type usedFields map[kindField]bool

// kindField is one field in one kind of message.
type kindField struct {
	kind string
	path string // of a field that is no record
}

func fieldOf(kind string, index []int) kindField { return kindField{kind, fmt.Sprint(index)} }

// leafFields lists the index sequences of the fields of a record and of its nested records. Each begins with prefix.
func leafFields(t reflect.Type, prefix []int) (all [][]int) {
	for f, field := range value.Fields(reflect.Zero(t)) {
		index := append(slices.Clip(prefix), f.Index[0])
		if value.IsRecord(field) && field.NumField() > 0 {
			all = append(all, leafFields(f.Type, index)...)
		} else {
			all = append(all, index)
		}
	}
	return all
}

// pathState is an encoded state of a behaviour, and the message that the step to it received, if any.
type pathState struct {
	state    string
	received *report.Envelope
}

// Limits of the effort. A probe tries other values in all unused fields of one message in one state.
const (
	usageWalks, usageSteps = 32, 64
	probesOfKind           = 12  // on the walks
	probesOfWalks          = 150 // since a field that is taken for the kind may have many values
	probedSteps            = 200 // at the end of the behaviour
)

// newUsage returns nil if the messages are not shown field by field.
func newUsage(d *Definition, drop droppedGuard, n *network) *usage {
	body := n.envelopes(d.initial[0]).Type().Elem().Field(bodyField).Type
	codec, err := value.Compile(body)
	if err != nil || !value.IsRecord(reflect.Zero(body)) {
		return nil
	}
	u := &usage{d: d, drop: drop, net: n, codec: codec, kind: KindField(body), fields: leafFields(body, nil), used: usedFields{}}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.sampled[drop] == nil {
		u.sample()
		n.sampled[drop] = u.used
	}
	u.used = maps.Clone(n.sampled[drop])
	return u
}

// KindField finds the field that tells the kinds of messages apart: one with a name such as Kind or MsgType, or else the
// first string or integer of a named type. An Actor is never the kind.
func KindField(body reflect.Type) (index []int) {
	for _, f := range reflect.VisibleFields(body) {
		zero := reflect.Zero(f.Type)
		isText, isNumber := f.Type.Kind() == reflect.String, zero.CanInt() || zero.CanUint()
		if !isText && !isNumber || f.Type.Name() == actorType {
			continue
		}
		name := strings.ToLower(f.Name)
		if strings.HasSuffix(name, "kind") || strings.HasSuffix(name, "type") || name == "typ" || name == "tag" {
			return f.Index
		}
		if index == nil && (isText || f.Type.PkgPath() != "") {
			index = f.Index
		}
	}
	return index
}

func (u *usage) kindOf(body reflect.Value) string {
	if u.kind == nil {
		return ""
	}
	for _, i := range u.kind {
		body = value.Field(body, i)
	}
	return value.Format(body)
}

// bodies returns the messages in flight in an encoded state, and notes the fields that they set.
func (u *usage) bodies(state string) (list []reflect.Value) {
	for _, e := range u.net.envelopes(u.d.Decode(stringBytes(state))).Seq2() {
		body := e.Field(bodyField)
		kind := u.kindOf(body)
		for _, index := range u.fields {
			holdsKind := len(index) <= len(u.kind) && slices.Equal(index, u.kind[:len(index)])
			if !value.IsEmpty(value.FieldAt(body, index)) || holdsKind {
				u.used[fieldOf(kind, index)] = true
			}
		}
		list = append(list, body)
	}
	return list
}

// try calls f with a worker, and reports whether the model did not panic.
func (u *usage) try(f func(*Worker)) (ok bool) {
	if u.worker == nil {
		u.worker = u.d.NewWorker()
		u.worker.dropped, u.worker.skipsArgs = u.drop, true
	}
	defer func() {
		if ok = recover() == nil; !ok {
			u.worker = nil
		}
	}()
	f(u.worker)
	return true
}

// sample takes the random walks, and then probes some of the messages that they received.
func (u *usage) sample() {
	type delivery struct {
		state string
		body  reflect.Value
	}
	var deliveries []delivery
	random := rand.New(rand.NewPCG(1, 1))
	for range usageWalks {
		state := u.d.starts[random.IntN(len(u.d.starts))]
		for range usageSteps {
			bodies := u.bodies(state)
			next, ok := u.randomStep(state, random)
			if !ok {
				break
			}
			if i := indexOfBody(bodies, next.received); i >= 0 {
				deliveries = append(deliveries, delivery{state, bodies[i]})
			}
			state = next.state
		}
	}
	random.Shuffle(len(deliveries), func(i, j int) { deliveries[i], deliveries[j] = deliveries[j], deliveries[i] })
	probes, total := map[string]int{}, 0
	for _, d := range deliveries {
		if kind := u.kindOf(d.body); probes[kind] < probesOfKind && total < probesOfWalks {
			probes[kind]++
			total++
			u.probe(d.state, d.body)
		}
	}
}

// randomStep prefers steps that receive a message, since walks on a lossy network would seldom get far otherwise.
func (u *usage) randomStep(state string, random *rand.Rand) (next pathState, ok bool) {
	const weightOfReceiving = 4
	total := 0
	ok = u.try(func(w *Worker) {
		w.Next(stringBytes(state), func(s *Step) {
			if s.Bound > 0 || string(s.State) == state {
				return
			}
			received, weight := u.d.rules[s.Action].received, 1
			if received != nil {
				weight = weightOfReceiving
			}
			total += weight
			if random.IntN(total) < weight {
				next = pathState{state: string(s.State)}
				if received != nil {
					next.received = new(received(s.argument))
				}
			}
		})
	})
	return next, ok && total > 0
}

func indexOfBody(bodies []reflect.Value, e *report.Envelope) int {
	return slices.IndexFunc(bodies, func(body reflect.Value) bool { return e != nil && value.Format(body) == e.Body })
}

// shortBodies maps the text of each message of a behaviour to its text without unused fields.
func (u *usage) shortBodies(path []pathState) map[string]string {
	bodies := make([][]reflect.Value, len(path))
	for n, s := range path {
		bodies[n] = u.bodies(s.state)
	}
	last := len(path) - 1
	for n := max(0, last-probedSteps); n < last; n++ {
		if i := indexOfBody(bodies[n], path[n+1].received); i >= 0 {
			u.probe(path[n].state, bodies[n][i])
		}
	}
	short := map[string]string{}
	for _, body := range bodies[last] { // A violated property may have read any of these.
		if text := value.Format(body); short[text] == "" {
			short[text] = text
			u.probe(path[last].state, body)
		}
	}
	for _, body := range slices.Concat(bodies...) {
		short[value.Format(body)] = "{" + u.usedText(u.kindOf(body), body, nil) + "}"
	}
	return short
}

// usedText lists the used fields of the record at an index sequence of a message.
func (u *usage) usedText(kind string, record reflect.Value, prefix []int) string {
	var parts []string
	for f, field := range value.Fields(record) {
		index := append(slices.Clip(prefix), f.Index[0])
		if u.used[fieldOf(kind, index)] {
			parts = append(parts, fieldText(f, field))
		} else if !value.IsRecord(field) {
			continue
		} else if nested := u.usedText(kind, field, index); nested != "" {
			parts = append(parts, value.Name(f.Name)+": {"+nested+"}")
		}
	}
	return strings.Join(parts, ", ")
}

// probe notes the fields of a message in which another value changes what happens in a state.
func (u *usage) probe(state string, body reflect.Value) {
	kind, expected := u.kindOf(body), map[string]bool(nil)
	for _, index := range u.fields {
		key := fieldOf(kind, index)
		if u.used[key] {
			continue
		}
		if expected == nil {
			expected = u.results(state, body, body)
		}
		u.used[key] = slices.ContainsFunc(value.Variants(value.FieldAt(body, index).Type()), func(other reflect.Value) bool {
			changed := reflect.New(body.Type()).Elem()
			changed.Set(body)
			value.FieldAt(changed, index).Set(other)
			got := u.results(state, body, changed)
			return got == nil || !maps.Equal(got, expected)
		})
	}
}

// results returns the verdicts on a state and the steps from it, if the messages with one body had another. In the
// successors, such messages get their body back. It returns nil if the model panics.
func (u *usage) results(state string, body, changed reflect.Value) map[string]bool {
	results := map[string]bool{}
	ok := u.try(func(w *Worker) {
		from := u.replace(stringBytes(state), body, changed)
		results[fmt.Sprint(w.Check(from))] = true
		w.Next(from, func(s *Step) {
			result := fmt.Sprint(s.Action, s.Bound, s.Violated, s.Reached)
			if s.Bound == 0 || s.Unsafe {
				result += string(u.replace(s.State, changed, body))
			}
			results[result] = true
		})
	})
	if !ok {
		return nil
	}
	return results
}

// replace returns an encoded state in which the messages with one body have another.
func (u *usage) replace(state []byte, old, body reflect.Value) []byte {
	var scratch value.Scratch
	encode := func(v reflect.Value) []byte { return scratch.Append(nil, u.codec, v.Addr().UnsafePointer()) }
	s, wanted := u.d.Decode(state), encode(old)
	for _, e := range u.net.envelopes(s).Seq2() {
		if bytes.Equal(encode(e.Field(bodyField)), wanted) {
			e.Field(bodyField).Set(body)
		}
	}
	return u.d.Encode(s)
}
