package simulate

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"math/bits"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// Options configures random simulation.
type Options struct {
	// Context ends the run early, with status Limit. nil: context.Background().
	Context context.Context
	// Workers is the number of goroutines that walk. 0: GOMAXPROCS.
	Workers int
	// A behaviour depends only on Seed and its number, not on the number of workers or on other behaviours.
	Seed uint64
	// First is the number of the first behaviour, Behaviours how many there are at
	// most. 0: until Duration is over.
	First, Behaviours uint64
	// Depth is the number of steps after which a behaviour ends. 0: 100.
	Depth int
	// Duration ends the run. 0: none.
	Duration time.Duration
	// Properties names the properties to check; nil means all.
	Properties []string
	// Weights multiplies the chance of actions, by name; 0 switches one off.
	Weights map[string]float64
	// Even draws actions uniformly, apart from Weights. Otherwise each behaviour draws its own action weights,
	// which reaches more states.
	Even bool
	// KeepGoing goes on after a violation.
	KeepGoing bool
	// SkipValidation is as in checker.Options.
	SkipValidation bool
	// Raw leaves counterexamples as they were found.
	Raw bool
	// Show keeps the steps of the first behaviour, for a reader.
	Show bool
	// Swarm makes small searches of behaviours, each of at most so many states, in a
	// part of the model. 0: walk.
	Swarm int
	// Progress and the following fields are as in checker.Options.
	Progress        io.Writer
	ProgressEvery   time.Duration
	ProgressAfter   time.Duration
	ProgressInPlace bool
}

// Result is the result of a simulation. Seed, First and Behaviours determine all its numbers, except times, and
// Actions.Within after a violation.
type Result struct {
	Spec      string        `json:"spec"`
	Processes []string      `json:"processes,omitempty"`
	Legend    string        `json:"legend,omitempty"`
	Status    report.Status `json:"status"`
	LimitedBy string        `json:"limited_by,omitempty"`
	// Vacuity says why nothing was checked if Status is Vacuous.
	Vacuity string `json:"vacuity,omitempty"`
	Mode    string `json:"mode"` // "walks" or "swarm"
	Seed    uint64 `json:"seed"`
	First   uint64 `json:"first"`
	Depth   int    `json:"depth"`

	// Behaviours counts the completed behaviours, and Steps their steps. Judged counts the checked states: every
	// successor of a visited state is checked, whether taken or not.
	Behaviours uint64 `json:"behaviours"`
	Steps      uint64 `json:"steps"`
	Judged     uint64 `json:"judged"`
	// Distinct estimates the number of distinct checked states from a HyperLogLog sketch of their fingerprints. Its
	// standard error is DistinctError.
	Distinct      uint64  `json:"distinct_estimate"`
	DistinctError float64 `json:"distinct_error"`
	// Lengths has the number of behaviours that ended after so many steps; Stuck
	// those that found no step, Stopped those whose only steps lay beyond a bound.
	Lengths []uint64 `json:"lengths"`
	Stuck   uint64   `json:"stuck"`
	Stopped uint64   `json:"stopped"`
	// Swarm holds the counts of a swarm search.
	Swarm *SwarmCounts `json:"swarm,omitempty"`

	Actions    []report.ActionCount `json:"actions"`
	Properties []Property           `json:"properties"`
	Violations []Violation          `json:"violations,omitempty"`
	// Behaviour is the one that was asked to be shown.
	Behaviour []report.TraceStep `json:"behaviour,omitempty"`

	Workers int     `json:"workers"`
	Seconds float64 `json:"seconds"`
}

// Property is the result of a simulation for one property.
type Property struct {
	report.PropertyResult
	// Behaviours counts those that came by it: reached or violated it. First is the
	// number of the first.
	Behaviours uint64 `json:"behaviours"`
	First      uint64 `json:"first"`
}

// SeenViolation is a violation that a behaviour came by.
type Violation struct {
	report.Violation
	// Behaviour is its number, and Found how many steps it took; Trace may be shorter.
	Behaviour uint64 `json:"behaviour"`
	Found     int    `json:"found"`
}

