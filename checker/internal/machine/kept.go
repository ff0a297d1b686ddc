package machine

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// A duplicating network without order keeps every delivered message. A function may read it as the history of all that
// were sent. One that takes them to be in flight waits in vain for them to leave. The audit tells these apart by calling
// the function with fewer or other messages, since the reader of a history depends on their contents or their exact number.

// keptSample is the number of states in which a large model's functions are tried.
const keptSample = 512

// keptAudit tries the functions of a model with other contents of one network.
type keptAudit struct {
	d       *Definition
	network *network
	worker  *Worker
	states  []string // in the plain encoding
}

// messageEdit returns a list of envelopes in place of another, which it may modify.
type messageEdit func(envelopes reflect.Value) reflect.Value

// call is a function with its arguments, to whose network it applies an edit first.
type call func(messageEdit) bool

func (a *audit) accountForKept(f *findings, distinct uint64) {
	d := a.setup.d
	for _, n := range d.networks {
		mayKeep := slices.ContainsFunc(d.initial, func(s State) bool { return n.faults(s).keepsDelivered() })
		if !mayKeep || !a.seesNetwork() && len(d.atoms) == 0 {
			continue
		}
		const stays = "delivered messages stay in a Duplicating network without FIFO, so Len and All include them"
		if !slices.Contains(f.assumptions, stays) {
			f.assumptions = append(f.assumptions, stays)
		}
		k, w, most := &keptAudit{d: d, network: n, worker: d.NewWorker()}, a.setup.newWorker(), keptSample
		k.worker.unnumbered = true
		if distinct <= smallModel {
			most = smallModel
		}
		for _, state := range a.sample.list(most) {
			k.states = append(k.states, string(w.plainOf(stringBytes(state))))
		}
		if slices.ContainsFunc(k.states, k.mayEmpty) {
			continue
		}
		for _, name := range k.awaiting(a.Selected) {
			f.warn(Warning{
				Name:    "kept messages in " + name,
				Finding: fmt.Sprintf("%s depends on the network becoming empty or shorter, but %s", name, stays),
				Remedy:  "add an initial state without Duplicating",
			})
		}
	}
}

func (k *keptAudit) mayEmpty(state string) bool {
	return k.network.faults(k.d.Decode(stringBytes(state))) != Faults{Duplicating: true}
}

// awaiting returns the properties and bounds that take the messages to be in flight.
func (k *keptAudit) awaiting(selected contract.PropSet) (names []string) {
	for i, p := range k.d.properties {
		switch {
		case !selected.Has(i) || p.Kind == contract.Sometimes: // a goal that is not reached fails by itself
		case p.State != nil && (hasFixedLimit(k.inStates(p.State)) || k.excusesSettledState(p.State)),
			p.State == nil && hasFixedLimit(k.inSteps(&p)):
			names = append(names, p.Name)
		}
	}
	for _, p := range k.d.liveness {
		for i, atom := range k.d.atoms {
			if (p.P|p.Q)>>i&1 == 1 && hasFixedLimit(k.inStates(atom.holds)) {
				names = append(names, p.Name)
			}
		}
	}
	for i, b := range k.d.bounds {
		if k.cutsByCount(i) {
			names = append(names, b.name)
		}
	}
	return slices.Compact(names)
}

// hasFixedLimit reports whether the result of a function changes at one number of messages, whichever they are.
func hasFixedLimit(calls []call) bool {
	const mostLimit = 64
	limit := 0
	for _, c := range calls {
		actual := c(unchanged)
		if c(firstMessages(0)) == actual {
			continue
		}
		least := 1
		for least < mostLimit && c(firstMessages(least)) != actual {
			least++
		}
		if limit > 0 && least != limit || c(blanked) != actual {
			return false
		}
		limit = least
	}
	return limit > 0
}

