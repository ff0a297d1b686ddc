package machine

// This file warns of functions that wait for the messages of a duplicating network to leave.
//
// A duplicating network without order keeps every delivered message. A function may read it as the history of all that
// were sent. One that takes them to be in flight waits in vain for them to leave. The audit tells these apart by calling
// the function with fewer or other messages, since the reader of a history depends on their contents or their exact number.

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// keptSample is the number of states in which a large model's functions are tried.
const keptSample = 512

// keptAudit tries the functions of a model with other contents of one network.
type keptAudit struct {
	d        *Definition
	network  *network
	worker   *Worker
	states   []string        // in the plain encoding
	messages []reflect.Value // the result of someMessages
}

// messageEdit returns a list of envelopes in place of another, which it may modify.
type messageEdit func(envelopes reflect.Value) reflect.Value

// checkKeptMessages tests the properties and bounds against each network that may keep its messages.
func (a *audit) checkKeptMessages(f *findings, distinct uint64) {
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
		k.worker.skipsArgs = true
		if distinct <= smallModel {
			most = smallModel
		}
		for _, state := range a.sample.list(most) {
			k.states = append(k.states, string(w.plainOf(stringBytes(state))))
		}
		if slices.ContainsFunc(k.states, k.mayEmpty) {
			continue
		}
		for _, name := range k.assumingInFlight(a.Selected) {
			f.warn(Warning{
				Name:    "kept messages in " + name,
				Finding: fmt.Sprintf("%s depends on the network becoming empty or shorter, but %s", name, stays),
				Remedy:  "add an initial state without Duplicating",
			})
		}
	}
}

// mayEmpty reports whether the faults of a state let messages leave the network.
func (k *keptAudit) mayEmpty(state string) bool {
	return k.network.faults(k.d.Decode(stringBytes(state))) != Faults{Duplicating: true}
}

