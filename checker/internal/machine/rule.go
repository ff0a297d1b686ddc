package machine

import (
	"reflect"
	"strings"
	"sync"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
	"github.com/quorate/quorate/checker/report"
)

// Rule is an action with its argument type erased.
type Rule[S any] struct {
	owner *Definition[S]
	name  string
	typ   reflect.Type // the argument's type
	// listed is the number of arguments if they do not depend on the state, and otherwise -1.
	listed       int
	actors       bool
	fair, strong bool
	guards       []string
	// A variant of an action shares its guards and properties. main is the action itself, unless it is a variant.
	main, variant *Rule[S]
	// received, if set, returns the message that a step receives.
	received     func(argument unsafe.Pointer) report.Envelope
	addGuard     func(any) bool
	stepProperty func(any) func(before, after *S, argument unsafe.Pointer) bool
	actor        func(argument unsafe.Pointer) int // if actors is set
	// allows evaluates one guard.
	allows func(guard int, s *S, argument unsafe.Pointer) bool
	// bind returns a function that emits the action's steps from a worker's state.
	bind func(w *Worker[S], id contract.ActionID) func()
	// argument returns the argument that a step's number stands for.
	argument func(uint32) reflect.Value
}

// None is the argument of an action that has none.
type None struct{}

// Arguments are the values that an action may be taken with: List, or the result of Choose.
type Arguments[S, P any] struct {
	List   []P
	Choose func(*S) []P
	// Actor, if set, returns the actor that takes the step.
	Actor func(*P) int
	// Received, if set, returns the message that the step receives.
	Received func(*P) report.Envelope
	// Positions and At, if set, replace Choose and the step, except under Worker.HeadsOnly. At gets the index of its
	// argument, so equal arguments may have different successors.
	Positions func(*S) []P
	At        func(*S, int) bool
}

// AddRule adds an action.
func AddRule[S, P any](d *Definition[S], name string, args Arguments[S, P], step func(*S, P) bool) *Rule[S] {
	d.change(name)
	r := &Rule[S]{owner: d, name: name, typ: reflect.TypeFor[P](), listed: -1, actors: args.Actor != nil}
	d.rules, r.main = append(d.rules, r), r
	if args.Received != nil {
		r.received = func(argument unsafe.Pointer) report.Envelope { return args.Received((*P)(argument)) }
	}
	codec, err := value.Compile(r.typ)
	if err != nil {
		d.Fail("the argument of %s: %w", name, err)
	}
	a := &action[S, P]{Arguments: args, step: step, codec: codec, numbers: map[string]uint32{}}
	if args.Choose == nil {
		r.listed, a.values = len(args.List), append([]P(nil), args.List...)
		for i := 0; args.Actor != nil && i < len(a.values); i++ {
			d.NameActors(args.Actor(&a.values[i]) + 1)
		}
	}
	r.addGuard, r.stepProperty, r.bind, r.argument = a.addGuard, a.stepProperty, a.bind, a.argument
	r.actor = func(argument unsafe.Pointer) int { return args.Actor((*P)(argument)) }
	r.allows = func(guard int, s *S, argument unsafe.Pointer) bool {
		own := new(*(*P)(argument))
		new(value.Scratch).Detach(codec, unsafe.Pointer(own))
		return a.guards[guard](s, *own)
	}
	return r
}

// Name returns the name of the action.
func (r *Rule[S]) Name() string { return r.name }

// Type returns the type of the action's argument, or nil if it has none.
func (r *Rule[S]) Type() reflect.Type {
	if r.typ == reflect.TypeFor[None]() {
		return nil
	}
	return r.typ
}

// Listed returns the number of the action's arguments, or -1 if they depend on the state.
func (r *Rule[S]) Listed() int { return r.listed }

// Argument returns a copy of the argument of a step.
func (r *Rule[S]) Argument(number uint32) reflect.Value { return r.argument(number) }

// Label returns the name of a step, such as Put(a).
func (r *Rule[S]) Label(number uint32) string { return r.label(r.argument(number)) }

func (r *Rule[S]) label(arg reflect.Value) string {
	if r.Type() == nil {
		return r.name
	}
	text := value.Format(arg)
	if value.IsRecord(arg) {
		text = strings.TrimSuffix(strings.TrimPrefix(text, "{"), "}")
	}
	return r.name + "(" + text + ")"
}

// SetFair makes the action weakly or strongly fair.
func (r *Rule[S]) SetFair(strong bool) {
	r.owner.change("the fairness of " + r.name)
	r.fair, r.strong = true, strong
}

// AddGuard adds a named precondition.
func (r *Rule[S]) AddGuard(name string, guard any) {
	r.owner.change(name)
	if !r.addGuard(guard) {
		r.owner.Fail("guard %s of %s has type %T: want func(*%s) bool or func(*%[4]s, %s) bool", name, r.name, guard, reflect.TypeFor[S](), r.typ)
	}
	if r.guards = append(r.guards, name); r.variant != nil {
		r.variant.addGuard(guard)
		r.variant.guards = r.guards
	}
}

// SetVariant makes the guards and properties that are added later apply to another action with the same argument type.
func (r *Rule[S]) SetVariant(variant *Rule[S]) { r.variant, variant.main = variant, r }

