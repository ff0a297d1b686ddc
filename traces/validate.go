package traces

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/traces/internal/order"
	"github.com/quorate/quorate/traces/internal/scenes"
	"github.com/quorate/quorate/traces/internal/step"
	"github.com/quorate/quorate/traces/internal/worlds"
)

// Options of a validation.
type Options struct {
	// Run describes the nodes. If it is nil, every node with a trace is a voter with Pre-Vote.
	Run *Run
	// Hidden is how many hidden steps there may be between two events of a node.
	Hidden int
	// HiddenAt lists the nodes that may take them. Nil means all.
	HiddenAt []int32
	// NoInvariants skips the specification's properties.
	NoInvariants bool
	// Rules are the protocol's rules. Nil means kraft.CleanRules.
	Rules *kraft.Rules
	// Trial, if not nil, observes the guards of all tried actions.
	Trial *kraft.Trial
	// MaxWorlds is the most explanations tracked at once (default 256), and MaxSearch the most hidden actions tried
	// at one point (default 100000).
	MaxWorlds, MaxSearch int
	// At, if not nil, is called after every Every events, to report progress.
	At    func(events int64)
	Every int64

	beginsStatic bool  // the run is static until an upgrade
	pruneEvery   int64 // for tests
}

// Verdict is the result of a validation.
type Verdict int

// Verdicts. Accepted means that the run, with the reported hidden steps, is a behaviour of the specification and
// satisfies its properties. OutOfBudget means that a limit was reached first.
const (
	Accepted Verdict = iota
	Rejected
	OutOfBudget
)

var verdictNames = [...]string{"accepted", "rejected", "out of budget"}

func (v Verdict) String() string { return verdictNames[v] }

// MarshalText is String.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText parses the output of MarshalText.
func (v *Verdict) UnmarshalText(text []byte) error {
	i := slices.Index(verdictNames[:], string(text))
	if i < 0 {
		return fmt.Errorf("unknown verdict %q", text)
	}
	*v = Verdict(i)
	return nil
}

// Result of a validation.
type Result struct {
	Verdict   Verdict    `json:"verdict"`
	Stats     Stats      `json:"stats"`
	Rejection *Rejection `json:"rejection,omitempty"`
}

// Validate validates a run against the specification. An error means that the input is unreadable, or is a
// [MalformedError].
//
// It first takes hidden steps only where the next event needs them, and as few as possible. If that fails and
// opt.Hidden allows steps of every kind, it validates again with all choices of hidden steps, so that a rejection
// is a proof within the budget. The verdict is out of budget if there are too many choices, or if the events alone
// have too many explanations.
func Validate(inputs []Input, opt Options) (*Result, error) {
	res, err := validate(inputs, opt, likely)
	if errors.Is(err, step.ErrStatic) && showsUpgrade(inputs) {
		opt.beginsStatic = true
		res, err = validate(inputs, opt, likely)
	}
	if err != nil || res.Verdict == Accepted || res.Verdict == Rejected && opt.Hidden == 0 {
		return res, err
	}
	all, err := validate(inputs, opt, apart)
	if errors.Is(err, errTogether) {
		all, err = validate(inputs, opt, together)
	}
	if err != nil || all.Verdict != OutOfBudget {
		return all, err
	}
	if res.Verdict == Rejected {
		res.Verdict = OutOfBudget
		res.Rejection.Why += "; there are more ways to take hidden steps before it than were tried"
	}
	return res, nil
}

// way is a strategy for finding hidden steps.
type way int

const (
	likely   way = iota // the fewest, and only where an event needs them
	apart               // all of them, for each node separately
	together            // all, as worlds
)

// errTogether means that the nodes' hidden steps cannot be tracked separately.
var errTogether = errors.New("this operation needs validation with global states")

func validate(inputs []Input, opt Options, how way) (*Result, error) {
	return validateTo(inputs, opt, how, 0)
}