// outcome is the result of one behaviour.
type outcome struct {
	steps, judged     uint64
	length            int
	stuck, stopped    bool
	fired             []uint32
	violated, reached contract.Props
	edges             map[int][]uint32 // of violations
	swarm             SwarmCounts
	sketch            *sketch // of the checked states
}

// simulation is a run of behaviours.
type simulation[S any] struct {
	spec    explore.Spec[S]
	opt     Options
	info    *contract.Info
	weights []float64
	began   time.Time
	ctx     context.Context

	next     atomic.Uint64 // behaviours handed out
	last     atomic.Uint64 // those beyond are not wanted: an earlier one violates
	mu       sync.Mutex    // guards the following fields
	merged   uint64        // all before it are in result
	early    map[uint64]*outcome
	result   *Result
	sketch   sketch
	edges    map[int][]uint32
	sketches sync.Pool
	// for the progress report
	behaviours, steps, judged atomic.Uint64
}

// simulator is one worker of a simulation.
type simulator[S any] struct {
	*explore.Walker[S]
	run *simulation[S]
	// of the behaviour under way
	character uint64
	off       [math.MaxUint8 + 1]bool
	path      []uint32 // its edges, of a walk
	swarm     *swarm[S]
}

// Run generates random behaviours of a specification and checks their states and steps.
//
// It draws an enabled action and then one of its instances. The draw uses hashes of the successors instead of their
// order, which for an interned System depends on earlier states. Behaviour k of a seed is therefore always the
// same.
func Run[S any](spec explore.Spec[S], opt Options) (*Result, error) {
	run, err := newSimulation(spec, opt)
	if err != nil {
		return nil, err
	}
	n := opt.Workers
	if n <= 0 {
		n = runtime.GOMAXPROCS(0)
	}
	if opt.Behaviours > 0 && opt.Behaviours < uint64(n) {
		n = int(opt.Behaviours)
	}
	run.result.Workers = n
	if opt.Duration > 0 {
		ctx, cancel := context.WithTimeout(run.ctx, opt.Duration)
		defer cancel()
		run.ctx = ctx
	}
	walks := make([]*simulator[S], n)
	for i := range walks {
		w, err := explore.NewWalker(spec, &explore.Options{Properties: opt.Properties, SkipValidation: opt.SkipValidation})
		if err != nil {
			return nil, err
		}
		walks[i] = &simulator[S]{Walker: w, run: run}
		w.Path = func() []uint32 { return walks[i].path }
		if opt.Swarm > 0 {
			walks[i].swarm = &swarm[S]{memory: newBounded(opt.Swarm)}
			w.Path = walks[i].swarm.stack.Path
			defer store.FreeWords(walks[i].swarm.memory.slots)
		}
	}
	stop := run.report()
	var wg sync.WaitGroup
	errs := make([]error, n)
	for i, w := range walks {
		wg.Go(func() {
			if errs[i] = w.work(); errs[i] != nil {
				run.last.Store(0) // the others end too
			}
		})
	}
	wg.Wait()
	stop()
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	return run.finish(walks)
}

