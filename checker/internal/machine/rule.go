package machine

// This file has the part of an action that does not depend on the types of its state and argument. action.go has the
// rest, which is compiled again for each model. Arguments therefore pass through here as unsafe pointers to values of
// Rule.argumentType.

import (
	"reflect"
	"strings"
	"sync/atomic"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Rule is an action with its types erased. Once its definition is built, only ruleSightings and the list of arguments change.
type Rule struct {
	owner *Definition
	name  string
	id    int      // its index in owner.rules, and its contract.ActionID
	site  callSite // of its declaration, for warnings
	// typed has the user's functions. It is not embedded, since each model.Rule[S] would get copies of its methods.
	typed  typedAction
	guards []string // their names; typed has the functions, in the same order

	// A variant of an action, such as the repeated delivery of a message, shares its guards and properties. main is the
	// action itself, unless it is a variant.
	main, variant *Rule
	// received returns the message that a step receives. It is nil if the action receives none.
	received func(argument unsafe.Pointer) report.Envelope
	refusal  Refusal // what happens to a message that the action refuses

	ruleArguments
	ruleFairness
	ruleCaching
	ruleSightings
}

// ruleCaching lets a search take the steps of an actor from its cache. It is zero for an ordinary action.
type ruleCaching struct {
	role   Role
	group  *Group  // the actors that may take the action
	handle Handler // computes a step from one node
	// firstEffect is where the effects of a Local action begin in each node's part.local.
	firstEffect int
}

// ruleSightings records what searches have seen an action do, for warnings. Any worker may set it, and none clears it.
type ruleSightings struct {
	refused         atomic.Uint32 // the kinds of network on which it has refused a message: refusedInBag and so on
	unmonitored     atomic.Bool   // it has changed a monitored node, or sent for one, unseen by the monitor
	broadcastsAlone atomic.Bool   // it has broadcast to a role without other nodes
}

// filterBit stands for the action in a set of 64 bits. Actions may share a bit, so only a clear bit is conclusive.
func (r *Rule) filterBit() uint64 { return 1 << (r.id & 63) }

// typedAction is what a Rule needs of an action[S, P].
type typedAction interface {
	// addGuard reports whether the guard has a suitable type, and stepProperty returns nil if holds has not.
	addGuard(guard any) bool
	stepProperty(holds any) func(before, after State, argument unsafe.Pointer) bool
	// allows evaluates one guard.
	allows(guard int, s State, argument unsafe.Pointer) bool
	// arguments returns the encodings of the arguments that depend on the state.
	arguments(w *Worker) []string
	// bind returns a function that emits the action's steps from a worker's state.
	bind(w *Worker, id contract.ActionID) func()
}

// newRule adds an action. If it has fixed arguments, list points to an array of them. Otherwise fixed is -1.
func (d *Definition) newRule(name string, typ reflect.Type, list unsafe.Pointer, fixed int, actor func(unsafe.Pointer) int) *Rule {
	d.mustBeOpen(name)
	r := &Rule{
		owner: d, name: name, id: len(d.rules), site: currentSite(),
		argumentType: typ, fixedArguments: fixed, hasActor: actor != nil, actor: actor, numbers: map[string]uint32{},
	}
	r.main = r
	d.rules = append(d.rules, r)
	var err error
	if r.codec, err = value.Compile(typ); err != nil {
		d.Fail("the argument of %s: %w", name, err)
	}
	for i := range fixed {
		r.arguments = append(r.arguments, unsafe.Add(list, uintptr(i)*typ.Size()))
		if r.hasActor {
			d.NameActors(actor(r.arguments[i]) + 1)
		}
	}
	return r
}

// cached reports whether a search takes the action's steps from the cache. A guard reads the whole state.
func (r *Rule) cached() bool { return r.role != uncached && len(r.guards) == 0 }

// Consumes reports whether a step takes its argument from a network, unless that delivers a message any number of times.
func (r *Rule) Consumes() bool { return r.received != nil && r.main == r }

// takesFor reports whether an actor may take the action.
func (r *Rule) takesFor(actor int) bool { return r.group == nil || r.group.Has(actor) }

// Name returns the name of the action.
func (r *Rule) Name() string { return r.name }

// namesOf lists the names of the actions that is selects, or of all if it is nil.
func namesOf(rules []*Rule, is func(*Rule) bool) string {
	var names []string
	for _, r := range rules {
		if is == nil || is(r) {
			names = append(names, r.name)
		}
	}
	return strings.Join(names, ", ")
}

// Owner returns the definition that has the action.
func (r *Rule) Owner() *Definition { return r.owner }

// AddGuard adds a named precondition.
func (r *Rule) AddGuard(name string, guard any) {
	r.owner.mustBeOpen(name)
	if !r.typed.addGuard(guard) {
		r.owner.Fail("guard %s of %s has type %T: want func(*%s) bool or func(*%[4]s, %s) bool", name, r.name, guard, r.owner.typ, r.argumentType)
	}
	r.guards = append(r.guards, name)
	if r.variant != nil {
		r.variant.typed.addGuard(guard)
		r.variant.guards = r.guards
	}
}

// SetVariant makes the guards and properties that are added later apply to another action with the same argument type.
func (r *Rule) SetVariant(variant *Rule) { r.variant, variant.main = variant, r }

// AddStepProperty adds a property of the action's steps, of the kind Always or Sometimes.
func (r *Rule) AddStepProperty(name string, kind contract.PropertyKind, holds any) {
	f := r.typed.stepProperty(holds)
	if f == nil {
		r.owner.Fail("property %s of %s has type %T: want func(before, after *%s) bool, which may also take a %s", name, r.name, holds, r.owner.typ, r.argumentType)
	}
	doc := "it must hold of every step of "
	if kind == contract.Sometimes {
		doc = "it must hold of some step of "
	}
	r.owner.AddProperty(Property{Name: name, Kind: kind, Doc: doc + r.name, rule: r, ofRule: f})
}
