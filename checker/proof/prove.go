package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/checker/contract"
)

// Options limit how much of a domain is tested.
type Options struct {
	Context context.Context
	// Samples is the number of random states, most of which satisfy the invariant. The default is [DefaultSamples].
	Samples int
	// Seed selects the states. The result does not depend on Workers, which defaults to one for
	// each core.
	Seed    uint64
	Workers int
	// Only, if set, tests only the named step and ends the run when it fails. The number of states
	// drawn by then depends on Workers.
	Only string
}

// DefaultSamples is ten times the number of states that the specification's proofs need to find a
// violation of each conjunct that can be violated.
const DefaultSamples = 150_000

// StepKind is the kind of claim that a proof step makes.
type StepKind string

const (
	// StepLemma is a fact about single steps or values, in every case of a domain.
	StepLemma StepKind = "lemma"
	// StepInvariant is a conjunct that holds initially and is kept by every step.
	StepInvariant StepKind = "invariant"
	// StepTheorem follows from the invariant within a state.
	StepTheorem StepKind = "theorem"
)

// Use describes the effect of removing one conjunct from a proof.
type Use string

const (
	// UseNeeded means that another step fails without the conjunct.
	UseNeeded Use = "needed"
	// UseConclusion means that no step of this proof depends on the conjunct, as is usual for its
	// goal.
	UseConclusion Use = "conclusion"
	// UseImplied means that no state was found in which only this conjunct fails.
	UseImplied Use = "implied"
)

// Step is the result of one step of a proof.
type Step struct {
	Name string   `json:"name"`
	Kind StepKind `json:"kind"`
	Doc  string   `json:"doc"`
	// Checks counts evaluations: cases for a lemma, transitions for an invariant, states for a
	// theorem.
	Checks uint64 `json:"checks"`
	// Failure is the smallest counterexample found. Fails counts the failures, and Under lists the
	// actions that caused them.
	Failure *Induction `json:"failure,omitempty"`
	Fails   uint64     `json:"fails"`
	Under   []string   `json:"under,omitempty"`
	// For an invariant, Use reports whether the proof needs it, Alone counts the states in which
	// only it failed, and Breaks is the step that fails without it.
	Use    Use        `json:"use,omitempty"`
	Alone  uint64     `json:"alone,omitempty"`
	Breaks *Induction `json:"breaks,omitempty"`
	// Without names the conjuncts without which a theorem fails.
	Without []string `json:"without,omitempty"`
}

// Induction is a counterexample to induction: a state that satisfies the hypothesis, a transition,
// and the next state, in which Step does not hold.
type Induction struct {
	Step string `json:"step"`
	// Action is empty if Step fails in the state itself, without a transition.
	Action string           `json:"action,omitempty"`
	Told   string           `json:"told,omitempty"`
	Before []contract.Field `json:"before,omitempty"`
	After  []contract.Field `json:"after,omitempty"`
	// Initial reports whether Before is an initial state.
	Initial bool `json:"initial,omitempty"`

	size  int
	block int
}

// Firings counts the steps of one action, or those that took one branch.
type Firings struct {
	Name  string `json:"name"`
	Count uint64 `json:"count"`
}

// Result is the outcome of testing a proof.
type Result struct {
	Proof string `json:"proof"`
	Doc   string `json:"doc"`
	Steps []Step `json:"steps"`
	// Drawn counts the states drawn, and Satisfy those that satisfy the hypothesis. The transitions
	// from these are counted by action.
	Drawn   uint64    `json:"drawn"`
	Satisfy uint64    `json:"satisfy"`
	Initial uint64    `json:"initial"`
	Firings []Firings `json:"firings"`
	// Branches counts the transitions that took each required branch.
	Branches []Firings `json:"branches,omitempty"`
	// Vacuous lists the gaps in the test, such as an action that never fired or a hypothesis that
	// no state satisfied.
	Vacuous []string `json:"vacuous,omitempty"`
	Seconds float64  `json:"seconds"`
	// Stopped reports whether the context ended the run.
	Stopped bool `json:"stopped,omitempty"`
}

// Failed names the steps that do not hold.
func (r *Result) Failed() []string {
	var names []string
	for i := range r.Steps {
		if r.Steps[i].Failure != nil {
			names = append(names, r.Steps[i].Name)
		}
	}
	return names
}

// Step returns the step with the given name, or nil.
func (r *Result) Step(name string) *Step {
	for i := range r.Steps {
		if r.Steps[i].Name == name {
			return &r.Steps[i]
		}
	}
	return nil
}

