package explore

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
)

// A Validator inspects the first inspectFirst states that it expands, one in inspectEvery
// after those, and the states in which an action takes its first inspectUses steps.
const (
	inspectFirst = 2048
	inspectEvery = 2048
	inspectUses  = 8
	// A breadth-first search compares the input of Next before and after in so many states.
	comparedStates = 1 << 15
	// Finish expands at most so many states again.
	maxSamples = 1024
)

// Validator calls Next for one goroutine, and panics with a ModelError if the specification
// breaks a rule that would make the verdict wrong.
type Validator[S any] struct {
	spec    Spec[S]
	info    *contract.Info
	finger  func(*S) uint64
	layout  layout[S]
	checked SelfValidating[S] // nil for the specification of a user
	off     bool
	// repeat is false if calls are counted, so that Next must be called once per state.
	repeat bool
	Bits   PropertyBits

	inspected, wait int
	input           S
	// leftover stands for what Slot returns in a search: it is nonzero wherever a state was.
	leftover S
	plain    bool // S has no pointers
	probe    *probe[S]
	samples  []inspectedState[S]
}

// SelfValidating is implemented by the checker's own specifications, which validate
// the user's code that they wrap.
type SelfValidating[S any] interface {
	// Inspect is called for a sample of the states, before they are expanded.
	Inspect(s *S)
	// Finish is called at the end of a search.
	Finish()
}

// inspectedState is a state and the steps that it had when it was inspected.
type inspectedState[S any] struct {
	state S
	steps []probedStep
}

// NewValidator returns a validator of a specification that one goroutine uses.
func NewValidator[S any](spec Spec[S], opt *Options) *Validator[S] {
	v := &Validator[S]{spec: spec, info: spec.Info(), finger: FingerprintOf(spec), layout: layoutOf[S](), off: opt.SkipValidation}
	v.plain = store.PackableType(reflect.TypeFor[S]()) == nil
	v.checked, _ = spec.(SelfValidating[S])
	_, counts := spec.(contract.GuardCounter)
	v.repeat, v.Bits = !counts || !opt.Coverage, propertyBits(v.info)
	return v
}

// Init emits the initial states.
func (v *Validator[S]) Init(out *Sink[S]) {
	if !v.off && v.checked == nil && v.probe == nil {
		first := slices.Clone(v.steps(nil, new(S)))
		if action, differ := firstDifference(first, v.steps(nil, new(S))); differ {
			panic(v.unrepeatable("Init", action))
		}
	}
	out.bits = v.Bits
	*out.Slot() = *new(S)
	v.spec.Init(out)
}

// Next emits the successors of s.
func (v *Validator[S]) Next(s *S, out *Sink[S]) {
	if v.wait--; v.wait < 0 {
		if v.inspected++; v.inspected >= inspectFirst {
			v.wait = inspectEvery
		}
		out.bits = v.Bits
		v.inspect(s)
	}
	if v.checked != nil || v.off {
		v.spec.Next(s, out)
		return
	}
	v.input = *s // a copy, so that s is intact for the report
	v.spec.Next(&v.input, out)
	if out.novel || !bytes.Equal(store.BytesOf(s), store.BytesOf(&v.input)) {
		modified := !v.equal(s, &v.input)
		out.novel = false
		if modified || v.inspected >= inspectFirst {
			v.inspect(s)
		}
		if modified {
			panic(v.modified("Next"))
		}
	}
}

// takeWait returns how many states the caller may expand without the validator, and counts
// them as expanded. That is none in the first states of a search. Later, comparing the input of
// every call would cost several percent.
func (v *Validator[S]) takeWait() (states int) {
	if v.inspected > inspectFirst+comparedStates/inspectEvery {
		states, v.wait = v.wait, 0
	}
	return states
}

func (v *Validator[S]) equal(a, b *S) bool {
	return bytes.Equal(store.BytesOf(a), store.BytesOf(b)) || bytes.Equal(v.layout.bytes(new(*a)), v.layout.bytes(new(*b)))
}

