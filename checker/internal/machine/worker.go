package machine

import (
	"bytes"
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
	Unsafe            bool
	Violated, Reached contract.PropSet
	argument          unsafe.Pointer
	ignored           bool // the step only discards a message, so the properties of its action do not apply
}

// dropped identifies a guard that is treated as always true. Guards are numbered from 1.
type dropped struct {
	action contract.ActionID
	guard  int
}

// Worker evaluates a definition in one goroutine. Every user-supplied function gets its own copy of the state.
type Worker struct {
	parent, work  State
	source, other State
	after         State // a copy of the successor
	// fresh is the parent, with its slices in the spare memory if spared is set. work is copied from it.
	fresh        State
	spare        value.Spare
	buffers      value.Buffers // replace the spare memory if the state is not flat; may be nil
	flat, spared bool
	short        bool // spared is set, and the spare memory is short
	spent        bool // a bound has had work in place of a copy
	d            *Definition
	codec        *value.Codec         // of the states that the worker decodes
	deep, plain  bool                 // plain: steps need no further checks
	ofSteps      bool                 // there are properties of steps
	assign       func(to, from State) // this and bounds are those of d, and save a load
	bounds       []predicate
	lastUse      int  // the bound after which a successor is no longer needed, or -1
	unnumbered   bool // steps need no Args
	searching    bool // steps need no Args, and no State if a bound excludes them and they are safe
	// reports is set if the worker's states are reachable, so that what it sees in them may cause a warning.
	reports bool
	// ignoresRefused takes the other reading of the refusals that have no declared one.
	ignoresRefused bool
	reordered      bool // loops over collections have another order, so results may differ from cached ones
	// skipped holds the goals that are not evaluated, and reachedBySteps those that could be added to them.
	skipped, reachedBySteps contract.PropSet
	// HeadsOnly restricts the losses of a FIFO network to the heads of its queues.
	HeadsOnly bool
	// Unbounded ignores the bounds.
	Unbounded       bool
	dropped         dropped
	accept          func(argument unsafe.Pointer) bool // if set, chooses the arguments to try
	scratch         value.Scratch
	rules           []func()
	emit            func(*Step)
	step            Step // the next successor is encoded in the memory of its State, if that fits
	best, converted []byte
	effort          int // of the steps that observe has seen
	// At most one of dictionaries and cache is set. Either determines the encoding of the states that the worker
	// receives and emits.
	dictionaries *value.Dictionaries
	cache        *cache
	permuter     *value.Permuter
	journal      *journal // nil outside a search
}

// NewWorker returns a worker for the definition. Build must have succeeded.
func (d *Definition) NewWorker() *Worker {
	w := &Worker{d: d, assign: d.assign, codec: d.codec, deep: d.codec.Deep(), flat: d.codec.Flat(), plain: len(d.bounds) == 0}
	for _, s := range []*State{&w.parent, &w.work, &w.source, &w.other, &w.after, &w.fresh} {
		*s = d.newState()
	}
	if !w.flat {
		w.buffers = value.NewBuffers(d.value(w.fresh), d.value(w.parent))
	}
	w.ofSteps = slices.ContainsFunc(d.properties, func(p Property) bool { return p.State == nil })
	w.scratch.Lasting = w.ofSteps
	w.plain, w.bounds, w.lastUse = w.plain && !w.ofSteps, d.bounds, -1
	if !w.ofSteps && !(w.deep && d.codec.Unordered()) {
		w.lastUse = len(d.bounds) - 1
	}
	for id, r := range d.rules {
		w.rules = append(w.rules, r.typed.bind(w, contract.ActionID(id)))
	}
	return w
}

// The roles of a worker's states, for value.Scratch.
const (
	parentRole = iota
	workRole
	sourceRole
	otherRole
	afterRole
)

func (w *Worker) load(state []byte) {
	if w.cache != nil {
		w.cache.enter(state)
		w.cache.load()
	} else {
		w.decode(state)
	}
}

// loadLasting is like load, but a function may keep the sets that it finds in the state.
func (w *Worker) loadLasting(state []byte) {
	w.scratch.Lasting = true
	w.load(state)
	w.scratch.Lasting = w.ofSteps
}

func (w *Worker) decode(state []byte) {
	w.scratch.Reset()
	w.scratch.Role = parentRole
	w.scratch.Decode(state, w.codec, w.parent)
	w.prepareCopies()
}