// excusesSettledState reports whether an invariant waits for some kinds of message: deliveries can make it true without
// them, but it also needs them in a state where no delivery has any more effect.
func (k *keptAudit) excusesSettledState(invariant func(State) bool) bool {
	var recovers, stays bool
	isExcused := func(state string) bool { return !k.inState(invariant, state)(firstMessages(0)) }
	visited := map[string]bool{}
	for _, state := range k.states {
		for !visited[state] && len(visited) < smallModel && isExcused(state) && k.inState(invariant, state)(unchanged) {
			visited[state] = true
			if !k.inState(invariant, state)(onlyKinds) {
				return false
			}
			next, settled := state, true
			k.worker.Next(stringBytes(state), func(s *Step) {
				if k.d.rules[s.Action].received == nil || string(s.State) == state {
					return
				}
				if settled = false; s.Bound == 0 {
					next = string(s.State)
					recovers = recovers || !isExcused(next)
				}
			})
			state, stays = next, stays || settled
		}
	}
	return recovers && stays
}

// cutsByCount reports whether a bound excludes a step only for the number of its messages, on any link or of any kind.
func (k *keptAudit) cutsByCount(bound int) (cuts bool) {
	for _, state := range k.states {
		k.worker.Next(stringBytes(state), func(s *Step) {
			if s.Bound == bound+1 && !cuts {
				within := k.inState(k.d.bounds[bound].holds, string(s.State))
				cuts = within(firstMessages(0)) && !within(onlyKinds)
			}
		})
	}
	return cuts
}

func (k *keptAudit) inStates(holds func(State) bool) (calls []call) {
	for _, state := range k.states {
		calls = append(calls, k.inState(holds, state))
	}
	return calls
}

func (k *keptAudit) inState(holds func(State) bool, state string) call {
	return withoutPanic(func(edit messageEdit) bool { return holds(k.edited(state, edit)) })
}

func (k *keptAudit) inSteps(p *Property) (calls []call) {
	for _, before := range k.states[:min(len(k.states), keptSample)] {
		k.worker.Next(stringBytes(before), func(s *Step) {
			holds, after := p.Step, string(s.State)
			if p.rule == k.d.rules[s.Action].main && !s.ignored {
				argument := p.rule.copyOf(s.argument).UnsafePointer()
				holds = func(before, after State) bool { return p.ofRule(before, after, argument) }
			}
			if holds != nil && s.Bound == 0 {
				calls = append(calls, withoutPanic(func(edit messageEdit) bool { return holds(k.edited(before, edit), k.edited(after, edit)) }))
			}
		})
	}
	return calls
}

// withoutPanic takes a panic for false. A function may rely on messages that an edit has removed.
func withoutPanic(c call) call {
	return func(edit messageEdit) bool {
		defer func() { _ = recover() }()
		return c(edit)
	}
}

func (k *keptAudit) edited(state string, edit messageEdit) State {
	s := k.d.Decode(stringBytes(state))
	envelopes := k.network.envelopes(s)
	envelopes.Set(edit(envelopes))
	return s
}

func unchanged(envelopes reflect.Value) reflect.Value { return envelopes }

func firstMessages(most int) messageEdit {
	return func(envelopes reflect.Value) reflect.Value {
		n := min(most, envelopes.Len())
		return envelopes.Slice3(0, n, n)
	}
}

// blanked leaves only the number of messages.
func blanked(envelopes reflect.Value) reflect.Value {
	envelopes.Clear()
	return envelopes
}

// onlyKinds leaves the sender, the receiver and the kind of each message.
func onlyKinds(envelopes reflect.Value) reflect.Value {
	for _, e := range envelopes.Seq2() {
		body := e.Field(bodyField)
		bare := reflect.New(body.Type()).Elem()
		if body.Kind() == reflect.String {
			continue
		}
		if body.Kind() == reflect.Struct && KindField(body.Type()) != nil {
			kind := KindField(body.Type())
			value.FieldAt(bare, kind).Set(value.FieldAt(body, kind))
		}
		body.Set(bare)
	}
	return envelopes
}