// inspect expands s twice, with different contents in the slot, and compares the results.
func (v *Validator[S]) inspect(s *S) {
	if v.off || !v.repeat {
		return
	}
	if v.checked != nil {
		v.checked.Inspect(s)
		return
	}
	v.inspectCheck(s)
	first := slices.Clone(v.steps(s, new(S)))
	v.addLeftover(s)
	if action, differ := firstDifference(first, v.steps(s, &v.leftover)); differ {
		for range 16 { // the order of a small map often repeats
			if action, differ := firstDifference(first, v.steps(s, new(S))); differ {
				panic(v.unrepeatable("Next", action))
			}
		}
		panic(Mistake("%s: the successor by %s depends on what out.Slot() held before, which is an unrelated state: "+
			"call out.Slot() once for each step, and assign the whole value (*t = *s) before changing it", v.info.Name, actionName(v.info, action)))
	}
	if len(v.samples) < maxSamples && (len(v.samples) < maxSamples/8 || v.inspected%8 == 0) {
		v.samples = append(v.samples, inspectedState[S]{*s, first})
	}
}

func (v *Validator[S]) addLeftover(s *S) {
	if !v.plain {
		v.leftover = *s
		return
	}
	leftover := store.BytesOf(&v.leftover)
	for i, b := range store.BytesOf(s) {
		if b != 0 {
			leftover[i] = b
		}
	}
}

func (v *Validator[S]) inspectCheck(s *S) {
	v.input = *s
	violated, reached := v.spec.Check(&v.input)
	if !v.equal(s, &v.input) {
		panic(v.modified("Check"))
	}
	if v2, r2 := v.spec.Check(&v.input); v2 != violated || r2 != reached {
		panic(Mistake("%s: Check gives different results for the same state: it must depend on nothing but the state", v.info.Name))
	}
}

// Finish expands some of the inspected states again. That exposes data which the specification
// keeps outside the state, and which changed during the search.
func (v *Validator[S]) Finish() {
	if v.checked != nil && !v.off {
		v.checked.Finish()
	}
	for _, old := range v.samples {
		if action, differ := firstDifference(old.steps, v.steps(&old.state, new(S))); differ {
			err := v.unrepeatable("Next", action)
			err.site.fields = v.spec.Describe(&old.state)
			panic(err)
		}
	}
}

func (v *Validator[S]) modified(who string) *ModelError {
	return Mistake("%s: %s modifies the state that it was given: change a copy instead (t := *s, not t := s)", v.info.Name, who)
}

func (v *Validator[S]) unrepeatable(method string, a contract.ActionID) *ModelError {
	what := "different initial states"
	if method != "Init" {
		what = "different steps for the same state, first at " + actionName(v.info, a)
	}
	return Mistake("%s: two calls of %s give %s: %s", v.info.Name, method, what, determinismAdvice)
}

const determinismAdvice = "it must be deterministic, so do not range over a map, use random numbers or the clock, " +
	"or keep data in a global variable or a field of the specification"

func actionName(info *contract.Info, a contract.ActionID) string {
	if int(a) < len(info.Actions) {
		return "action " + info.Actions[a]
	}
	return fmt.Sprintf("action %d", a)
}

// probedStep is all that a search sees of a step.
type probedStep struct {
	fp       uint64
	process  int
	instance contract.Instance
	judged
}

// firstDifference returns the action of the first step in which two lists differ.
func firstDifference(a, b []probedStep) (action contract.ActionID, differ bool) {
	if len(a) < len(b) {
		a, b = b, a
	}
	for i := range a {
		if i == len(b) || a[i] != b[i] {
			return a[i].instance.Action, true
		}
	}
	return 0, false
}

// probe is a sink that watches one call of Next or Init. Like the sink of a search, it moves
// to another slot after each step.
type probe[S any] struct {
	sink           *Sink[S]
	from           *S // nil for Init
	fromFP         uint64
	fill, previous S
	steps          []probedStep
}