// ExitCode returns 0 if every step holds and none is vacuous, 1 if one fails, and 3 if the run was
// stopped or drew too few states for a verdict.
func (r *Result) ExitCode() int {
	switch {
	case len(r.Failed()) > 0:
		return 1
	case r.Stopped, len(r.Vacuous) > 0:
		return 3
	}
	return 0
}

// blockSize is the number of states drawn from one random stream.
const blockSize = 250

// dropTries limits, for each block and conjunct, the expanded states in which only that conjunct
// fails. A few are enough.
const dropTries = 6

// Prove tests every step of a proof in its domain.
func Prove[S any](p *contract.Proof[S], o Options) (*Result, error) {
	if err := proofError(p, &o); err != nil {
		return nil, err
	}
	start := time.Now()
	v := newProver(p, &o)
	v.lemmas()
	v.Initial(p.Domain())
	if !v.enough() {
		v.induction()
	}
	v.result.Stopped = o.Context.Err() != nil && !v.done.Load()
	v.conclude()
	v.result.Seconds = time.Since(start).Seconds()
	return v.result, nil
}

func proofError[S any](p *contract.Proof[S], o *Options) error {
	o.Context = cmp.Or(o.Context, context.Background())
	o.Samples = cmp.Or(o.Samples, DefaultSamples)
	o.Workers = cmp.Or(o.Workers, runtime.GOMAXPROCS(0))
	known := map[string]bool{}
	var errs []error
	names := p.StepNames()
	for _, c := range p.Assumed {
		names = append(names, c.Name)
	}
	for _, name := range names {
		if known[name] {
			errs = append(errs, fmt.Errorf("proof %s: two steps are named %s", p.Name, name))
		}
		known[name] = true
	}
	switch n := len(p.Assumed) + len(p.Invariant) + len(p.Theorem); {
	case n > 64:
		errs = append(errs, fmt.Errorf("proof %s: %d conjuncts, want at most 64", p.Name, n))
	case o.Samples < 0 || o.Workers < 0:
		errs = append(errs, fmt.Errorf("proof %s: invalid options: %d samples, %d workers", p.Name, o.Samples, o.Workers))
	case o.Only != "" && !known[o.Only]:
		errs = append(errs, fmt.Errorf("proof %s has no step %s", p.Name, o.Only))
	}
	return errors.Join(errs...)
}

// prover runs one proof.
type prover[S any] struct {
	proof *contract.Proof[S]
	opt   *Options
	// all holds the assumed conjuncts, the invariant and the theorem, in this order. The invariant
	// starts at index own, and the theorem at index claims.
	all         []contract.Conjunct[S]
	own, claims int
	result      *Result
	steps       int // index in result.Steps of the first conjunct of the invariant
	done        atomic.Bool

	mu      sync.Mutex
	firings []uint64
	reached [64]uint64
	under   map[failing]bool
	against []uint64
}

func newProver[S any](p *contract.Proof[S], o *Options) *prover[S] {
	v := &prover[S]{proof: p, opt: o, result: &Result{Proof: p.Name, Doc: p.Doc}}
	v.all = append(append(append(v.all, p.Assumed...), p.Invariant...), p.Theorem...)
	v.own, v.claims = len(p.Assumed), len(p.Assumed)+len(p.Invariant)
	v.firings = make([]uint64, len(p.Actions))
	v.against = make([]uint64, len(v.all))
	v.under = map[failing]bool{}
	for _, l := range p.Lemmas {
		for _, f := range l.Facts {
			v.result.Steps = append(v.result.Steps, Step{Name: f.Name, Kind: StepLemma, Doc: f.Doc})
		}
	}
	v.steps = len(v.result.Steps)
	for i, c := range v.all {
		kind := StepInvariant
		if i >= v.claims {
			kind = StepTheorem
		}
		if i >= v.own {
			v.result.Steps = append(v.result.Steps, Step{Name: c.Name, Kind: kind, Doc: c.Doc})
		}
	}
	return v
}

// step returns the result for conjunct i, or nil if it is assumed.
func (v *prover[S]) step(i int) *Step {
	if i < v.own {
		return nil
	}
	return &v.result.Steps[v.steps+i-v.own]
}

// enough reports whether the step named by Options.Only has failed.
func (v *prover[S]) enough() bool {
	if v.opt.Only == "" {
		return false
	}
	s := v.result.Step(v.opt.Only)
	return s != nil && s.Failure != nil
}