// prepareCopies must follow each change of the parent.
func (w *Worker) prepareCopies() {
	w.scratch.Mark()
	w.assign(w.fresh, w.parent)
	w.spared = w.flat && w.spare.Attach(&w.scratch, w.codec, w.fresh)
	w.short = w.spared && w.spare.Short
	w.buffers.Attach()
}

// begin makes work a copy of the state.
func (w *Worker) begin() State {
	w.assign(w.work, w.fresh)
	if w.spared {
		w.spare.Restore()
	} else if w.deep {
		w.copyTo(w.work, workRole)
	}
	return w.work
}

// detachWork completes the copy of the state for an action, which must not keep any part of it.
func (w *Worker) detachWork() {
	switch {
	case w.spared:
		w.spare.Restore()
	case w.buffers != nil:
		w.buffers.Restore()
	default:
		w.copyTo(w.work, workRole)
	}
}

func (w *Worker) copyTo(s State, role int) State {
	w.assign(s, w.parent)
	if w.deep {
		w.scratch.Role = role
		w.scratch.Detach(w.codec, s)
	}
	return s
}

// before returns a copy of the state that leaves work intact.
func (w *Worker) before() State { return w.copyTo(w.other, otherRole) }

// plainOf converts a state from the worker's encoding to the plain one.
func (w *Worker) plainOf(state []byte) []byte {
	w.load(state)
	return w.d.Encode(w.parent)
}

// fromPlain is the inverse of plainOf. The result is valid until the next call.
func (w *Worker) fromPlain(state []byte) []byte {
	if c := w.cache; c != nil {
		c.split(state, &c.next)
		w.converted = c.next.appendTo(w.converted[:0])
		return w.converted
	}
	if w.codec == w.d.codec {
		return state
	}
	w.scratch.Reset()
	w.scratch.Decode(state, w.d.codec, w.after)
	w.converted = w.scratch.Append(w.converted[:0], w.codec, w.after)
	return w.converted
}

// Next calls emit with each step from an encoded state.
func (w *Worker) Next(state []byte, emit func(*Step)) {
	if w.cache != nil {
		w.emit = emit
		w.cache.steps(w.cache.enter(state))
		return
	}
	w.decode(state)
	w.steps(emit)
}

func (w *Worker) steps(emit func(*Step)) {
	w.emit = emit
	for _, rule := range w.rules {
		rule()
	}
}

func (w *Worker) commit(action contract.ActionID, args uint32, actor int, argument unsafe.Pointer) {
	s := &w.step
	s.Action, s.Args, s.Actor, s.argument = action, args, actor, argument
	w.scratch.Normalized = false
	if j := w.journal; j != nil && j.steps[action] < rareSteps {
		j.noteRare(action)
	}
	if w.cache != nil {
		w.cache.commit(s)
		return
	}
	s.State = w.scratch.Append(s.State[:0], w.codec, w.work)
	if !w.plain {
		w.checkStep(s)
	}
	w.journal.noteStep(s)
	w.emit(s)
	w.scratch.Release()
}

// successor returns a private copy of the state after a step.
func (w *Worker) successor(s *Step) State {
	if w.spent || w.scratch.Normalized || w.deep && w.d.codec.Unordered() { // Decoding also sorts collections and makes nil maps.
		w.scratch.Role = afterRole
		w.scratch.Decode(s.State, w.codec, w.after)
		return w.after
	}
	w.assign(w.after, w.work)
	if w.deep {
		w.scratch.Detach(w.codec, w.after)
	}
	return w.after
}

func (w *Worker) checkStep(s *Step) {
	s.Bound, s.Violated, s.Reached, s.Unsafe = 0, contract.PropSet{}, contract.PropSet{}, false
	w.spent = false
	for i := 0; i < len(w.bounds) && !w.Unbounded; i++ {
		after := w.work
		// The last function may have work itself, if the step has left it in the form of a decoded state.
		if i == w.lastUse && (!w.deep && !w.scratch.Normalized || w.spared && w.codec.SameSlices(w.work, w.fresh)) {
			w.spent = true
		} else {
			after = w.successor(s)
		}
		if !w.bounds[i].holds(after) {
			s.Bound = i + 1
			w.checkExcluded(s)
			return
		}
	}
	if w.ofSteps {
		s.Violated, s.Reached = w.stepProperties(s)
		w.reachedBySteps = w.reachedBySteps.Or(s.Reached)
	}
}