// steps calls Next, or Init if s is nil, with fill in each new slot. The result is valid
// until the next call.
func (v *Validator[S]) steps(s, fill *S) []probedStep {
	if v.probe == nil {
		v.probe = &probe[S]{sink: NewCollector(v.probed)}
		v.probe.sink.Plain, v.probe.sink.keep, v.probe.sink.bits = true, true, v.Bits
	}
	p := v.probe
	p.from, p.fill, p.steps = s, *fill, p.steps[:0]
	*p.sink.Slot() = p.fill
	if s == nil {
		v.spec.Init(p.sink)
		return p.steps
	}
	v.input, p.fromFP = *s, v.finger(s)
	v.spec.Next(&v.input, p.sink)
	v.requireCommittedIntact()
	if !v.equal(s, &v.input) {
		panic(v.modified("Next"))
	}
	return p.steps
}

func (v *Validator[S]) probed(c Successor[S]) {
	p := v.probe
	if p.from != nil {
		if !v.equal(p.from, &v.input) || v.finger(&v.input) != p.fromFP {
			panic(v.modified(actionName(v.info, c.Instance.Action)))
		}
		v.requireCommittedIntact()
		requireNamedAction(v.info, c.Instance.Action)
		p.previous = *c.State
		p.sink.n = 1 - p.sink.n
	}
	p.steps = append(p.steps, probedStep{v.finger(c.State), c.Process, c.Instance, judged{c.Violated, c.reached}})
	*p.sink.Slot() = p.fill
}

func (v *Validator[S]) requireCommittedIntact() {
	p := v.probe
	if n := len(p.steps); n > 0 && !v.equal(&p.previous, &p.sink.ring[1-p.sink.n]) {
		panic(Mistake("%s: the successor by %s is modified after out.Commit: make all changes before Commit, and call out.Slot() again for the next step",
			v.info.Name, actionName(v.info, p.steps[n-1].instance.Action)))
	}
}

func requireNamedAction(info *contract.Info, a contract.ActionID) {
	if n := len(info.Actions); n > 0 && int(a) >= n {
		panic(Mistake("%s: a step has action number %d, but Info.Actions has only %d names: list every action, in the order of their numbers", info.Name, a, n))
	}
}

// PropertyBits has the bits that a specification must not report as violated, and as reached.
// The zero value allows all.
type PropertyBits struct {
	info *contract.Info
	judged
}

func propertyBits(info *contract.Info) PropertyBits {
	b := PropertyBits{info, judged{^contract.Props(0), ^contract.Props(0)}}
	for i, p := range info.Properties {
		if p.Kind == contract.Sometimes {
			b.reached &^= 1 << i
		} else {
			b.violated &^= 1 << i
		}
	}
	return b
}

func (b *PropertyBits) misplaced(violated, reached contract.Props) bool {
	return violated&b.violated|reached&b.reached != 0
}

// require panics if a method reports a property in the wrong place.
func (b *PropertyBits) require(method string, violated, reached contract.Props) {
	if b.misplaced(violated, reached) {
		panic(b.mistake(method, violated, reached))
	}
}

func (b *PropertyBits) mistake(who string, violated, reached contract.Props) *ModelError {
	const advice = "violated comes before reached, and bit i stands for Info.Properties[i]"
	for i := range each(violated&b.violated, reached&b.reached) {
		if i >= len(b.info.Properties) {
			return Mistake("%s: %s reports property bit %d, which has no name: Info.Properties has %d entries, and bit i (1 << i) stands for entry i",
				b.info.Name, who, i, len(b.info.Properties))
		}
		p := b.info.Properties[i]
		if p.Kind == contract.Sometimes {
			return Mistake("%s: %s reports the Sometimes property %s as violated, but it can only be reached: %s", b.info.Name, who, p.Name, advice)
		}
		return Mistake("%s: %s reports the %s property %s as reached, but it can only be violated (a goal needs Kind: Sometimes): %s", b.info.Name, who, p.Kind, p.Name, advice)
	}
	return nil
}
