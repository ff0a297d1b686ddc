package gate

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/ask"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

// This file answers a query for which no model is named. Its limits are counts, so that each machine gives the same answer.

const (
	// questionStates limits the states of all models together. A query that costs more for each state gets fewer.
	questionStates = 800_000
	// questionWalks is the number of long walks. Of each batch, the walk that matches first is shortened, which is the cheapest.
	questionWalks, walkBatch = 640, 64
)

// Answer is the result of a query in a module.
type Answer struct {
	Module *module.Module `json:"-"`
	// Status is Found, NotFound, or Limit if the search was canceled.
	Status report.Status `json:"status"`
	// Exhausted lists the models without a match, and Unfinished those that were too large. States counts the states of the former.
	Exhausted  []string `json:"exhausted"`
	Unfinished []string `json:"unfinished,omitempty"`
	States     uint64   `json:"states"`
	// Walks counts the long walks without a match, and Steps their steps.
	Walks int `json:"walks"`
	Steps int `json:"steps"`

	// Case and Result have the match. IsOfWalk is set if it comes from a long walk.
	Case     *Case           `json:"-"`
	Result   *checker.Result `json:"-"`
	IsOfWalk bool            `json:"-"`
	// Refusal is the first error of a model or a walk in which the query cannot be evaluated. Refused counts those.
	Refusal error `json:"-"`
	Refused int   `json:"refused,omitempty"`
}

// NotFound is the status of a query that the small models and the walks do not match. Unlike Absent, it is about no one model.
const NotFound report.Status = "not found"

// Ask tries a query in the first of some modules that has its names: in the cheap models that have what it mentions, smallest first,
// and then in long walks. With onlyWalks, it tries no model.
func Ask(modules []*module.Module, text string, v module.Variant, onlyWalks bool, opt checker.Options) (*Answer, error) {
	var refusal error
	for _, m := range modules {
		a := &Answer{Module: m, Status: NotFound, Exhausted: []string{}}
		if !onlyWalks {
			a.tryModels(text, v, opt)
		}
		if a.Status == NotFound && m.Walks != nil && m.Walks.Names != nil {
			a.tryWalks(text, v, opt)
		}
		if a.Status != NotFound || len(a.Exhausted)+len(a.Unfinished)+a.Walks > 0 {
			return a, nil
		}
		refusal = cmp.Or(refusal, a.Refusal)
	}
	return nil, cmp.Or(refusal, errNoCheapModel)
}

var errNoCheapModel = errors.New("no model is small enough to be tried by default: select one with -model NAME")

func (a *Answer) refuse(err error) { a.Refusal, a.Refused = cmp.Or(a.Refusal, err), a.Refused+1 }

func isCanceled(ctx context.Context) bool { return ctx != nil && ctx.Err() != nil }

// cheapModels returns the models that suit a query, smallest first. Those of unknown size come last.
func cheapModels(m *module.Module, words []string) (list []*module.Model) {
	for i := range m.Models {
		x := &m.Models[i]
		if !x.Deep && x.Unsafe == "" && (m.Suits == nil || m.Suits(x.Name, words)) {
			list = append(list, x)
		}
	}
	slices.SortStableFunc(list, func(a, b *module.Model) int { return cmp.Compare(a.Distinct-1, b.Distinct-1) })
	return list
}

func (a *Answer) tryModels(text string, v module.Variant, opt checker.Options) {
	words, left := ask.WordsOf(text), uint64(questionStates)
	left /= ask.CostOf(words)
	for _, model := range cheapModels(a.Module, words) {
		if left == 0 || model.Distinct > left {
			continue
		}
		// A variant or a temporal query may have more states than the pin. The command check tests a pinned model for mistakes.
		opt.MaxDistinct, opt.SkipValidation = min(left, cmp.Or(4*model.Distinct, left)), model.Distinct > 0
		c := Of(model)
		run, err := c.New(v)
		if err == nil {
			a.Result, err = run.Find(text, opt)
		}
		if err != nil {
			a.refuse(err)
			continue
		}
		opt.Notes, left = nil, left-min(left, a.Result.Distinct) // the next model would repeat the notes
		switch {
		case a.Result.Status == report.Found:
			a.Status, a.Case = report.Found, c
			return
		case isCanceled(opt.Context):
			a.Status = report.Limit
			return
		case a.Result.Status == report.Absent:
			a.Exhausted, a.States = append(a.Exhausted, model.Name), a.States+a.Result.Distinct
		default:
			a.Unfinished = append(a.Unfinished, model.Name)
		}
	}
}

func (a *Answer) tryWalks(text string, v module.Variant, opt checker.Options) {
	began, walks := time.Now(), a.Module.Walks
	question, err := ask.NewQuestion(walks.Names(), text, len(a.Exhausted) > 0)
	if err != nil {
		a.Refusal, a.Refused = err, a.Refused+1 // it lists the most names
		return
	}
	for first := 0; first < questionWalks && a.Status == NotFound; first += walkBatch {
		options := func(i int) module.WalkOptions {
			return module.WalkOptions{Variant: v, Seed: 1, Number: uint64(first + i), Question: question}
		}
		batch, err := AtOnce(opt.Workers, walkBatch, func(i int) (*module.Walk, error) { return walks.Take(options(i)) })
		if err != nil {
			a.refuse(err)
			return
		}
		if best := a.count(batch); best >= 0 {
			a.describe(options(best), text, began)
		} else if isCanceled(opt.Context) {
			a.Status = report.Limit
		}
	}
}

// count counts the walks without a match. It returns the index of the shortest one with a match, or -1.
func (a *Answer) count(batch []*module.Walk) (best int) {
	best = -1
	for i, w := range batch {
		switch {
		case w.Found && (best < 0 || w.Steps < batch[best].Steps):
			best = i
		case w.Found:
		case w.Unasked != nil || w.Panic != nil:
			a.refuse(cmp.Or(w.Unasked, w.Panic))
		default:
			a.Walks, a.Steps = a.Walks+1, a.Steps+w.Steps
		}
	}
	return best
}

// describe takes a matching walk again, and makes it the answer.
func (a *Answer) describe(o module.WalkOptions, text string, began time.Time) {
	o.Describe = true
	w, err := a.Module.Walks.Take(o)
	if err != nil {
		a.refuse(err)
		return
	}
	a.Status, a.Case, a.IsOfWalk = report.Found, WalkCase(a.Module), true
	a.Result = &checker.Result{
		Spec: a.Case.Name, Status: report.Found, Question: text, Order: report.DepthFirst,
		Processes: w.Processes, Legend: w.Legend, Witness: w.Behaviour, Seconds: time.Since(began).Seconds(),
	}
}