func newSimulation[S any](spec explore.Spec[S], opt Options) (*simulation[S], error) {
	info := spec.Info()
	opt.Context = cmp.Or(opt.Context, context.Background())
	opt.Depth = cmp.Or(opt.Depth, 100)
	switch {
	case opt.Depth < 0:
		return nil, fmt.Errorf("behaviours of %d steps: want at least 1", opt.Depth)
	case opt.Swarm < 0 || opt.Swarm > maxSwarm:
		return nil, fmt.Errorf("a swarm of searches of %d states: want 1 to %d", opt.Swarm, maxSwarm)
	case opt.Duration < 0:
		return nil, fmt.Errorf("simulation time %s must be positive", opt.Duration)
	case opt.Behaviours == 0 && opt.Duration == 0 && opt.Context.Done() == nil:
		return nil, fmt.Errorf("a simulation of %s needs an end: a number of behaviours, or a time", info.Name)
	case opt.First+opt.Behaviours < opt.First:
		return nil, fmt.Errorf("behaviour numbers overflow: first %d, count %d", opt.First, opt.Behaviours)
	}
	weights, err := actionWeights(info, opt.Weights)
	if err != nil {
		return nil, err
	}
	run := &simulation[S]{
		spec: spec, opt: opt, info: info, began: time.Now(), ctx: opt.Context, weights: weights,
		merged: opt.First, early: map[uint64]*outcome{}, edges: map[int][]uint32{},
		result: &Result{
			Spec: info.Name, Processes: info.Processes, Legend: info.Legend, Status: report.NoViolation, Mode: "walks",
			Seed: opt.Seed, First: opt.First, Depth: opt.Depth, DistinctError: sketchError, Lengths: make([]uint64, opt.Depth+1),
		},
	}
	if opt.Swarm > 0 {
		run.result.Mode, run.result.Swarm = "swarm", &SwarmCounts{States: opt.Swarm}
	}
	for _, name := range info.Actions {
		run.result.Actions = append(run.result.Actions, report.ActionCount{Name: name})
	}
	for _, p := range info.Properties {
		run.result.Properties = append(run.result.Properties, Property{
			PropertyResult: report.PropertyResult{Name: p.Name, Kind: p.Kind.String(), Restates: p.Restates, Verdict: "open"},
		})
	}
	run.sketches.New = func() any { return new(sketch) }
	run.next.Store(opt.First)
	run.last.Store(math.MaxUint64)
	if opt.Behaviours > 0 {
		run.last.Store(opt.First + opt.Behaviours - 1)
	}
	return run, nil
}

func (run *simulation[S]) newOutcome() *outcome {
	return &outcome{fired: make([]uint32, len(run.info.Actions)), edges: map[int][]uint32{}, sketch: run.sketches.Get().(*sketch)}
}

// actionWeights gives each action its weight.
func actionWeights(info *contract.Info, named map[string]float64) ([]float64, error) {
	weights := slices.Repeat([]float64{1}, len(info.Actions))
	for name, w := range named {
		i := slices.Index(info.Actions, name)
		if i < 0 {
			return nil, fmt.Errorf("%s has no action %q to weigh; it has %s", info.Name, name, strings.Join(info.Actions, ", "))
		}
		if !(w >= 0 && w <= 1e9) {
			return nil, fmt.Errorf("the weight of %s is %v: want 0 to 1e9", name, w)
		}
		weights[i] = w
	}
	return weights, nil
}

// work takes behaviours until there are none left.
func (w *simulator[S]) work() (err error) {
	defer w.Recover(&err)
	run := w.run
	for {
		k := run.next.Add(1) - 1
		if k > run.last.Load() || run.ctx.Err() != nil {
			return nil
		}
		var o *outcome
		if w.swarm != nil {
			o = w.search(k)
		} else {
			o = w.walk(k)
		}
		if o == nil {
			return nil // interrupted
		}
		run.take(k, o)
	}
}

// take adds the outcome of a behaviour to the result, in the order of numbers.
func (run *simulation[S]) take(k uint64, o *outcome) {
	run.behaviours.Add(1)
	run.steps.Add(o.steps)
	run.judged.Add(o.judged)
	run.mu.Lock()
	defer run.mu.Unlock()
	run.early[k] = o
	for {
		o := run.early[run.merged]
		if o == nil || run.merged > run.last.Load() {
			return
		}
		delete(run.early, run.merged)
		run.add(run.merged, o)
		run.merged++
	}
}

// add counts behaviour k, after all before it.
func (run *simulation[S]) add(k uint64, o *outcome) {
	r := run.result
	r.Behaviours++
	r.Steps += o.steps
	r.Judged += o.judged
	run.sketch.merge(o.sketch)
	*o.sketch = sketch{}
	run.sketches.Put(o.sketch)
	r.Lengths[min(o.length, len(r.Lengths)-1)]++
	if o.stuck {
		r.Stuck++
	}
	if o.stopped {
		r.Stopped++
	}
	for i, n := range o.fired {
		r.Actions[i].Fired += uint64(n)
	}
	if r.Swarm != nil {
		r.Swarm.add(&o.swarm)
	}
	ends := false
	for i := range r.Properties {
		p := &r.Properties[i]
		switch {
		case o.reached>>i&1 == 1 && run.info.Properties[i].Kind == contract.Sometimes:
			p.Verdict = "reached"
		case o.violated>>i&1 == 1:
			p.Verdict = "violated"
			if p.Behaviours == 0 {
				run.edges[i] = o.edges[i]
			}
			ends = ends || p.Restates == ""
		default:
			continue
		}
		if p.Behaviours++; p.Behaviours == 1 {
			p.First = k
		}
	}
	if ends && !run.opt.KeepGoing {
		run.last.Store(k)
	}
}

