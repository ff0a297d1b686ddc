package explore

// This file tests that a specification keeps the rules on which a verdict relies, such as determinism.

import (
	"bytes"
	"fmt"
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
	// comparedStates is the number of states in which a breadth-first search checks that Next does not modify its
	// input.
	comparedStates = 1 << 15
	// maxSamples is the maximum number of states that Finish expands again.
	maxSamples = 1024
)

// Validator calls Next for one goroutine, and panics with a ModelError if the specification
// breaks a rule that would make the verdict wrong.
type Validator struct {
	spec    *Erased
	info    *contract.Info
	hasher  func(State) uint64
	typ     *store.Type
	layout  byteLayout
	checked SelfValidating // nil for a user's own specification
	off     bool
	// repeat is false if guard evaluations are counted, because Next must then be called only once per state.
	repeat bool
	Bits   PropertyBits

	inspected, wait int
	zero, input     State
	// leftover imitates the stale data that Slot returns in a search. Each byte is nonzero if it was nonzero in any
	// inspected state.
	leftover State
	plain    bool // states are packable, so their bytes can be mixed
	probe    *probe
	samples  []inspectedState
}

// SelfValidating is implemented by the checker's own specifications, which validate
// the user's code that they wrap.
type SelfValidating interface {
	// Inspect is called for a sample of the states, before they are expanded.
	Inspect(s State)
	// Finish is called at the end of a search.
	Finish()
}

// inspectedState is a state and the steps that it had when it was inspected.
type inspectedState struct {
	state State
	steps []probedStep
}

// NewValidator returns a validator for use by one goroutine.
func NewValidator(spec *Erased, opt *Options) *Validator {
	v := &Validator{spec: spec, info: spec.Info(), hasher: FingerprintOf(spec), typ: spec.Type, off: opt.SkipValidation}
	v.zero, v.input, v.leftover = v.typ.New(), v.typ.Scratch(), v.typ.New()
	v.layout = byteLayoutOf(v.typ.Reflect)
	v.plain = store.PackableType(v.typ.Reflect) == nil
	v.checked, _ = spec.Original.(SelfValidating)
	_, counts := spec.Original.(contract.GuardCounter)
	v.repeat, v.Bits = !counts || !opt.Coverage, propertyBits(v.info)
	return v
}

// Init emits the initial states.
func (v *Validator) Init(out *RawSink) {
	_, isListed := v.spec.Original.(Sampled) // its initial states are data, and may be millions
	if !v.off && !isListed && v.checked == nil && v.probe == nil {
		first := slices.Clone(v.steps(nil, v.zero))
		if action, differ := firstDifference(first, v.steps(nil, v.zero)); differ {
			panic(v.unrepeatable("Init", action))
		}
	}
	out.bits = v.Bits
	out.zero(out.slot())
	v.spec.Init(out)
}

// Next emits the successors of s.
func (v *Validator) Next(s State, out *RawSink) {
	v.wait--
	if v.wait < 0 {
		v.inspected++
		if v.inspected >= inspectFirst {
			v.wait = inspectEvery
		}
		out.bits = v.Bits
		v.inspect(s)
	}
	if v.checked != nil || v.off {
		v.spec.Next(s, out)
		return
	}
	v.typ.Copy(v.input, s) // pass a copy, so that s is intact for the report
	v.spec.Next(v.input, out)
	if out.newAction || !bytes.Equal(v.typ.Bytes(s), v.typ.Bytes(v.input)) {
		modified := !v.equal(s, v.input)
		out.newAction = false
		if modified || v.inspected >= inspectFirst {
			v.inspect(s)
		}
		if modified {
			panic(v.modified("Next"))
		}
	}
}

// takeWait returns the number of states that the caller may expand without the validator, and counts them as
// expanded. It returns 0 at the start of a search. Later calls are only sampled, since comparing the input of every
// call would cost several percent.
func (v *Validator) takeWait() (states int) {
	if v.inspected > inspectFirst+comparedStates/inspectEvery {
		states, v.wait = v.wait, 0
	}
	return states
}

func (v *Validator) equal(a, b State) bool {
	return bytes.Equal(v.typ.Bytes(a), v.typ.Bytes(b)) || bytes.Equal(v.withoutPadding(a), v.withoutPadding(b))
}