// AddStepProperty adds a property of the action's steps, of the kind Always or Sometimes.
func (r *Rule[S]) AddStepProperty(name string, kind contract.PropertyKind, holds any) {
	f := r.stepProperty(holds)
	if f == nil {
		r.owner.Fail("property %s of %s has type %T: want func(before, after *%s) bool, which may also take a %s", name, r.name, holds, reflect.TypeFor[S](), r.typ)
	}
	doc := "it must hold of every step of "
	if kind == contract.Sometimes {
		doc = "it must hold of some step of "
	}
	r.owner.AddProperty(Property[S]{Property: contract.Property{Name: name, Kind: kind, Doc: doc + r.name}, rule: r, ofRule: f})
}

type action[S, P any] struct {
	Arguments[S, P]
	step   func(*S, P) bool
	guards []func(*S, P) bool
	codec  *value.Codec

	// Arguments that depend on the state are numbered as they appear.
	mu      sync.RWMutex
	values  []P
	numbers map[string]uint32
}

func (a *action[S, P]) addGuard(guard any) bool {
	switch g := guard.(type) {
	case func(*S, P) bool:
		a.guards = append(a.guards, g)
	case func(*S) bool:
		a.guards = append(a.guards, func(s *S, _ P) bool { return g(s) })
	default:
		return false
	}
	return true
}

func (a *action[S, P]) stepProperty(holds any) func(before, after *S, argument unsafe.Pointer) bool {
	switch f := holds.(type) {
	case func(*S, *S) bool:
		return func(before, after *S, _ unsafe.Pointer) bool { return f(before, after) }
	case func(*S, *S, P) bool:
		return func(before, after *S, argument unsafe.Pointer) bool {
			own := new(*(*P)(argument))
			new(value.Scratch).Detach(a.codec, unsafe.Pointer(own))
			return f(before, after, *own)
		}
	}
	return nil
}

func (a *action[S, P]) argument(number uint32) reflect.Value {
	a.mu.RLock()
	defer a.mu.RUnlock()
	own := new(a.values[number])
	new(value.Scratch).Detach(a.codec, unsafe.Pointer(own))
	return reflect.ValueOf(own).Elem()
}

func (a *action[S, P]) number(encoded []byte) uint32 {
	a.mu.Lock()
	defer a.mu.Unlock()
	n, ok := a.numbers[string(encoded)]
	if !ok {
		p := new(P)
		new(value.Scratch).Decode(encoded, a.codec, unsafe.Pointer(p))
		n, a.values = uint32(len(a.values)), append(a.values, *p)
		a.numbers[string(encoded)] = n
	}
	return n
}

// guarded returns the step with its guards. Each gets a private copy of the state, in w.work, and of the argument.
func (a *action[S, P]) guarded(w *Worker[S], id contract.ActionID) func(*S, P) bool {
	deep := a.codec.Deep()
	if len(a.guards) == 0 && !deep {
		return a.step
	}
	own := new(P)
	private := func(p P) P {
		*own = p
		w.scratch.Detach(a.codec, unsafe.Pointer(own))
		return *own
	}
	return func(s *S, p P) bool {
		for i, guard := range a.guards {
			if w.dropped.guard == i+1 && w.d.rules[w.dropped.action].main == w.d.rules[id].main {
				continue
			}
			if deep && !guard(s, private(p)) || !deep && !guard(s, p) {
				return false
			}
			w.begin()
		}
		if deep {
			p = private(p)
		}
		return a.step(s, p)
	}
}

func (a *action[S, P]) bind(w *Worker[S], id contract.ActionID) func() {
	step := a.guarded(w, id)
	actor := func(p *P) int {
		if a.Actor == nil {
			return -1
		}
		return a.Actor(p)
	}
	if a.Choose == nil {
		list, actors := a.values, make([]int, len(a.values))
		for i := range list {
			actors[i] = actor(&list[i])
		}
		return func() {
			for i := range list {
				if w.accept != nil && !w.accept(unsafe.Pointer(&list[i])) {
					continue
				}
				if w.work = w.fresh; w.spared { // This is begin, which the compiler does not inline.
					w.spare.Restore()
				} else if w.deep {
					w.detachWork()
				}
				if step(&w.work, list[i]) {
					w.commit(id, uint32(i), actors[i], unsafe.Pointer(&list[i]))
				}
			}
		}
	}
	known := map[string]uint32{}
	var encoded []byte
	return func() {
		choose, byIndex := a.Choose, a.At != nil && !w.HeadsOnly
		if byIndex {
			choose = a.Positions
		}
		list := choose(w.copyTo(&w.source, sourceRole))
		w.scratch.Mark()
		for i := range list {
			if w.accept != nil && !w.accept(unsafe.Pointer(&list[i])) {
				continue
			}
			if w.work = w.fresh; w.deep {
				w.detachWork()
			}
			if byIndex && !a.At(&w.work, i) || !byIndex && !step(&w.work, list[i]) {
				continue
			}
			n, ok := uint32(0), w.unnumbered
			if !ok {
				encoded = w.scratch.Append(encoded[:0], a.codec, unsafe.Pointer(&list[i]))
				n, ok = known[string(encoded)]
			}
			if !ok {
				n = a.number(encoded)
				known[string(encoded)] = n
			}
			w.commit(id, n, actor(&list[i]), unsafe.Pointer(&list[i]))
		}
	}
}