// stepProperties returns the step invariants that a step violates, and the step goals that it reaches.
func (w *Worker) stepProperties(s *Step) (violated, reached contract.PropSet) {
	for i := range w.d.properties {
		p, holds := &w.d.properties[i], false
		switch {
		case w.skipped.Has(i):
			continue
		case p.Step != nil:
			holds = p.Step(w.before(), w.successor(s))
		case p.rule == w.d.rules[s.Action].main && !s.ignored:
			holds = p.ofRule(w.before(), w.successor(s), s.argument)
		default:
			continue
		}
		if goal := p.Kind == contract.Sometimes; goal && holds {
			reached = reached.With(i)
		} else if !goal && !holds {
			violated = violated.With(i)
		}
	}
	return violated, reached
}

// checkExcluded checks the first step beyond a bound, so that a bound cannot hide a violation by excluding it.
func (w *Worker) checkExcluded(s *Step) {
	violates := false
	for i := range w.d.properties {
		if p := &w.d.properties[i]; p.Kind != contract.Sometimes && !p.Terminal && w.violatesBeyondBound(p, s) {
			violates = true
			if p.State == nil {
				s.Violated = s.Violated.With(i)
			}
		}
	}
	s.Unsafe = violates && w.withinBounds(w.before)
}

func (w *Worker) violatesBeyondBound(p *Property, s *Step) bool {
	defer func() { _ = recover() }() // A property may rely on the bound, for example to index an array.
	switch {
	case p.State != nil:
		return !p.State(w.successor(s))
	case p.Step != nil:
		return !p.Step(w.before(), w.successor(s))
	}
	return p.rule == w.d.rules[s.Action].main && !s.ignored && !p.ofRule(w.before(), w.successor(s), s.argument)
}

func (w *Worker) withinBounds(private func() State) bool {
	return !slices.ContainsFunc(w.d.bounds, func(b predicate) bool { return !b.holds(private()) })
}

// Check returns the invariants that a state violates, and the goals that it reaches.
func (w *Worker) Check(state []byte) (violated, reached contract.PropSet) {
	if w.cache != nil {
		return w.cache.check(state)
	}
	w.loadLasting(state)
	return w.check()
}

func (w *Worker) check() (violated, reached contract.PropSet) {
	for next := 0; next < len(w.d.properties); next++ {
		w.checkFrom(&next, &violated, &reached)
	}
	return violated, reached
}

// checkFrom evaluates the properties of states from *next on. Beyond a bound, it returns early at one that panics.
func (w *Worker) checkFrom(next *int, violated, reached *contract.PropSet) {
	defer func() {
		if *next < len(w.d.properties) && w.excluded() {
			_ = recover()
		}
	}()
	for ; *next < len(w.d.properties); *next++ {
		switch p := &w.d.properties[*next]; {
		case p.State == nil:
		case p.Kind == contract.Sometimes:
			if !w.skipped.Has(*next) && p.State(w.begin()) {
				*reached = reached.With(*next)
			}
		case !p.State(w.begin()) && !(p.Terminal && w.enabled()):
			*violated = violated.With(*next)
		}
	}
}

// excluded reports whether the state lies beyond a bound. A search checks such a state only to report a violation,
// which the panic of another property must not hide.
func (w *Worker) excluded() bool {
	if w.Unbounded || w.withinBounds(w.begin) {
		return false
	}
	return !w.d.isStart[string(w.d.Encode(w.parent))]
}

// enabled reports whether any action changes the worker's state, even beyond a bound.
func (w *Worker) enabled() (any bool) {
	defer w.restorePlain(w.plain)
	w.plain = true // The search checks the steps when it expands the state.
	w.best = w.scratch.Append(w.best[:0], w.codec, w.parent)
	w.emit = func(s *Step) { any = any || !bytes.Equal(s.State, w.best) }
	for i := 0; i < len(w.rules) && !any; i++ {
		w.rules[i]()
	}
	return any
}

func (w *Worker) restorePlain(plain bool) { w.plain = plain }

func (w *Worker) atoms(state []byte) (atoms contract.Atoms) {
	w.loadLasting(state)
	for i, a := range w.d.atoms {
		atoms |= contract.Atoms(1 << i).If(a.holds(w.begin()))
	}
	return atoms
}