// assumingInFlight returns the properties and bounds that take the messages to be in flight.
func (k *keptAudit) assumingInFlight(selected contract.PropSet) (names []string) {
	for i, p := range k.d.properties {
		// A goal that is not reached fails by itself.
		if selected.Has(i) && p.Kind != contract.Sometimes && k.isPostponed(k.asInvariant(&p)) {
			names = append(names, p.Name)
		}
	}
	for _, p := range k.d.liveness {
		for i, atom := range k.d.atoms {
			negated := func(s State) bool { return !atom.holds(s) }
			isPremise, isGoal := p.P>>i&1 == 1, p.Q>>i&1 == 1
			if isPremise && k.hasFixedLimit(negated, k.excused(negated)) || isGoal && k.isPostponed(atom.holds) {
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

// asInvariant applies a property of steps to a step that changes nothing, with some argument of its action.
func (k *keptAudit) asInvariant(p *Property) func(State) bool {
	switch {
	case p.State != nil:
		return p.State
	case p.Step != nil:
		return func(s State) bool { return p.Step(s, s) }
	}
	var argument State
	for i := 0; i < len(k.states) && argument == nil; i++ {
		k.worker.Next(stringBytes(k.states[i]), func(s *Step) {
			if k.d.rules[s.Action].main == p.rule {
				argument = p.rule.copyOf(s.argument).UnsafePointer()
			}
		})
	}
	return func(s State) bool { return argument == nil || p.ofRule(s, s, argument) }
}

// isExcused reports whether a claim holds in a state only because of its messages.
func (k *keptAudit) isExcused(claim func(State) bool, state string) bool {
	return !k.holds(claim, state, firstMessages(0)) && k.holds(claim, state, unchanged)
}

// excused returns the states in which a claim is excused.
func (k *keptAudit) excused(claim func(State) bool) []string {
	return slices.DeleteFunc(slices.Clone(k.states), func(state string) bool { return !k.isExcused(claim, state) })
}

// isPostponed reports whether messages excuse a claim that their deliveries are meant to make true. No delivery
// changes that something was sent.
func (k *keptAudit) isPostponed(claim func(State) bool) bool {
	excused := k.excused(claim)
	counts := k.hasFixedLimit(claim, excused)
	readsFields := slices.ContainsFunc(excused, func(state string) bool { return !k.holds(claim, state, onlyKinds) })
	if len(excused) == 0 || readsFields && !counts {
		return false
	}
	recovers, stays := k.deliverAll(claim, excused)
	return (counts || stays) && (recovers || k.needsAgreement(claim, excused))
}

// hasFixedLimit reports whether one number of messages excuses a claim in all of some states, whichever they are.
func (k *keptAudit) hasFixedLimit(claim func(State) bool, excused []string) bool {
	const mostLimit = 64
	limit := 0
	for _, state := range excused[:min(len(excused), keptSample)] {
		least := 1
		for least < mostLimit && !k.holds(claim, state, firstMessages(least)) {
			least++
		}
		isNoExcuse := func(e reflect.Value) bool { return !k.holds(claim, state, copiesOf(e)) }
		if limit > 0 && least != limit || slices.ContainsFunc(k.someMessages(), isNoExcuse) {
			return false
		}
		limit = least
	}
	return limit > 0
}

// someMessages returns distinct envelopes of the states.
func (k *keptAudit) someMessages() []reflect.Value {
	const most = 32
	if k.messages != nil {
		return k.messages
	}
	seen := map[string]bool{}
	for _, state := range k.states[:min(len(k.states), keptSample)] {
		for _, e := range k.network.envelopes(k.d.Decode(stringBytes(state))).Seq2() {
			if text := value.Format(e); !seen[text] && len(seen) < most {
				seen[text], k.messages = true, append(k.messages, e)
			}
		}
	}
	return k.messages
}

// deliverAll follows deliveries from some states. It reports whether one makes a claim true without any message, and
// whether the claim stays excused in a state where none has any more effect.
func (k *keptAudit) deliverAll(claim func(State) bool, excused []string) (recovers, stays bool) {
	visited := map[string]bool{}
	for _, state := range excused {
		for !visited[state] && len(visited) < smallModel && k.isExcused(claim, state) {
			visited[state] = true
			next, settled := state, true
			k.worker.Next(stringBytes(state), func(s *Step) {
				if k.d.rules[s.Action].received == nil || string(s.State) == state {
					return
				}
				settled = false
				if s.Bound == 0 {
					next = string(s.State)
					recovers = recovers || k.holds(claim, next, firstMessages(0))
				}
			})
			state, stays = next, stays || settled
		}
	}
	return recovers, stays
}

// needsAgreement reports whether a claim holds without messages in each of some states, once all nodes of a role equal any one.
func (k *keptAudit) needsAgreement(claim func(State) bool, excused []string) bool {
	return k.d.system != nil && slices.ContainsFunc(k.d.system.groups, func(g *Group) bool {
		for i := range g.Count {
			withEqualNodes := func(s State) bool {
				nodes := value.Field(k.d.value(s), g.field)
				copiesOf(nodes.Index(i))(nodes)
				return claim(s)
			}
			if slices.ContainsFunc(excused, func(state string) bool { return !k.holds(withEqualNodes, state, firstMessages(0)) }) {
				return false
			}
		}
		return true
	})
}

// cutsByCount reports whether a bound excludes a step only for the number of its messages, on any link or of any kind.
func (k *keptAudit) cutsByCount(bound int) (cuts bool) {
	for _, state := range k.states {
		k.worker.Next(stringBytes(state), func(s *Step) {
			if s.Bound == bound+1 && !cuts {
				within, after := k.d.bounds[bound].holds, string(s.State)
				cuts = k.holds(within, after, firstMessages(0)) && !k.holds(within, after, onlyKinds)
			}
		})
	}
	return cuts
}

// holds evaluates a function after an edit of a state. A panic counts as false, since it may rely on the original messages.
func (k *keptAudit) holds(f func(State) bool, state string, edit messageEdit) bool {
	s := k.d.Decode(stringBytes(state))
	envelopes := k.network.envelopes(s)
	envelopes.Set(edit(envelopes))
	defer func() { _ = recover() }()
	return f(s)
}

func unchanged(envelopes reflect.Value) reflect.Value { return envelopes }

// firstMessages keeps only that many messages.
func firstMessages(most int) messageEdit {
	return func(envelopes reflect.Value) reflect.Value {
		n := min(most, envelopes.Len())
		return envelopes.Slice3(0, n, n)
	}
}

// copiesOf replaces each item by the given one.
func copiesOf(one reflect.Value) messageEdit {
	return func(list reflect.Value) reflect.Value {
		for _, item := range list.Seq2() {
			item.Set(one)
		}
		return list
	}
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