// finish derives the verdicts from the counts.
func (run *simulation[S]) finish(walks []*simulator[S]) (_ *Result, err error) {
	defer explore.Recover(&err)
	r := run.result
	// Of an interrupted run some outcomes wait for one that never came.
	rest := slices.Sorted(maps.Keys(run.early))
	for _, k := range rest {
		if k <= run.last.Load() {
			run.add(k, run.early[k])
		}
	}
	for _, w := range walks {
		w.Finish()
		for i := range r.Actions {
			r.Actions[i].Within += w.Sink.Within[i]
		}
	}
	r.Distinct = min(uint64(math.Round(run.sketch.estimate())), r.Judged)
	if err := run.ctx.Err(); err != nil && run.opt.Context.Err() != nil {
		r.Status, r.LimitedBy = report.Limit, "canceled"
	}
	for i, p := range r.Properties {
		edges := run.edges[i]
		if edges == nil {
			continue
		}
		if p.Restates == "" || r.Status == report.NoViolation {
			r.Status = report.Violated
		}
		found := len(edges) - 1
		if !run.opt.Raw {
			var err error
			if edges, err = explore.Shrink(run.spec, i, edges); err != nil {
				return nil, err
			}
		}
		v, err := walks[0].Violation(i, edges)
		if err != nil {
			return nil, err
		}
		r.Violations = append(r.Violations, Violation{Violation: v, Behaviour: p.First, Found: found})
	}
	slices.SortStableFunc(r.Violations, func(a, b Violation) int {
		if (a.Restates == "") != (b.Restates == "") {
			return len(a.Restates) - len(b.Restates)
		}
		return len(a.Trace) - len(b.Trace)
	})
	kept := r.Properties[:0]
	for i, p := range r.Properties {
		if walks[0].Selected>>i&1 == 1 {
			kept = append(kept, p)
		}
	}
	r.Properties = kept
	if run.opt.Show {
		walks[0].walk(run.opt.First)
		trace, err := explore.Retrace(run.spec, run.info, walks[0].path)
		if err != nil {
			return nil, err
		}
		r.Behaviour = trace
	}
	r.Seconds = time.Since(run.began).Seconds()
	return r, nil
}

// walk takes behaviour k, and ends it after a step that violates a property; nil if it was
// interrupted.
func (w *simulator[S]) walk(k uint64) *outcome {
	o := w.run.newOutcome()
	random := chance(w.run.opt.Seed, k)
	w.character, w.path = random, w.path[:0]
	soFar := func() []uint32 { return slices.Clone(w.path) }
	w.Begin()
	if len(w.Children) == 0 {
		panic(fmt.Errorf("%s has no initial state", w.Info.Name))
	}
	choice := w.anyOf(random, func(*explore.Child[S]) bool { return true })
	for n := 0; ; n++ {
		if n%64 == 0 && w.run.ctx.Err() != nil {
			return nil
		}
		if end := w.judge(o, soFar); end {
			return o
		}
		w.path = append(w.path, choice.Edge)
		if n > 0 {
			o.steps++
			o.length++
			o.fired[choice.Instance.Action]++
		}
		if n == w.run.opt.Depth {
			return o
		}
		state := choice.State
		w.Enumerate(&state)
		random = chance(random, uint64(n))
		if len(w.Children) == 0 {
			o.stuck, o.stopped = w.Sink.Met == 0, w.Sink.Met != 0
			return o
		}
		if choice = w.draw(random); choice == nil { // all are switched off
			o.stopped = true
			return o
		}
	}
}