func (v *Validator) withoutPadding(s State) []byte { return v.layout.cleared(value(v.typ.Clone(s))) }

// inspect expands s twice, with different contents in the slot, and compares the results.
func (v *Validator) inspect(s State) {
	if v.off || !v.repeat {
		return
	}
	if v.checked != nil {
		v.checked.Inspect(s)
		return
	}
	v.inspectCheck(s)
	first := slices.Clone(v.steps(s, v.zero))
	v.addLeftover(s)
	if action, differ := firstDifference(first, v.steps(s, v.leftover)); differ {
		if _, ofModel := v.spec.Original.(Audited); ofModel { // Package model clears each slot.
			panic(v.unrepeatable("Next", action))
		}
		for range 16 { // a small map often iterates in the same order by chance
			if action, differ := firstDifference(first, v.steps(s, v.zero)); differ {
				panic(v.unrepeatable("Next", action))
			}
		}
		panic(ModelErrorf("%s: the successor by %s depends on what out.Slot() held before, which is an unrelated state: "+
			"call out.Slot() once for each step, and assign the whole value (*t = *s) before changing it", v.info.Name, actionName(v.info, action)))
	}
	if len(v.samples) < maxSamples && (len(v.samples) < maxSamples/8 || v.inspected%8 == 0) {
		v.samples = append(v.samples, inspectedState{v.typ.Clone(s), first})
	}
}

func (v *Validator) addLeftover(s State) {
	if !v.plain {
		v.typ.Copy(v.leftover, s)
		return
	}
	leftover := v.typ.Bytes(v.leftover)
	for i, b := range v.typ.Bytes(s) {
		if b != 0 {
			leftover[i] = b
		}
	}
}

func (v *Validator) inspectCheck(s State) {
	v.typ.Copy(v.input, s)
	violated, reached := CheckAll(v.spec, v.input)
	if !v.equal(s, v.input) {
		panic(v.modified("Check"))
	}
	if v2, r2 := CheckAll(v.spec, v.input); v2 != violated || r2 != reached {
		panic(ModelErrorf("%s: Check gives different results for the same state: it must depend on nothing but the state", v.info.Name))
	}
}

// Finish expands some of the inspected states again. This detects data that the specification keeps outside the
// state and that changed during the search.
func (v *Validator) Finish() {
	if v.checked != nil && !v.off {
		v.checked.Finish()
	}
	for _, old := range v.samples {
		if action, differ := firstDifference(old.steps, v.steps(old.state, v.zero)); differ {
			err := v.unrepeatable("Next", action)
			err.site.fields = v.spec.Describe(old.state)
			panic(err)
		}
	}
}

func (v *Validator) modified(caller string) *ModelError {
	return ModelErrorf("%s: %s modifies the state that it was given: change a copy instead (t := *s, not t := s)", v.info.Name, caller)
}

func (v *Validator) unrepeatable(method string, a contract.ActionID) *ModelError {
	what := "different initial states"
	if method != "Init" {
		what = "different steps for the same state, first at " + actionName(v.info, a)
	}
	return ModelErrorf("%s: two calls of %s give %s: %s", v.info.Name, method, what, determinismAdvice)
}

const determinismAdvice = "it must be deterministic, so do not range over a map, use random numbers or the clock, " +
	"or keep data in a global variable or a field of the specification"

func actionName(info *contract.Info, a contract.ActionID) string {
	if int(a) < len(info.Actions) {
		return "action " + info.Actions[a]
	}
	return fmt.Sprintf("action %d", a)
}

