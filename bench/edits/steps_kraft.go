package main

// This file finds the edits of KRaft that change a step of a model. steps_modules.go does so for the other modules.

import (
	"cmp"
	"maps"
	"slices"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/simulate"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

// wideModels enable all features at once. They are too large to explore exhaustively, so they are walked at random.
var wideModels = []system.Model{
	{
		Name: "wide", Voters: 3, Observers: 1, PreVote: kraft.All(4), Epochs: 4, Records: 2, Crashes: 2, Reads: 2, Resigns: 2, Late: 2,
		Snapshots: 3, Parts: 2, InFlight: 4, StaysDown: true, Park: true, Bootstrap: true,
	},
	{
		Name: "wide, dynamic", Voters: 3, Observers: 1, Epochs: 4, Records: 1, Crashes: 2, Reads: 1, Resigns: 1, Late: 1,
		Snapshots: 2, Adds: 1, Removes: 1, Updates: 1, InFlight: 4, StaysDown: true, CheckQuorum: true,
	},
	{
		Name: "wide, upgrade", Voters: 3, Observers: 1, PreVote: system.AOrB, Epochs: 4, Records: 1, Crashes: 2, Reads: 1, Resigns: 1,
		Late: 1, Snapshots: 2, Adds: 1, Removes: 1, InFlight: 4, Formed: true,
	},
}

// exploreKRaft returns the baseline of a model, for the edits from 1 to last.
func exploreKRaft(model *module.Model, last int) (*baseline, error) {
	m := &system.Model{Name: model.Name}
	for _, c := range model.Values() {
		if err := m.Set(c.Name, c.Value); err != nil {
			return nil, err
		}
	}
	c := newStepComparer(m, last)
	res, err := checker.Run(checker.Interned(c), checker.Options{Workers: 1, SkipValidation: true, KeepGoing: model.Unsafe != ""})
	if err != nil {
		return nil, err
	}
	b := baselineOf(model, res)
	b.Called, b.Changing = slices.Sorted(maps.Keys(c.called)), c.changing
	return b, nil
}

// walkKRaft takes random walks through a model, and returns those of the edits from 1 to last that change a step.
func walkKRaft(m *system.Model, last int) ([]int, error) {
	c := newStepComparer(m, last)
	_, err := simulate.Run(checker.Interned(c), simulate.Options{Workers: 1, Seed: sampleSeed, Duration: searchTimeout, KeepGoing: true})
	return c.changing, err
}

// stepComparer is the unedited System of a model. Whenever the checker asks it for steps, it also computes them under
// each edit, and compares. It is for one worker.
type stepComparer struct {
	*system.System
	// Each edit is in one of these lists. It is no longer compared once it has changed a step.
	unchanged, changing []int
	// rebuilt has the System under each edit of a function that runs while a System is built.
	rebuilt map[int]*system.System
	called  map[int]bool // the edits whose functions have been called
	calls   int          // of Local and Deliver so far
	scratch system.Steps // the steps under one edit
}

func newStepComparer(m *system.Model, last int) *stepComparer {
	c := &stepComparer{rebuilt: map[int]*system.System{}, called: map[int]bool{}}
	on.Called = c.called
	c.System = system.NewSystem(m, system.Variant{})
	on.Called = nil
	for edit := 1; edit <= last; edit++ {
		c.unchanged = append(c.unchanged, edit)
		if c.called[edit] {
			on.Edit = edit
			c.rebuilt[edit] = system.NewSystem(m, system.Variant{})
		}
	}
	on.Edit = 0
	return c
}

func (c *stepComparer) Local(r *kraft.Replica, of contract.Budget, out *system.Steps) {
	c.compare(r, nil, out, func(s *system.System, out *system.Steps) { s.Local(r, of, out) })
}

func (c *stepComparer) Deliver(r *kraft.Replica, m *kraft.Msg, out *system.Steps) {
	c.compare(r, m, out, func(s *system.System, out *system.Steps) { s.Deliver(r, m, out) })
}

// alwaysCompared is the number of states at the start of a search whose steps are all compared. Later ones are sampled.
const alwaysCompared = 500

// compare adds the steps that list gives without an edit to out. For a decreasing share of the calls, it also lists
// them under each edit.
func (c *stepComparer) compare(r *kraft.Replica, m *kraft.Msg, out *system.Steps, list func(*system.System, *system.Steps)) {
	c.calls++
	if c.calls%(c.calls/alwaysCompared+1) != 0 {
		list(c.System, out)
		return
	}
	from, called := len(out.List), map[int]bool{}
	on.Called = called
	list(c.System, out)
	on.Called = nil
	maps.Copy(c.called, called)
	steps := out.List[from:]
	timers := timerEffects(c.System, r, m, steps)

	c.unchanged = slices.DeleteFunc(c.unchanged, func(edit int) bool {
		if c.rebuilt[edit] == nil && !called[edit] {
			return false
		}
		changes := differsUnder(edit, func() bool {
			edited := cmp.Or(c.rebuilt[edit], c.System)
			c.scratch.List, c.scratch.Bounded = c.scratch.List[:0], 0
			list(edited, &c.scratch)
			meetsNewBound := c.scratch.Bounded&^out.Bounded != 0
			return meetsNewBound || !slices.Equal(c.scratch.List, steps) || !slices.Equal(timers, timerEffects(edited, r, m, steps))
		})
		if changes {
			c.changing = append(c.changing, edit)
		}
		return changes
	})
}

// differsUnder calls a comparison while an edit is active. A panic counts as a difference.
func differsUnder(edit int, differs func() bool) (result bool) {
	on.Edit = edit
	defer func() {
		on.Edit = 0
		result = recover() != nil || result
	}()
	return differs()
}

// timerEffects returns the effect of each step on r's timer, which is not part of a state.
func timerEffects(s *system.System, r *kraft.Replica, m *kraft.Msg, steps []contract.Step[kraft.Replica, kraft.Msg]) (effects []kraft.TimerEffect) {
	var next kraft.Replica
	for i := range steps {
		next = *r
		s.Take(kraft.ActionID(steps[i].Instance.Action), &next, m, runner.UnpackArgs(steps[i].Instance))
		effects = append(effects, s.Ctx.Timer)
	}
	return effects
}
