package machine

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/value"
)

// Step is a step from a worker's state. It is valid until the function that receives it returns.
type Step struct {
	contract.Instance
	Actor int
	// State is the encoded successor.
	State []byte
	// Bound is the 1-based index of the bound that excludes the step from the model.
	Bound int
	// Unsafe is set if a step that a bound excludes violates a property, or leads to a state that does.
	Unsafe   bool
	Violated contract.Props
	argument unsafe.Pointer
}

// dropped identifies a guard that is treated as always true. Guards are numbered from 1.
type dropped struct {
	action contract.ActionID
	guard  int
}

// Worker evaluates a definition in one goroutine. Every user-supplied function gets its own copy of the state.
type Worker[S any] struct {
	parent, work  S
	source, other S
	after         S // a copy of the successor
	d             *Definition[S]
	deep, plain   bool // plain: steps need no further checks
	unnumbered    bool // steps need no Args
	// HeadsOnly restricts the losses of a FIFO network to the heads of its queues.
	HeadsOnly bool
	dropped   dropped
	accept    func(argument unsafe.Pointer) bool // if set, chooses the arguments to try
	scratch   value.Scratch
	rules     []func()
	emit      func(*Step)
	step      Step
	best      []byte
}

// NewWorker returns a worker for the definition. Build must have succeeded.
func (d *Definition[S]) NewWorker() *Worker[S] {
	w := &Worker[S]{d: d, deep: d.codec.Deep(), plain: len(d.bounds) == 0}
	for _, p := range d.properties {
		w.plain = w.plain && p.State != nil
	}
	for id, r := range d.rules {
		w.rules = append(w.rules, r.bind(w, contract.ActionID(id)))
	}
	return w
}

func (w *Worker[S]) load(state []byte) {
	w.scratch.Reset()
	w.scratch.Decode(state, w.d.codec, unsafe.Pointer(&w.parent))
}

func (w *Worker[S]) detach(s *S) { w.scratch.Detach(w.d.codec, unsafe.Pointer(s)) }

func (w *Worker[S]) copyTo(s *S) *S {
	if *s = w.parent; w.deep {
		w.detach(s)
	}
	return s
}

// Next calls emit with each step from an encoded state.
func (w *Worker[S]) Next(state []byte, emit func(*Step)) {
	w.load(state)
	w.emit = emit
	for _, rule := range w.rules {
		rule()
	}
}

func (w *Worker[S]) commit(action contract.ActionID, args uint32, actor int, argument unsafe.Pointer) {
	s := &w.step
	s.Action, s.Args, s.Actor, s.argument = action, args, actor, argument
	s.State = w.scratch.Append(s.State[:0], w.d.codec, unsafe.Pointer(&w.work))
	if !w.plain {
		w.checkStep(s)
	}
	w.emit(s)
}

// successor returns a private copy of the state after a step.
func (w *Worker[S]) successor(s *Step) *S {
	if w.d.codec.Pointers() { // Decoding also sorts collections and makes nil maps.
		w.scratch.Decode(s.State, w.d.codec, unsafe.Pointer(&w.after))
	} else {
		w.after = w.work
	}
	return &w.after
}

func (w *Worker[S]) checkStep(s *Step) {
	s.Bound, s.Violated, s.Unsafe = 0, 0, false
	for i, b := range w.d.bounds {
		if !b.holds(w.successor(s)) {
			s.Bound = i + 1
			w.checkExcluded(s)
			return
		}
	}
	s.Violated = w.violatedBy(s)
}

// violatedBy returns the step invariants that a step violates.
func (w *Worker[S]) violatedBy(s *Step) (violated contract.Props) {
	for i := range w.d.properties {
		if p := &w.d.properties[i]; p.Step != nil && !p.Step(w.copyTo(&w.other), w.successor(s)) ||
			p.rule == w.d.rules[s.Action] && !p.ofRule(w.copyTo(&w.other), w.successor(s), s.argument) {
			violated |= 1 << i
		}
	}
	return violated
}

// checkExcluded checks the first step beyond a bound, so that a bound cannot hide a violation by excluding it.
func (w *Worker[S]) checkExcluded(s *Step) {
	defer func() { _ = recover() }() // A property may rely on the bound, for example to index an array.
	s.Violated = w.violatedBy(s)
	violates := s.Violated != 0
	for i := 0; i < len(w.d.properties) && !violates; i++ {
		p := &w.d.properties[i]
		violates = p.State != nil && p.Kind == contract.Invariant && !p.Terminal && !p.State(w.successor(s))
	}
	s.Unsafe = violates && !slices.ContainsFunc(w.d.bounds, func(b predicate[S]) bool { return !b.holds(w.copyTo(&w.other)) })
}

// Check returns the invariants that a state violates, and the goals that it reaches.
func (w *Worker[S]) Check(state []byte) (violated, reached contract.Props) {
	w.load(state)
	for i := range w.d.properties {
		switch p := &w.d.properties[i]; {
		case p.State == nil:
		case p.Kind == contract.Sometimes:
			reached |= contract.Props(1 << i).If(p.State(w.copyTo(&w.work)))
		case !p.State(w.copyTo(&w.work)) && !(p.Terminal && w.enabled()):
			violated |= 1 << i
		}
	}
	return violated, reached
}

// enabled reports whether any action changes the worker's state, even beyond a bound.
func (w *Worker[S]) enabled() (any bool) {
	w.best = w.scratch.Append(w.best[:0], w.d.codec, unsafe.Pointer(&w.parent))
	w.emit = func(s *Step) { any = any || !bytes.Equal(s.State, w.best) }
	for i := 0; i < len(w.rules) && !any; i++ {
		w.rules[i]()
	}
	return any
}

func (w *Worker[S]) atoms(state []byte) (atoms contract.Atoms) {
	w.load(state)
	for i, a := range w.d.atoms {
		atoms |= contract.Atoms(1 << i).If(a.holds(w.copyTo(&w.work)))
	}
	return atoms
}

// canonical returns the least encoding among the permutations of a state.
func (w *Worker[S]) canonical(state []byte) []byte {
	w.load(state)
	for i, p := range w.d.permutations {
		w.scratch.Permutation = p
		w.step.State = w.scratch.Append(w.step.State[:0], w.d.permuted, unsafe.Pointer(&w.parent))
		if i == 0 || bytes.Compare(w.step.State, w.best) < 0 {
			w.best, w.step.State = w.step.State, w.best
		}
	}
	w.scratch.Permutation = nil
	return w.best
}

// actorType is the name of the type whose values index the fields of actors.
const actorType = "Actor"

// Describe lists the parts of an encoded state. Fields that are indexed by actors are listed by actor.
func (d *Definition[S]) Describe(state []byte) []contract.Field {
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
	s := reflect.ValueOf(d.Decode(state)).Elem()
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

func (d *Definition[S]) env(state []byte) map[string]any {
	s := reflect.ValueOf(d.Decode(state)).Elem()
	env := map[string]any{"state": value.Plain(s)}
	if value.IsRecord(s) {
		env = env["state"].(map[string]any)
	}
	for _, v := range d.views {
		env[v.name] = value.Plain(reflect.ValueOf(v.get(d.Decode(state))))
	}
	return env
}
