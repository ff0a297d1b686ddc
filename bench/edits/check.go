package main

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/bench/edits/on"
	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/timers"
)

// largest is the state count of the largest liveness model that is checked.
const largest = 100_000

// checkEdit runs the default checks of a module with an edit enabled, until an outcome is violated. names are the models
// in which the edit may change a step.
func checkEdit(m *module.Module, edit int, names []string, clean map[string]*reach) (v verdict) {
	on.Edit = edit
	v.By = byNothing
	v.checkProgress(m)
	v.checkModels(m, names, clean)
	v.checkLiveness(m)
	switch {
	case len(names) > 0:
		v.checkSwarm(m)
	case m.Name != "election":
		v.checkKnownBugs(m)
	}
	if m.Name == "election" {
		v.checkTimers()
	}
	return v
}

// note replaces the verdict by a more conclusive one.
func (v *verdict) note(by, what, model string) {
	if slices.Index(ways, by) < slices.Index(ways, v.By) {
		v.By, v.Model = by, model
		v.What, _, _ = strings.Cut(what, "\n")
	}
}

// explore searches a model up to a number of states, and notes any violation or error. It then returns nil.
func (v *verdict) explore(model *module.Model, most uint64) *checker.Result {
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	defer cancel()
	var res *checker.Result
	run, err := model.New(module.Variant{})
	if err == nil {
		opt := checker.Options{Workers: 1, MaxDistinct: most, Context: ctx, SkipValidation: true, KeepGoing: model.Unsafe != ""}
		if v.By == byGuard {
			opt.Properties = gate.Outcomes(model.Module(), run.Info())
		}
		res, err = run.Run(opt)
	}
	switch {
	case err != nil:
		v.note(byError, err.Error(), model.Name)
	case len(res.Violations) == 0 || model.Unsafe != "":
		return res
	case gate.GuardOnly(model.Module(), res):
		v.note(byGuard, res.Violations[0].Property, model.Name)
		return v.explore(model, most)
	default:
		v.note(byProperty, res.Violations[0].Property, model.Name)
	}
	return nil
}

// grown is the number of states after which the search of an edited model ends.
func grown(states uint64) uint64 { return 2*states + 1000 }

func settles(m *module.Model) bool {
	return slices.ContainsFunc(m.Values(), func(c module.Value) bool { return c.Name == "settles" && c.Value == "true" })
}

// checkProgress explores the models with the property Settles, whose schedule takes steps that were not compared.
func (v *verdict) checkProgress(m *module.Module) {
	for _, model := range smallestFirst(m) {
		if settles(&model) && !v.violatesOutcome() {
			v.explore(&model, grown(model.Distinct))
		}
	}
}

// checkTimers checks the module that gives KRaft's actions their time.
func (v *verdict) checkTimers() {
	timed := timers.Module()
	for _, model := range smallestFirst(timed) {
		if !v.violatesOutcome() {
			v.explore(&model, largest)
		}
	}
	v.checkSwarm(timed)
}

// smallestFirst returns the default models that are expected to hold.
func smallestFirst(m *module.Module) []module.Model {
	list := slices.DeleteFunc(slices.Clone(m.Models), func(x module.Model) bool { return x.Deep || x.Unsafe != "" || isByRounds(&x) })
	slices.SortStableFunc(list, func(a, b module.Model) int { return cmp.Compare(a.Distinct, b.Distinct) })
	return list
}

// checkModels explores the named models, and compares them with their unedited runs.
func (v *verdict) checkModels(m *module.Module, names []string, clean map[string]*reach) {
	left := map[string]int{} // reachability properties, with the number of models that may still reach each
	for _, c := range clean {
		for _, p := range c.Reached {
			left[p]++
		}
	}
	for _, name := range names {
		if v.States >= enough || v.violatesOutcome() {
			return
		}
		model, _ := m.ModelNamed(name)
		if settles(model) {
			continue
		}
		was := clean[name]
		most := min(enough-v.States, grown(was.Distinct))
		res := v.explore(model, most)
		if res == nil {
			v.States += was.Distinct
			continue
		}
		v.States += res.Distinct
		complete := res.Status != checker.Limit && res.Distinct < most
		if res.Distinct > was.Distinct || complete && (res.Distinct != was.Distinct || res.Depth != was.Depth) {
			v.note(byCounts, "", name)
		}
		for _, p := range reached(res) {
			delete(left, p)
		}
		for _, p := range was.Reached {
			if complete && left[p] > 0 {
				left[p]--
				if left[p] == 0 {
					v.note(byNever, p, "")
				}
			}
		}
	}
}

// checkKnownBugs checks the module's mutations. It is used when no model calls the edited function, which may exist only
// for a mutation.
func (v *verdict) checkKnownBugs(m *module.Module) {
	for i := range m.Mutations {
		mu := &m.Mutations[i]
		if m.OnlyInTheEnd(mu) {
			continue
		}
		a, err := gate.Try(m, mu, checker.Options{Workers: 1, MaxDistinct: largest / 10})
		if err != nil || a.Result.Status != checker.Limit && !a.AsPinned() {
			v.note(byCounts, "", mu.ID)
			return
		}
	}
}

// checkLiveness checks the small liveness models, smallest first.
func (v *verdict) checkLiveness(m *module.Module) {
	lives := slices.SortedFunc(slices.Values(m.Lives), func(a, b module.Live) int { return cmp.Compare(a.Pin.Distinct, b.Pin.Distinct) })
	for _, l := range lives {
		if l.Deep || l.Pin.Distinct > largest || v.violatesOutcome() {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), longest)
		res, err := m.RunLive(&l, "", checker.Options{Workers: 1, Context: ctx, SkipValidation: true})
		cancel()
		switch {
		case err != nil:
			v.note(byError, err.Error(), l.Name)
		case len(res.Violations) > 0:
			v.note(byEnd, res.Violations[0].Property, l.Name)
		}
	}
}

func (v *verdict) checkSwarm(m *module.Module) {
	if m.Swarm == nil || v.violatesOutcome() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), longest)
	defer cancel()
	r, err := gate.RunSwarm(m, gate.SwarmOptions{Seed: 1, Outcomes: true, Raw: true}, checker.Options{Workers: 1, Context: ctx})
	switch where := "the swarm of " + m.Name; {
	case err != nil:
		v.note(byError, err.Error(), where)
	case r.Failure != nil:
		v.note(byProperty, r.Failure.Result.Violations[0].Property, where)
	}
}
