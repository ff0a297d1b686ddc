package machine

import (
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Rule is an action with its types erased.
type Rule struct {
	owner *Definition
	name  string
	id    int
	typ   reflect.Type // the argument's type
	// listed is the number of arguments if they do not depend on the state, and otherwise -1.
	listed       int
	actors       bool
	fair, strong bool
	inProcess    bool // it is fair together with other actions
	scope        Scope
	refusal      Refusal
	declared     place
	// chosen is set if a user's function lists the arguments, and unordered if their order varies.
	chosen, unordered bool
	guards            []string
	// If role is set, a search caches the results of handle. firstLocal is an index of part.local.
	role       Role
	group      *Group
	handle     Handler
	firstLocal int
	bit        uint64 // stands for the action in a set, and for every 64th other one
	// A variant of an action shares its guards and properties. main is the action itself, unless it is a variant.
	main, variant *Rule
	// received, if set, returns the message that a step receives.
	received func(argument unsafe.Pointer) report.Envelope
	actor    func(argument unsafe.Pointer) int // if actors is set
	typed    typed                             // not embedded, since each model.Rule[S] would get copies of its methods
	codec    *value.Codec                      // of the argument

	// These record what searches have seen: where the action has refused a message, and which warnings it has.
	refused                      atomic.Uint32
	unmonitored, broadcastsAlone atomic.Bool

	// Arguments that depend on the state are numbered as they appear.
	mu      sync.RWMutex
	values  []unsafe.Pointer
	numbers map[string]uint32
}

// typed is implemented by action.
type typed interface {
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

// None is the argument of an action that has none.
type None struct{}

// newRule adds an action. listed is as in Rule, and the arguments are then in an array at list.
func (d *Definition) newRule(name string, typ reflect.Type, list unsafe.Pointer, listed int, actor func(unsafe.Pointer) int) *Rule {
	d.change(name)
	r := &Rule{owner: d, name: name, typ: typ, listed: listed, actors: actor != nil, actor: actor, numbers: map[string]uint32{}}
	r.declared = here()
	r.id, r.bit = len(d.rules), 1<<(len(d.rules)%64)
	d.rules, r.main = append(d.rules, r), r
	var err error
	if r.codec, err = value.Compile(typ); err != nil {
		d.Fail("the argument of %s: %w", name, err)
	}
	for i := range listed {
		r.values = append(r.values, unsafe.Add(list, uintptr(i)*typ.Size()))
		if r.actors {
			d.NameActors(actor(r.values[i]) + 1)
		}
	}
	return r
}

// actorOf returns the actor that takes a step, or -1.
func (r *Rule) actorOf(argument unsafe.Pointer) int {
	if !r.actors {
		return -1
	}
	return r.actor(argument)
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

// Type returns the type of the action's argument, or nil if it has none.
func (r *Rule) Type() reflect.Type {
	if r.typ == reflect.TypeFor[None]() {
		return nil
	}
	return r.typ
}

// Listed returns the number of the action's arguments, or -1 if they depend on the state.
func (r *Rule) Listed() int { return r.listed }

// Argument returns a copy of the argument of a step.
func (r *Rule) Argument(number uint32) reflect.Value {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.scope == PerLink {
		number >>= senderBits
	}
	return r.copyOf(r.values[number]).Elem()
}

// copyOf returns a pointer to a deep copy of an argument.
func (r *Rule) copyOf(argument unsafe.Pointer) reflect.Value {
	own := reflect.New(r.typ)
	own.Elem().Set(reflect.NewAt(r.typ, argument).Elem())
	new(value.Scratch).Detach(r.codec, own.UnsafePointer())
	return own
}

// committer returns the function that emits a worker's step with an argument that depends on the state.
//
//go:noinline
func (r *Rule) committer(w *Worker, id contract.ActionID) func(argument unsafe.Pointer) {
	known := map[string]uint32{}
	var encoded []byte
	return func(argument unsafe.Pointer) {
		n, ok := uint32(0), w.unnumbered
		if !ok {
			encoded = w.scratch.Append(encoded[:0], r.codec, argument)
			n, ok = known[string(encoded)]
		}
		if !ok {
			n = r.number(encoded)
			known[string(encoded)] = n
		}
		w.commit(id, n, r.actorOf(argument), argument)
	}
}

func (r *Rule) number(encoded []byte) uint32 {
	r.mu.Lock()
	defer r.mu.Unlock()
	n, ok := r.numbers[string(encoded)]
	if !ok {
		p := reflect.New(r.typ).UnsafePointer()
		new(value.Scratch).Decode(encoded, r.codec, p)
		n, r.values = uint32(len(r.values)), append(r.values, p)
		if r.scope == PerLink {
			n = n<<senderBits | uint32(min(uint(r.received(p).From), otherSenders))
		}
		r.numbers[string(encoded)] = n
	}
	return n
}

// Label returns the name of a step, such as Put(a).
func (r *Rule) Label(number uint32) string { return r.label(r.Argument(number)) }

func (r *Rule) label(arg reflect.Value) string {
	if r.Type() == nil {
		return r.name
	}
	text := value.Format(arg)
	if value.IsRecord(arg) {
		text = strings.TrimSuffix(strings.TrimPrefix(text, "{"), "}")
	}
	return r.name + "(" + text + ")"
}

// AddGuard adds a named precondition.
func (r *Rule) AddGuard(name string, guard any) {
	r.owner.change(name)
	if !r.typed.addGuard(guard) {
		r.owner.Fail("guard %s of %s has type %T: want func(*%s) bool or func(*%[4]s, %s) bool", name, r.name, guard, r.owner.typ, r.typ)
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
		r.owner.Fail("property %s of %s has type %T: want func(before, after *%s) bool, which may also take a %s", name, r.name, holds, r.owner.typ, r.typ)
	}
	doc := "it must hold of every step of "
	if kind == contract.Sometimes {
		doc = "it must hold of some step of "
	}
	r.owner.AddProperty(Property{Name: name, Kind: kind, Doc: doc + r.name, rule: r, ofRule: f})
}