func (v *prover[S]) lemmas() {
	at := 0
	for _, l := range v.proof.Lemmas {
		fired := make([]uint64, len(l.Actions))
		steps := v.result.Steps[at : at+len(l.Facts)]
		at += len(l.Facts)
		if only := v.opt.Only; only != "" && !slices.ContainsFunc(l.Facts, func(f contract.Fact) bool { return f.Name == only }) {
			continue
		}
		cases := uint64(0)
		l.Cases(func(a contract.ActionID, failed uint64, tell func() string) bool {
			cases++
			action := ""
			if l.Actions != nil {
				fired[a]++
				action = l.Actions[a]
			}
			for i := range steps {
				if failed>>i&1 == 0 {
					continue
				}
				s := &steps[i]
				s.Fails++
				if s.Failure == nil {
					s.Failure = &Induction{Step: s.Name, Action: action, Told: tell()}
				}
				if action != "" && !slices.Contains(s.Under, action) {
					s.Under = append(s.Under, action)
				}
			}
			return (cases%1024 != 0 || v.opt.Context.Err() == nil) && !v.enough()
		})
		for i := range steps {
			steps[i].Checks = cases
			if cases == 0 {
				v.result.Vacuous = append(v.result.Vacuous, steps[i].Name+": no case")
			}
		}
		for a, n := range fired {
			if n == 0 && l.Actions[a] != "" && !v.enough() {
				v.result.Vacuous = append(v.result.Vacuous, steps[0].Name+": "+l.Actions[a]+" never fired")
			}
		}
	}
}

// Initial checks the initial states.
func (v *prover[S]) Initial(d contract.Domain[S]) {
	d.Init(func(s *S) {
		v.result.Initial++
		for i := range v.all {
			if i < v.own || v.all[i].Holds(s) {
				continue
			}
			st := v.step(i)
			st.Fails++
			if st.Failure == nil {
				st.Failure = &Induction{Step: st.Name, Before: d.Describe(s), Initial: true}
			}
		}
	})
}

// induction draws states, block by block.
func (v *prover[S]) induction() {
	blocks := (v.opt.Samples + blockSize - 1) / blockSize
	var next atomic.Int64
	var all sync.WaitGroup
	for range min(v.opt.Workers, max(blocks, 1)) {
		all.Go(func() {
			w := &proveWorker[S]{v: v, domain: v.proof.Domain()}
			for !v.done.Load() && v.opt.Context.Err() == nil {
				b := int(next.Add(1) - 1)
				if b >= blocks {
					break
				}
				w.block(b, min(blockSize, v.opt.Samples-b*blockSize))
			}
		})
	}
	all.Wait()
}

// conclude records the vacuous steps and the use of each conjunct.
func (v *prover[S]) conclude() {
	r := v.result
	for a, n := range v.firings {
		if v.proof.Actions[a] != "" {
			r.Firings = append(r.Firings, Firings{v.proof.Actions[a], n})
		}
	}
	for i := range v.all {
		st := v.step(i)
		if st == nil {
			continue
		}
		for a := range v.proof.Actions {
			if v.under[failing{i, contract.ActionID(a)}] {
				st.Under = append(st.Under, v.proof.Actions[a])
			}
		}
		for c := v.own; c < v.claims; c++ {
			if v.against[i]>>c&1 == 1 {
				st.Without = append(st.Without, v.all[c].Name)
			}
		}
		if st.Kind != StepInvariant || v.opt.Only != "" {
			continue
		}
		switch {
		case st.Breaks != nil:
			st.Use = UseNeeded
		case st.Alone > 0:
			st.Use = UseConclusion
		default:
			st.Use = UseImplied
		}
	}
	for b, name := range v.proof.Branches {
		if name != "" {
			r.Branches = append(r.Branches, Firings{name, v.reached[b]})
		}
	}
	if v.opt.Only != "" || r.Stopped {
		return
	}
	if r.Satisfy == 0 {
		r.Vacuous = append(r.Vacuous, "no state satisfies the invariant")
	}
	for _, f := range r.Firings {
		if f.Count == 0 {
			r.Vacuous = append(r.Vacuous, f.Name+" never fired")
		}
	}
	for _, b := range r.Branches {
		if b.Count == 0 {
			r.Vacuous = append(r.Vacuous, b.Name+" was never reached")
		}
	}
}

// dice is a seeded source of random numbers.
type dice struct{ rand.PCG }

// Intn implements Dice.
func (d *dice) Intn(n int) int { return int(uint64(uint32(d.Uint64()>>32)) * uint64(n) >> 32) }