// validateTo is like validate. If stop is not 0, it is the number of the event that is known to be the first
// impossible one.
func validateTo(inputs []Input, opt Options, how way, stop int64) (*Result, error) {
	v, err := newValidator(inputs, opt)
	if err != nil {
		return nil, err
	}
	v.worlds.Exhaustive = how != likely
	defer v.queue.Close()
	if opt.Hidden > 0 {
		if how == apart {
			err = v.queue.Foresee()
		} else {
			v.queue.Unlogged, err = order.NeverSent(v.queue.Inputs, nil)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := v.queue.Load(); err != nil {
		return nil, err
	}
	v.stopAt = stop
	if how == apart {
		v.scenes = scenes.New(v.worlds)
		v.engine, v.queue.By = v.scenes, v.scenes
	}
	res, err := v.run()
	switch {
	case v.scenes != nil && (v.scenes.Violates || v.scenes.Tangled):
		return nil, errTogether
	case v.stopAt > 0 && stop == 0 && err == nil:
		return validateTo(inputs, opt, how, v.stopAt)
	}
	if err == nil && res.Rejection != nil {
		if left, ok := v.queue.Left(); ok {
			res.Stats.Total = res.Stats.Events + left
		}
	}
	return res, err
}

// engine tracks the states that explain the events so far. doc.go describes its two implementations.
type engine interface {
	order.Sender
	// Take applies node n's next event, or returns why it is impossible.
	Take(n int) *worlds.Failure
	// Settle drops data that is no longer needed, after an event was taken and counted.
	Settle(n int)
}

type validator struct {
	opt    Options
	who    *step.Members
	step   *step.Verifier
	queue  *order.Queue
	budget *worlds.Budget
	engine engine // worlds or scenes
	worlds *worlds.Engine
	scenes *scenes.Engine // nil: worlds are followed
	stopAt int64          // the number of the event known to be impossible, or 0
	quiet  bool           // do not explain rejections
}

func newValidator(inputs []Input, opt Options) (*validator, error) {
	opt.MaxWorlds, opt.MaxSearch = cmp.Or(opt.MaxWorlds, 256), cmp.Or(opt.MaxSearch, 100_000)
	if len(inputs) == 0 {
		return nil, errors.New("no trace")
	}
	if opt.At != nil && opt.Every < 1 {
		return nil, fmt.Errorf("every is %d, and At is to be called after each that many events", opt.Every)
	}
	first, err := order.OpenAll(queued(inputs))
	if err != nil {
		return nil, err
	}
	v, err := validatorOf(queued(inputs), first, opt)
	if err != nil {
		order.CloseAll(first)
	}
	return v, err
}

// validatorOf returns a validator for traces whose first events have been read.
func validatorOf(inputs []order.Input, first []order.Node, opt Options) (*validator, error) {
	run := opt.Run
	if run == nil {
		run = &Run{PreVote: PreVote{All: true}}
		for i := range first {
			run.Voters = append(run.Voters, first[i].ID.ID)
		}
	}
	who, err := run.members()
	if err != nil {
		return nil, err
	}
	who.Dynamic = who.Dynamic || opt.beginsStatic
	unsaid, err := run.Unlogged.check()
	if err != nil {
		return nil, err
	}
	for _, id := range opt.HiddenAt {
		if who.Index(id) < 0 {
			return nil, fmt.Errorf("hidden steps at node %d, which takes no part in the run (replicas %v)", id, who.IDs)
		}
	}
	// The pruning rules of internal/scenes assume a static voter set.
	b := &worlds.Budget{
		Hidden: opt.Hidden, MaxWorlds: opt.MaxWorlds, MaxSearch: opt.MaxSearch, NoInvariants: opt.NoInvariants,
		Clean: opt.Rules == nil && !who.Dynamic && !run.AsksVoters,
	}
	if opt.Rules == nil {
		opt.Rules = kraft.CleanRules()
	}
	if run.AsksVoters {
		rules := *opt.Rules
		rules.MayAsk = func(*kraft.Ctx, *kraft.Replica, kraft.ID) bool { return true }
		opt.Rules = &rules
	}
	step := &step.Verifier{Who: who, Unsaid: unsaid, Ctx: kraft.Ctx{Rules: opt.Rules, Voters: who.Voters, Dynamic: who.Dynamic, BeginsStatic: opt.beginsStatic, Trial: opt.Trial}}
	for n, id := range who.IDs {
		if run.Unlogged != nil {
			b.Each[n] = run.Unlogged.Hidden
		}
		if step.Free[n] = opt.Hidden > 0 && (opt.HiddenAt == nil || slices.Contains(opt.HiddenAt, id)); step.Free[n] {
			b.Each[n] = max(b.Each[n], opt.Hidden)
		}
	}
	q := &order.Queue{Who: who, Inputs: inputs, Every: cmp.Or(opt.pruneEvery, worlds.PruneEvery)}
	if err := q.Place(first); err != nil {
		return nil, err
	}
	v := &validator{opt: opt, who: who, step: step, queue: q, budget: b, worlds: worlds.New(who, step, q, b)}
	v.engine, q.By = v.worlds, v.worlds
	return v, nil
}

// run takes events until none is left or none is possible.
func (v *validator) run() (*Result, error) {
	if err := v.worlds.Survey(); err != nil {
		return nil, err
	}
	if v.scenes != nil && v.worlds.Cut.Partial {
		return nil, errTogether
	}
	if n, wrong := v.worlds.Begin(); wrong != nil {
		r := v.about(n)
		r.Action, r.Differences = "attach", wrong
		r.Why = "the event with which recording begins is no state of a replica"
		return v.result(r), nil
	}
	for {
		n := v.queue.Choose()
		if n < 0 {
			return v.end(), nil
		}
		if v.stopAt > 0 && v.queue.Stats.Events+1 == v.stopAt {
			v.scenes.Represent()
			return v.result(v.unsent(n)), nil
		}
		rejection := v.take(n)
		if rejection != nil {
			return v.result(rejection), nil
		}
		if v.queue.Nodes[n].Event.Detach != nil {
			if v.scenes != nil {
				return nil, errTogether
			}
			if err := v.worlds.Detached(n); err != nil {
				return nil, err
			}
		}
		if err := v.queue.Next(n); err != nil {
			return nil, err
		}
	}
}

// take takes node n's next event, or returns why it is impossible.
func (v *validator) take(n int) *Rejection {
	if f := v.engine.Take(n); f != nil {
		return v.rejection(n, f)
	}
	v.queue.Done(n)
	if v.opt.At != nil && v.queue.Stats.Events%v.opt.Every == 0 {
		v.opt.At(v.queue.Stats.Events)
	}
	v.engine.Settle(n)
	return nil
}

func (v *validator) result(rejection *Rejection) *Result {
	res := &Result{Stats: v.summary(), Rejection: rejection}
	switch {
	case rejection == nil:
	case v.budget.Exhausted:
		res.Verdict = OutOfBudget
	default:
		res.Verdict = Rejected
	}
	return res
}

// end returns the result when no node can continue.
func (v *validator) end() *Result {
	if v.scenes != nil {
		if v.stopAt = v.scenes.JudgeSilent(); v.stopAt > 0 {
			return v.result(&Rejection{}) // the caller validates again, up to that event
		}
		if v.scenes.Silent >= 0 && v.budget.Exhausted {
			return v.result(v.tooLong())
		}
		v.scenes.Represent()
	}
	for n := range v.who.IDs {
		if v.queue.Nodes[n].Ready {
			return v.result(v.stuck())
		}
	}
	return v.result(nil)
}

func short(name string) string { return filepath.Base(name) }