// probedStep holds the parts of a step that affect a search.
type probedStep struct {
	fp       uint64
	process  int
	instance contract.Instance
	stepProps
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
type probe struct {
	sink           *RawSink
	from           State // nil for Init
	fromFP         uint64
	fill, previous State
	steps          []probedStep
}

// steps calls Next, or Init if s is nil, with fill in each new slot. The result is valid
// until the next call.
func (v *Validator) steps(s, fill State) []probedStep {
	if v.probe == nil {
		v.probe = &probe{sink: v.spec.NewSink(v.probed), previous: v.typ.New()}
		v.probe.sink.Plain, v.probe.sink.keep, v.probe.sink.bits = true, true, v.Bits
	}
	p := v.probe
	p.from, p.fill, p.steps = s, fill, p.steps[:0]
	v.typ.Copy(p.sink.slot(), p.fill)
	if s == nil {
		v.spec.Init(p.sink)
		return p.steps
	}
	v.typ.Copy(v.input, s)
	p.fromFP = v.hasher(s)
	v.spec.Next(v.input, p.sink)
	v.requireCommittedIntact()
	if !v.equal(s, v.input) {
		panic(v.modified("Next"))
	}
	return p.steps
}

// listedInitial is the number of initial states that a probe lists. It hashes any others into the last one.
const listedInitial = 1024

func (v *Validator) probed(c Successor) {
	p := v.probe
	if p.from != nil {
		if !v.equal(p.from, v.input) || v.hasher(v.input) != p.fromFP {
			panic(v.modified(actionName(v.info, c.Instance.Action)))
		}
		v.requireCommittedIntact()
		requireNamedAction(v.info, c.Instance.Action)
		v.typ.Copy(p.previous, c.State)
		p.sink.n = 1 - p.sink.n
	}
	step := probedStep{v.hasher(c.State), c.Process, c.Instance, stepProps{c.Violated, c.reached}}
	if p.from == nil && len(p.steps) == listedInitial {
		last := &p.steps[listedInitial-1]
		last.fp = store.HashWords([]uint64{last.fp, step.fp})
	} else {
		p.steps = append(p.steps, step)
	}
	v.typ.Copy(p.sink.slot(), p.fill)
}

func (v *Validator) requireCommittedIntact() {
	p := v.probe
	if n := len(p.steps); n > 0 && !v.equal(p.previous, p.sink.states.At(1-int(p.sink.n))) {
		panic(ModelErrorf("%s: the successor by %s is modified after out.Commit: make all changes before Commit, and call out.Slot() again for the next step",
			v.info.Name, actionName(v.info, p.steps[n-1].instance.Action)))
	}
}

func requireNamedAction(info *contract.Info, a contract.ActionID) {
	if n := len(info.Actions); n > 0 && int(a) >= n {
		panic(ModelErrorf("%s: a step has action number %d, but Info.Actions has only %d names: list every action, in the order of their numbers", info.Name, a, n))
	}
}

// PropertyBits holds the property bits that a specification must not report as violated, and those that it must not
// report as reached. The zero value allows all bits.
type PropertyBits struct {
	info *contract.Info
	stepProps
}

func propertyBits(info *contract.Info) PropertyBits {
	var goals, others contract.PropSet
	for i, p := range info.Properties {
		if p.Kind == contract.Sometimes {
			goals = goals.With(i)
		} else {
			others = others.With(i)
		}
	}
	all := contract.Below(contract.MaxProperties)
	return PropertyBits{info, stepProps{all.Without(others), all.Without(goals)}}
}

func (b *PropertyBits) misplaced(violated, reached contract.PropSet) bool {
	return violated.And(b.violated).Or(reached.And(b.reached)).Any()
}

// require panics if a method reports an unknown property, or a property of the wrong kind.
func (b *PropertyBits) require(method string, violated, reached contract.PropSet) {
	if b.misplaced(violated, reached) {
		panic(b.modelError(method, violated, reached))
	}
}

func (b *PropertyBits) modelError(caller string, violated, reached contract.PropSet) *ModelError {
	const advice = "violated comes before reached, and bit i stands for Info.Properties[i]"
	for i := range each(violated.And(b.violated), reached.And(b.reached)) {
		if i >= len(b.info.Properties) {
			return ModelErrorf("%s: %s reports property bit %d, which has no name: Info.Properties has %d entries, and bit i (1 << i) stands for entry i",
				b.info.Name, caller, i, len(b.info.Properties))
		}
		p := b.info.Properties[i]
		if p.Kind == contract.Sometimes {
			return ModelErrorf("%s: %s reports the Sometimes property %s as violated, but it can only be reached: %s", b.info.Name, caller, p.Name, advice)
		}
		return ModelErrorf("%s: %s reports the %s property %s as reached, but it can only be violated (a goal needs Kind: Sometimes): %s", b.info.Name, caller, p.Kind, p.Name, advice)
	}
	return nil
}
