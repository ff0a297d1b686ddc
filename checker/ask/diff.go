package ask

// This file finds the shortest behaviour that one variant has and another lacks.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Verdicts of Diff.
const (
	// Same means that both sides have the same behaviours.
	Same report.Status = "same"
	// Differ means that at least one side has a behaviour that the other lacks.
	Differ report.Status = "differ"
)

// DiffOptions configures Diff.
type DiffOptions struct {
	explore.Options
	// A and B are the names of the two sides in the report.
	A, B string
	// On names the fields to observe: "role" selects that field in every process, and "A.role" in one. Steps that
	// change no observed field are ignored. If On is empty, whole states and steps are compared when the sides
	// share an initial state, and the fields in Default otherwise.
	On, Default []string
	// Actions lists additional actions to observe, whether or not they change a field.
	Actions []string
	// First ends the search with the first difference, whichever side it is on.
	First bool
	// Count explores both sides to the end and counts their states.
	Count bool
}

// Comparison is the result of Diff.
type Comparison struct {
	A      string        `json:"a"`
	B      string        `json:"b"`
	Status report.Status `json:"status"`
	// LimitedBy names the limit that ended the comparison early, if any.
	LimitedBy string `json:"limited_by,omitempty"`
	// On lists the observed fields, and Actions the observed actions. If both are empty, whole states and steps
	// were compared.
	On      []string `json:"on,omitempty"`
	Actions []string `json:"actions,omitempty"`
	Legend  string   `json:"legend,omitempty"`
	// OnlyA is the shortest behaviour that only A has, or nil if none was found. OnlyAOpen reports that one may
	// exist.
	OnlyA     *Divergence `json:"only_a,omitempty"`
	OnlyB     *Divergence `json:"only_b,omitempty"`
	OnlyAOpen bool        `json:"only_a_open,omitempty"`
	OnlyBOpen bool        `json:"only_b_open,omitempty"`
	// Compared counts the states reached by common behaviours. In a comparison on fields, it counts the pairs of
	// state sets reached by an observed behaviour.
	Compared uint64 `json:"compared"`
	// Counts holds the state counts of both sides, if both were fully explored.
	Counts  *SideCounts `json:"counts,omitempty"`
	Seconds float64     `json:"seconds"`
}

// SideCounts counts the reachable states that the sides share, and those that only one side has.
type SideCounts struct {
	Common uint64 `json:"common"`
	OnlyA  uint64 `json:"only_a"`
	OnlyB  uint64 `json:"only_b"`
}

// Divergence is a behaviour of one side whose last step the other cannot follow.
type Divergence struct {
	Trace []report.TraceStep `json:"trace"`
	// Observed lists the behaviour's observed changes. It is set only in a comparison on fields.
	Observed []string `json:"observed,omitempty"`
	// Refused lists the guards that disable the last step on the other side. Unoffered reports that the other
	// side's model never offers that step.
	Refused   []contract.Refusal `json:"refused,omitempty"`
	Unoffered string             `json:"unoffered,omitempty"`
	// Effect lists the differences between this side's successor and the other side's nearest successor for the
	// same step.
	Effect []report.Change `json:"effect,omitempty"`
	// Among is the number of possible states of the other side, if there are several.
	Among int `json:"among,omitempty"`
}

// status returns the verdict of the comparison.
func (c *Comparison) status() report.Status {
	switch {
	case c.OnlyA != nil || c.OnlyB != nil:
		return Differ
	case c.LimitedBy != "":
		return report.Limit
	}
	return Same
}

// ExitCode returns 0 if the sides are equivalent, 1 if they differ, and 3 if a limit ended the comparison first.
func (c *Comparison) ExitCode() int {
	switch c.Status {
	case Same:
		return 0
	case Differ:
		return 1
	}
	return 3
}

// Diff compares two variants of a specification, and finds behaviours that only one of them has.
func Diff(a, b Runnable, opt DiffOptions) (*Comparison, error) {
	d, ok := a.(comparer)
	if !ok {
		return nil, fmt.Errorf("%s cannot be compared", a.Info().Name)
	}
	return d.diff(b, opt)
}

type comparer interface {
	diff(b Runnable, opt DiffOptions) (*Comparison, error)
	side(opt *explore.Options) observable
}