// judge checks every successor and reports whether one violates a property. It builds the path so far
// only if needed.
func (w *simulator[S]) judge(o *outcome, soFar func() []uint32) (end bool) {
	var by [64]*explore.Child[S]
	for i := range w.Children {
		k := &w.Children[i]
		violated, reached := w.Check(k)
		violated |= k.Violated
		o.reached |= reached | k.Reached
		o.judged++
		o.sketch.add(k.Fp)
		for v := violated &^ o.violated; v != 0; v &= v - 1 {
			p := bits.TrailingZeros64(uint64(v))
			if by[p] == nil || k.Fp < by[p].Fp {
				by[p] = k
			}
		}
	}
	for p, k := range by {
		if k != nil {
			o.violated |= 1 << p
			o.edges[p] = append(soFar(), k.Edge)
		}
	}
	return o.violated&^w.Restating != 0
}

// liking returns the current behaviour's weight for an action. Varying the weights keeps the behaviours from all
// missing the same states.
func (w *simulator[S]) liking(a contract.ActionID) float64 {
	if w.off[a] {
		return 0
	}
	if w.run.opt.Even {
		return w.run.weights[a]
	}
	return w.run.weights[a] * likings[chance(w.character^store.HashK0, uint64(a))%uint64(len(likings))]
}

// likings were compared by how soon known bugs are found. All alike misses twice as
// many in the same time; wider ones, or one draw for each process, find fewer too.
var likings = [...]float64{0.1, 0.5, 1, 1, 2, 5}

// draw draws an action by its weight among those of the children, and then one of its
// children; nil if all have weight 0.
func (w *simulator[S]) draw(random uint64) *explore.Child[S] {
	best, action, before := math.Inf(1), -1, -1
	for i := range w.Children {
		a := int(w.Children[i].Instance.Action)
		if a == before { // those of an action mostly follow each other
			continue
		}
		before = a
		weight := w.liking(w.Children[i].Instance.Action)
		if weight == 0 {
			continue
		}
		// The least of exponential variates falls to each by its rate.
		u := float64(chance(random, uint64(a))>>11+1) / (1 << 53)
		if key := -math.Log(u) / weight; key < best {
			best, action = key, a
		}
	}
	return w.anyOf(random, func(k *explore.Child[S]) bool { return int(k.Instance.Action) == action })
}

// anyOf draws one of the children that are wanted; nil if none is.
func (w *simulator[S]) anyOf(random uint64, wanted func(*explore.Child[S]) bool) (chosen *explore.Child[S]) {
	var least uint64
	for i := range w.Children {
		k := &w.Children[i]
		if !wanted(k) {
			continue
		}
		if h := w.lot(k, random); chosen == nil || h < least {
			least, chosen = h, k
		}
	}
	return chosen
}

// chance is a random number that follows from two others, of which one may count
// up: hash is mixed twice, since the fold of one product keeps neighbours alike.
func chance(a, b uint64) uint64 {
	return store.Mix(store.Mix(a^store.HashK0, b^store.HashK1)^b*store.Spread, store.HashK3) ^ a
}

// lot returns a step's random number, derived from its contents instead of its position.
func (w *simulator[S]) lot(k *explore.Child[S], random uint64) uint64 {
	step := uint64(k.Instance.Args)<<16 ^ uint64(k.Instance.Action)<<8 ^ uint64(uint8(k.Process))
	return chance(k.Fp^random, step)
}

// report reports on a simulation.
func (run *simulation[S]) report() (stop func()) {
	o := explore.Options{
		Progress: run.opt.Progress, ProgressEvery: run.opt.ProgressEvery,
		ProgressAfter: run.opt.ProgressAfter, ProgressInPlace: run.opt.ProgressInPlace,
	}
	rate := explore.Meter{At: run.began}
	return explore.LinesOf(&o, run.began, func(now time.Time) string {
		judged := run.judged.Load()
		return fmt.Sprintf("%s, %s of seed %d: %s behaviours, %s steps, %s states judged, %s/s%s, %.0f s",
			run.info.Name, run.result.Mode, run.opt.Seed, explore.Round(float64(run.behaviours.Load())), explore.Round(float64(run.steps.Load())),
			explore.Round(float64(judged)), explore.Round(rate.Read(now, judged)), explore.MemoryText(), now.Sub(run.began).Seconds())
	})
}
