package simulate

// This file takes random walks through a model.

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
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
	// Context ends the run early, with status Limit. The default is context.Background().
	Context context.Context
	// Workers is the number of goroutines. The default is GOMAXPROCS.
	Workers int
	// A behaviour depends only on Seed and its number, not on the number of workers or on other behaviours.
	Seed uint64
	// First is the number of the first behaviour, and Behaviours is the maximum number of behaviours. If it is 0,
	// only Duration ends the run.
	First, Behaviours uint64
	// Depth is the maximum number of steps in a behaviour. The default is 100.
	Depth int
	// Duration limits the run time. 0 means no limit.
	Duration time.Duration
	// Properties names the properties to check; nil means all.
	Properties []string
	// Weights multiplies the probability of the named actions. A weight of 0 disables the action.
	Weights map[string]float64
	// Even draws actions uniformly, apart from Weights. Otherwise each behaviour draws its own action weights,
	// which reaches more states.
	Even bool
	// KeepGoing continues the run after a violation.
	KeepGoing bool
	// SkipValidation is as in checker.Options.
	SkipValidation bool
	// Raw disables the shortening of counterexamples.
	Raw bool
	// Show records the steps of the first behaviour for display.
	Show bool
	// Swarm, if positive, replaces each random walk by a small search of at most that many states in a random part
	// of the model.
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
	// Vacuity explains why nothing was checked if Status is Vacuous.
	Vacuity string `json:"vacuity,omitempty"`
	Mode    string `json:"mode"` // "walks", "swarm" or LongWalks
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
	// Lengths[n] is the number of behaviours that ended after n steps. Stuck counts those that had no step, and
	// Stopped those whose only steps lay beyond a bound.
	Lengths []uint64 `json:"lengths"`
	Stuck   uint64   `json:"stuck"`
	Stopped uint64   `json:"stopped"`
	// Swarm holds the counts of a swarm search.
	Swarm *SwarmCounts `json:"swarm,omitempty"`

	Actions    []report.ActionCount `json:"actions"`
	Properties []Property           `json:"properties"`
	Violations []Violation          `json:"violations,omitempty"`
	// Unchecked names the model's liveness properties, which no finite behaviour can violate. The command sets it.
	Unchecked []string `json:"unchecked,omitempty"`
	// Behaviour is the behaviour that Options.Show recorded.
	Behaviour []report.TraceStep `json:"behaviour,omitempty"`

	Workers int     `json:"workers"`
	Seconds float64 `json:"seconds"`
}

// LongWalks is the mode of walks that a specification schedules itself. They check only the states that they visit, and
// do not estimate how many are distinct.
const LongWalks = "long walks"

// Property is the result of a simulation for one property.
type Property struct {
	report.PropertyResult
	// Behaviours counts the behaviours that reached or violated the property. First is the number of the first of
	// them.
	Behaviours uint64 `json:"behaviours"`
	First      uint64 `json:"first"`
}

// Violation is a violation that a random behaviour found.
type Violation struct {
	report.Violation
	// Behaviour is the behaviour's number, and Found is its length before shortening. Trace may be shorter.
	Behaviour uint64 `json:"behaviour"`
	Found     int    `json:"found"`
}

// outcome is the result of one behaviour.
type outcome struct {
	steps, checked    uint64
	length            int
	stuck, stopped    bool
	fired             []uint32
	violated, reached contract.PropSet
	edges             map[int][]uint32 // of violations
	swarm             SwarmCounts
	sketch            *sketch // the sketch of the checked states
}

// simulation holds the shared state of one run.
type simulation struct {
	spec    *explore.Erased
	opt     Options
	info    *contract.Info
	weights []float64
	began   time.Time
	ctx     context.Context

	next     atomic.Uint64 // the number of behaviours handed out
	last     atomic.Uint64 // later behaviours are not needed, because this one has a violation
	mu       sync.Mutex    // guards the following fields
	merged   uint64        // all earlier behaviours are merged into result
	early    map[uint64]*outcome
	result   *Result
	sketch   sketch
	edges    map[int][]uint32
	sketches *sync.Pool // a pointer, since a pool that was used keeps the value that contains it alive
	// for the progress report
	behaviours, steps, checked atomic.Uint64
}