func (e erased) diff(other Runnable, opt DiffOptions) (c *Comparison, err error) {
	defer explore.Recover(&err)
	for _, info := range []*contract.Info{e.Info(), other.Info()} {
		if err := explore.CheckInfo(info); err != nil {
			return nil, err
		}
	}
	c = &Comparison{A: opt.A, B: opt.B, Legend: e.Info().Legend}
	o, ok := other.(erased)
	sameType := ok && o.spec.Type.Reflect == e.spec.Type.Reflect
	if len(opt.On) == 0 && len(opt.Actions) == 0 && sameType {
		d := newDiffer(e.spec, o.spec, &opt.Options)
		if d.shareInitialState() {
			return c, d.compare(c, &opt)
		}
	}
	b, ok := other.(comparer)
	if !ok {
		return nil, fmt.Errorf("%s cannot be compared", other.Info().Name)
	}
	if len(opt.On) == 0 {
		opt.On = opt.Default
	}
	if len(opt.On) == 0 && len(opt.Actions) == 0 {
		return nil, errors.New("the two sides have different initial states: name the fields to compare")
	}
	sideA, sideB := e.side(&opt.Options), b.side(&opt.Options)
	if err := compareOn(sideA, sideB, c, &opt); err != nil {
		return nil, err
	}
	sideA.finish()
	sideB.finish()
	return c, nil
}

// pair is a state of the comparison: a state that both sides reach, or a successor that only one side has.
type pair struct {
	A, B parcel
	Side uint64
}

// These constants record which sides reach a pair. A step to a one-sided pair violates the matching property.
const (
	both  uint64 = 0
	onlyA uint64 = 1
	onlyB uint64 = 2
)

// differ combines two specifications into one whose states are those reached by common behaviours. A step that only
// one side can take is reported as a property violation.
type differ struct {
	a, b   *explore.Erased
	fa, fb func(explore.State) uint64
	info   *contract.Info
	opt    *explore.Options
}

func newDiffer(a, b *explore.Erased, opt *explore.Options) *differ {
	info := *a.Info()
	info.Properties = []contract.Property{
		{Name: "only A", Kind: contract.Always}, {Name: "only B", Kind: contract.Always},
	}
	return &differ{a: a, b: b, fa: explore.FingerprintOf(a), fb: explore.FingerprintOf(b), info: &info, opt: opt}
}

// shareInitialState reports whether the sides have an initial state in common.
func (d *differ) shareInitialState() bool {
	known := map[uint64]bool{}
	d.a.Init(d.a.NewSink(func(c explore.Successor) { known[d.fa(c.State)] = true }))
	return slices.ContainsFunc(explore.Successors(d.b, nil), func(c explore.Successor) bool { return known[d.fb(c.State)] })
}

func (d *differ) Info() *contract.Info { return d.info }

func (d *differ) Check(*pair) (violated, reached contract.Props) { return 0, 0 }

// Fingerprint returns the fingerprint of the underlying state, which is the same on both sides.
func (d *differ) Fingerprint(p *pair) uint64 {
	if p.Side == onlyB {
		return store.Mix(d.fb(p.B.state()), store.HashK2)
	}
	return store.Mix(d.fa(p.A.state()), store.HashK1+p.Side)
}

func (d *differ) Describe(p *pair) []contract.Field {
	if p.Side == onlyB {
		return d.b.Describe(p.B.state())
	}
	return d.a.Describe(p.A.state())
}

func (d *differ) Fork() explore.Spec[pair] {
	w := &differWorker{differ: d, a: explore.NewValidator(explore.Fork(d.a), d.opt), b: explore.NewValidator(explore.Fork(d.b), d.opt)}
	const pageBits = 6
	w.typ, w.states = d.a.Type, store.NewList(d.a.Type, pageBits)
	w.a.Bits, w.b.Bits = explore.PropertyBits{}, explore.PropertyBits{}
	w.sinkA = d.a.NewSink(func(c explore.Successor) { w.ofA = append(w.ofA, w.step(c, w.fa)) })
	w.sinkB = d.b.NewSink(func(c explore.Successor) { w.ofB = append(w.ofB, w.step(c, w.fb)) })
	return w
}

// differWorker is one worker's copy of a differ.
type differWorker struct {
	*differ
	a, b         *explore.Validator
	sinkA, sinkB *explore.RawSink
	typ          *store.Type
	states       store.List // of ofA and ofB
	ofA, ofB     []sideStep
}

// Inspect and Finish implement explore.SelfValidating.
func (w *differWorker) Inspect(explore.State) {}
func (w *differWorker) Finish() {
	w.a.Finish()
	w.b.Finish()
}

// sideStep is a step and the state that it leads to.
type sideStep struct {
	fp       uint64
	process  int
	instance contract.Instance
	shared   bool
	state    explore.State
	detail   explore.Detail
}

func (l *sideStep) same(m *sideStep) bool {
	return l.fp == m.fp && l.process == m.process && l.instance == m.instance
}

func (w *differWorker) step(c explore.Successor, finger func(explore.State) uint64) sideStep {
	return sideStep{fp: finger(c.State), process: c.Process, instance: c.Instance, state: w.states.Append(c.State), detail: c.Detail}
}

func (w *differWorker) Init(out *explore.Sink[pair]) {
	w.begin(out)
	w.a.Init(w.sinkA)
	w.b.Init(w.sinkB)
	w.match(out)
}

func (w *differWorker) Next(p *pair, out *explore.Sink[pair]) {
	if p.Side != both {
		return
	}
	w.begin(out)
	w.a.Next(p.A.state(), w.sinkA)
	w.b.Next(p.B.state(), w.sinkB)
	w.match(out)
	out.Met |= w.sinkA.Met | w.sinkB.Met
}

func (w *differWorker) begin(out *explore.Sink[pair]) {
	w.ofA, w.ofB = w.ofA[:0], w.ofB[:0]
	w.states.Truncate(0)
	for _, k := range []*explore.RawSink{w.sinkA, w.sinkB} {
		k.Plain, k.Edge, k.Met = !out.Explains(), 0, 0
	}
}

// match emits the steps that both sides take. A step that only one side takes is emitted as a violation.
func (w *differWorker) match(out *explore.Sink[pair]) {
	for i := range w.ofA {
		a := &w.ofA[i]
		var found *sideStep
		for j := range w.ofB {
			if b := &w.ofB[j]; a.same(b) {
				b.shared = true
				found = cmp.Or(found, b)
			}
		}
		p := out.Slot()
		*p = pair{}
		w.typ.Copy(p.A.state(), a.state)
		if found != nil {
			w.typ.Copy(p.B.state(), found.state)
			w.emit(out, a, 0)
		} else {
			p.Side = onlyA
			w.emit(out, a, 1<<0)
		}
	}
	for j := range w.ofB {
		if b := &w.ofB[j]; !b.shared {
			p := out.Slot()
			*p = pair{Side: onlyB}
			w.typ.Copy(p.B.state(), b.state)
			w.emit(out, b, 1<<1)
		}
	}
}

func (w *differWorker) emit(out *explore.Sink[pair], l *sideStep, violated contract.Props) {
	if out.Explains() {
		out.Detail = l.detail
	}
	out.Commit(l.process, l.instance, violated, 0)
}

// compare looks for a behaviour of each side that the other lacks.
func (d *differ) compare(c *Comparison, opt *DiffOptions) error {
	if err := checkParcel(d.a.Type); err != nil {
		return err
	}
	search := opt.Options
	search.KeepGoing, search.Exact, search.Projected = false, false, false
	want := map[string]bool{"only A": true, "only B": true}
	for len(want) > 0 {
		search.Properties = slices.Collect(maps.Keys(want))
		r, err := explore.Run(d.Fork(), search)
		if err != nil {
			return err
		}
		c.Seconds += r.Seconds
		// Distinct includes the states that only one side reaches.
		c.Compared = max(c.Compared, r.Distinct)
		for _, v := range r.Violations {
			delete(want, v.Property)
			if v.Property == "only A" {
				c.OnlyA = d.divergence(v.Trace, onlyA)
			} else {
				c.OnlyB = d.divergence(v.Trace, onlyB)
			}
		}
		if len(r.Violations) == 0 || opt.First {
			c.LimitedBy = r.LimitedBy
			open := r.Status == report.Limit || len(r.Violations) > 0
			c.OnlyAOpen, c.OnlyBOpen = open && want["only A"], open && want["only B"]
			break
		}
	}
	c.Status = c.status()
	if c.Status == Same {
		c.Counts = &SideCounts{Common: c.Compared}
		return nil
	}
	if opt.Count {
		return countSides(d, c, opt.Options)
	}
	return nil
}