// simulator is one worker of a simulation.
type simulator struct {
	*explore.Walker
	run *simulation
	// seeds the action weights of the current behaviour
	weightSeed uint64
	off        [math.MaxUint8 + 1]bool
	path       []uint32      // the edges of the current walk
	state      explore.State // the last state of the current walk
	swarm      *swarm
}

// Run generates random behaviours of a specification and checks their states and steps.
//
// It draws an enabled action and then one of its instances. The draw uses hashes of the successors instead of their
// order, which for an interned System depends on earlier states. Behaviour k of a seed is therefore always the
// same.
func Run[S any](spec explore.Spec[S], opt Options) (*Result, error) {
	return runErased(explore.Erase(spec), opt)
}

func runErased(spec *explore.Erased, opt Options) (*Result, error) {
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
	walks := make([]*simulator, n)
	for i := range walks {
		w, err := explore.NewWalker(spec, &explore.Options{Properties: opt.Properties, SkipValidation: opt.SkipValidation})
		if err != nil {
			return nil, err
		}
		walks[i] = &simulator{Walker: w, run: run, state: spec.Type.Scratch()}
		w.Path = func() []uint32 { return walks[i].path }
		if opt.Swarm > 0 {
			walks[i].swarm = &swarm{memory: newBounded(opt.Swarm), stack: explore.NewStack(spec.Type)}
			w.Path = walks[i].swarm.stack.Path
			defer store.FreeWords(walks[i].swarm.memory.slots)
		}
	}
	stop := run.report()
	var wg sync.WaitGroup
	errs := make([]error, n)
	for i, w := range walks {
		wg.Go(func() {
			errs[i] = w.work()
			if errs[i] != nil {
				run.last.Store(0) // stop the other workers too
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

func newSimulation(spec *explore.Erased, opt Options) (*simulation, error) {
	info := spec.Info()
	opt.Context = cmp.Or(opt.Context, context.Background())
	opt.Depth = cmp.Or(opt.Depth, 100)
	switch {
	case opt.Depth < 0:
		return nil, fmt.Errorf("invalid behaviour depth %d: want at least 1", opt.Depth)
	case opt.Swarm < 0 || opt.Swarm > maxSwarm:
		return nil, fmt.Errorf("invalid swarm size of %d states: want 1 to %d", opt.Swarm, maxSwarm)
	case opt.Duration < 0:
		return nil, fmt.Errorf("simulation time %s must be positive", opt.Duration)
	case opt.Behaviours == 0 && opt.Duration == 0 && opt.Context.Done() == nil:
		return nil, fmt.Errorf("a simulation of %s needs a limit: a number of behaviours, or a duration", info.Name)
	case opt.First+opt.Behaviours < opt.First:
		return nil, fmt.Errorf("behaviour numbers overflow: first %d, count %d", opt.First, opt.Behaviours)
	}
	weights, err := actionWeights(info, opt.Weights)
	if err != nil {
		return nil, err
	}
	run := &simulation{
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
			Name: p.Name, Kind: p.Kind.String(), Restates: p.Restates, Verdict: "open",
		})
	}
	run.sketches = &sync.Pool{New: func() any { return new(sketch) }}
	run.next.Store(opt.First)
	run.last.Store(math.MaxUint64)
	if opt.Behaviours > 0 {
		run.last.Store(opt.First + opt.Behaviours - 1)
	}
	return run, nil
}

func (run *simulation) newOutcome() *outcome {
	return &outcome{fired: make([]uint32, len(run.info.Actions)), edges: map[int][]uint32{}, sketch: run.sketches.Get().(*sketch)}
}

// actionWeights returns the weight of each action.
func actionWeights(info *contract.Info, named map[string]float64) ([]float64, error) {
	weights := slices.Repeat([]float64{1}, len(info.Actions))
	for name, w := range named {
		i := slices.Index(info.Actions, name)
		if i < 0 {
			return nil, fmt.Errorf("cannot set a weight: %s has no action %q; known: %s", info.Name, name, strings.Join(info.Actions, ", "))
		}
		if !(w >= 0 && w <= 1e9) {
			return nil, fmt.Errorf("the weight of %s is %v: want 0 to 1e9", name, w)
		}
		weights[i] = w
	}
	return weights, nil
}

// work runs behaviours until none is left.
func (w *simulator) work() (err error) {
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

// take merges the outcome of a behaviour into the result, in the order of behaviour numbers.
func (run *simulation) take(k uint64, o *outcome) {
	run.behaviours.Add(1)
	run.steps.Add(o.steps)
	run.checked.Add(o.checked)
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

// add counts behaviour k. All earlier behaviours must have been counted.
func (run *simulation) add(k uint64, o *outcome) {
	r := run.result
	r.Behaviours++
	r.Steps += o.steps
	r.Judged += o.checked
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
		case o.reached.Has(i) && run.info.Properties[i].Kind == contract.Sometimes:
			p.Verdict = "reached"
		case o.violated.Has(i):
			p.Verdict = "violated"
			if p.Behaviours == 0 {
				run.edges[i] = o.edges[i]
			}
			ends = ends || p.Restates == ""
		default:
			continue
		}
		p.Behaviours++
		if p.Behaviours == 1 {
			p.First = k
		}
	}
	if ends && !run.opt.KeepGoing {
		run.last.Store(k)
	}
}

// finish derives the verdicts from the counts.
func (run *simulation) finish(walks []*simulator) (_ *Result, err error) {
	defer explore.Recover(&err)
	r := run.result
	// After an interrupt, some outcomes still wait for an earlier behaviour that never finished.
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
	explore.SortStable(r.Violations, func(a, b Violation) int {
		if (a.Restates == "") != (b.Restates == "") {
			return len(a.Restates) - len(b.Restates)
		}
		return len(a.Trace) - len(b.Trace)
	})
	kept := r.Properties[:0]
	for i, p := range r.Properties {
		if walks[0].Selected.Has(i) {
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

// walk runs behaviour k, and stops after a step that violates a property. It returns nil if it was interrupted.
func (w *simulator) walk(k uint64) *outcome {
	o := w.run.newOutcome()
	random := hashPair(w.run.opt.Seed, k)
	w.weightSeed, w.path = random, w.path[:0]
	soFar := func() []uint32 { return slices.Clone(w.path) }
	w.Begin()
	if len(w.Children) == 0 {
		panic(fmt.Errorf("%s has no initial state", w.Info.Name))
	}
	choice := w.anyOf(random, func(*explore.Child) bool { return true })
	for n := 0; ; n++ {
		if n%64 == 0 && w.run.ctx.Err() != nil {
			return nil
		}
		if end := w.checkSuccessors(o, soFar); end {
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
		w.run.spec.Type.Copy(w.state, choice.State)
		w.Enumerate(w.state)
		random = hashPair(random, uint64(n))
		if len(w.Children) == 0 {
			o.stuck, o.stopped = w.Sink.Met == 0, w.Sink.Met != 0
			return o
		}
		choice = w.draw(random)
		if choice == nil { // all enabled actions have weight 0
			o.stopped = true
			return o
		}
	}
}

// checkSuccessors checks every successor and reports whether one violates a property. It builds the path so far
// only if needed.
func (w *simulator) checkSuccessors(o *outcome, soFar func() []uint32) (end bool) {
	var by map[int]*explore.Child
	for i := range w.Children {
		k := &w.Children[i]
		violated, reached := w.Check(k)
		violated = violated.Or(k.Violated).Without(o.violated)
		o.reached = o.reached.Or(reached).Or(k.Reached)
		o.checked++
		o.sketch.add(k.Fp)
		if violated.Any() && by == nil {
			by = map[int]*explore.Child{}
		}
		for p := range violated.All() {
			if by[p] == nil || k.Fp < by[p].Fp {
				by[p] = k
			}
		}
	}
	for p, k := range by {
		o.violated = o.violated.With(p)
		o.edges[p] = append(soFar(), k.Edge)
	}
	return o.violated.Without(w.Restating).Any()
}

// randomWeight returns the current behaviour's weight for an action. Varying the weights keeps the behaviours from
// all missing the same states.
func (w *simulator) randomWeight(a contract.ActionID) float64 {
	if w.off[a] {
		return 0
	}
	if w.run.opt.Even {
		return w.run.weights[a]
	}
	return w.run.weights[a] * randomWeights[hashPair(w.weightSeed^store.HashK0, uint64(a))%uint64(len(randomWeights))]
}

// randomWeights were tuned by how quickly they find known bugs. Equal weights miss twice as many bugs in the same
// time. A wider range, or separate weights for each process, also finds fewer.
var randomWeights = [...]float64{0.1, 0.5, 1, 1, 2, 5}

// draw picks an enabled action by weight, and then one of that action's successors. It returns nil if all weights
// are 0.
func (w *simulator) draw(random uint64) *explore.Child {
	best, action, before := math.Inf(1), -1, -1
	for i := range w.Children {
		a := int(w.Children[i].Instance.Action)
		if a == before { // the successors of one action are usually adjacent
			continue
		}
		before = a
		weight := w.randomWeight(w.Children[i].Instance.Action)
		if weight == 0 {
			continue
		}
		// Among exponential variates, each is the smallest with a probability proportional to its rate.
		u := float64(hashPair(random, uint64(a))>>11+1) / (1 << 53)
		if key := -math.Log(u) / weight; key < best {
			best, action = key, a
		}
	}
	return w.anyOf(random, func(k *explore.Child) bool { return int(k.Instance.Action) == action })
}

// anyOf picks a random successor for which wanted is true. It returns nil if there is none.
func (w *simulator) anyOf(random uint64, wanted func(*explore.Child) bool) (chosen *explore.Child) {
	var least uint64
	for i := range w.Children {
		k := &w.Children[i]
		if !wanted(k) {
			continue
		}
		if h := w.stepHash(k, random); chosen == nil || h < least {
			least, chosen = h, k
		}
	}
	return chosen
}

// hashPair derives a random number from two inputs, one of which may be a counter. It mixes twice, because a single
// folded multiplication leaves consecutive inputs correlated.
func hashPair(a, b uint64) uint64 {
	return store.Mix(store.Mix(a^store.HashK0, b^store.HashK1)^b*store.Spread, store.HashK3) ^ a
}

// stepHash returns a step's random number, derived from its contents instead of its position.
func (w *simulator) stepHash(k *explore.Child, random uint64) uint64 {
	step := uint64(k.Instance.Args)<<16 ^ uint64(k.Instance.Action)<<8 ^ uint64(uint8(k.Process))
	return hashPair(k.Fp^random, step)
}

// report starts periodic progress reports, and returns a function that stops them.
func (run *simulation) report() (stop func()) {
	o := explore.Options{
		Progress: run.opt.Progress, ProgressEvery: run.opt.ProgressEvery,
		ProgressAfter: run.opt.ProgressAfter, ProgressInPlace: run.opt.ProgressInPlace,
	}
	rate := explore.Meter{At: run.began}
	return explore.StartProgress(&o, run.began, func(now time.Time) string {
		checked := run.checked.Load()
		return fmt.Sprintf("%s, %s of seed %d: %s behaviours, %s steps, %s states checked, %s/s%s, %.0f s",
			run.info.Name, run.result.Mode, run.opt.Seed, explore.Round(float64(run.behaviours.Load())), explore.Round(float64(run.steps.Load())),
			explore.Round(float64(checked)), explore.Round(rate.Read(now, checked)), explore.MemoryText(), now.Sub(run.began).Seconds())
	})
}