// divergence explains why the other side cannot take the last step of a behaviour.
func (d *differ) divergence(trace []report.TraceStep, side uint64) *Divergence {
	v := &Divergence{Trace: trace}
	mine, other := d.a, d.b
	if side == onlyB {
		mine, other = d.b, d.a
	}
	var parted explore.State // the state of the other side before the last step
	for i := range trace {
		p := trace[i].State.(pair)
		declare, others := p.A.state(), p.B.state()
		if side == onlyB {
			declare, others = others, declare
		}
		trace[i].State = mine.Type.Box(declare)
		if i == len(trace)-2 {
			parted = others
		}
		if i > 0 {
			trace[i].Reword(mine.Info()) // the sides may word the same step differently
		}
	}
	if parted != nil { // otherwise the initial states already differ
		blame(v, other, nil, parted)
	}
	return v
}

// blame records in v the guards that disable its last step on one side, or else that step's effect there. Among the
// possible states and step instances, it picks the one with the fewest unmet conditions. If l is nil, all fields
// are compared, including the step's message.
func blame(v *Divergence, spec *explore.Erased, l *projection, states ...explore.State) {
	last := &v.Trace[len(v.Trace)-1]
	same := func(process int, i contract.Instance, message string) bool {
		return process == last.Process && i == last.Instance && (l != nil || message == last.Message)
	}
	if e, ok := spec.Original.(explore.Attempter); ok && e.CanExplain() && last.Process >= 0 {
		v.Unoffered = e.Unoffered(last.Instance.Action)
		if v.Unoffered != "" {
			return
		}
		found := false
		for _, s := range states {
			e.Attempts(s, last.Instance.Action, func(process int, message string, at *contract.Attempt) {
				if same(process, at.Instance, message) && (!found || len(at.Refused) < len(v.Refused)) {
					found, v.Refused = true, slices.Clone(at.Refused)
				}
			})
		}
		if len(v.Refused) > 0 || !found && l != nil {
			return
		}
	}
	want := l.fields(last.Fields)
	for _, s := range states {
		for _, c := range explore.Successors(spec, s) {
			if !same(c.Process, c.Instance, c.Detail.Message) {
				continue
			}
			changes := report.Changes(l.fields(spec.Describe(c.State)), want)
			if v.Effect == nil || len(changes) < len(v.Effect) {
				v.Effect = changes
			}
		}
	}
}

// countSides fully explores both sides, and looks up B's fingerprints among those of A.
func countSides(d *differ, c *Comparison, opt explore.Options) error {
	opt.Exact, opt.Projected, opt.Properties = false, false, nil
	visitAll := func(spec *explore.Erased, visit func(explore.State)) (distinct uint64, ended bool, err error) {
		r, err := explore.Search(spec, opt, func(s explore.State) contract.Props {
			visit(s)
			return 0
		})
		if err != nil {
			return 0, false, err
		}
		c.Seconds += r.Seconds
		if r.Status == report.Limit {
			c.LimitedBy = r.LimitedBy
		}
		return r.Distinct, r.Status != report.Limit, nil
	}
	var ofA [256]struct { // shards, each with its own lock
		sync.Mutex
		list []uint64
	}
	a, ended, err := visitAll(d.a, func(s explore.State) {
		fp := d.fa(s)
		part := &ofA[fp>>56]
		part.Lock()
		part.list = append(part.list, fp)
		part.Unlock()
	})
	if !ended {
		return err
	}
	for i := range ofA {
		slices.Sort(ofA[i].list)
	}
	var common atomic.Uint64
	b, ended, err := visitAll(d.b, func(s explore.State) {
		fp := d.fb(s)
		if _, ok := slices.BinarySearch(ofA[fp>>56].list, fp); ok {
			common.Add(1)
		}
	})
	if n := common.Load(); ended {
		c.Counts = &SideCounts{Common: n, OnlyA: a - n, OnlyB: b - n}
	}
	return err
}
