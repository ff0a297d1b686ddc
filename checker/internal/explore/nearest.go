package explore

import (
	"fmt"
	"math"
	"time"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/store"
	"github.com/quorate/quorate/checker/report"
)

// startSurvey prepares a single-threaded survey of a specification.
func startSurvey(spec *Erased, opt Options, what string) (*survey, func(), error) {
	switch {
	case opt.Exact:
		return nil, nil, fmt.Errorf("a search for %s does not support exact comparison", what)
	case opt.Projected:
		return nil, nil, fmt.Errorf("a search for %s does not count states without budgets", what)
	case opt.Order != report.BreadthFirst:
		return nil, nil, fmt.Errorf("a search for %s must be breadth first, so that the results are short", what)
	case opt.onDisk():
		return nil, nil, fmt.Errorf("a search for %s runs in memory and does not support files", what)
	case opt.Symmetry:
		return nil, nil, fmt.Errorf("a search for %s does not support symmetry", what)
	case opt.Workers > 1:
		return nil, nil, fmt.Errorf("a search for %s supports only one worker, not %d", what, opt.Workers)
	}
	w, err := NewWalker(spec, &opt)
	if err != nil {
		return nil, nil, err
	}
	noteListing(w.Info, &opt)
	s := newSurvey(w, ContextOf(&opt), opt.MaxDistinct)
	s.depthLimit = opt.MaxDepth
	began := time.Now()
	rate := Meter{At: began}
	stop := StartProgress(&opt, began, func(now time.Time) string {
		generated := s.shown.generated.Load()
		return fmt.Sprintf("%s, for %s: level %d of %s states, %s distinct, %s generated, %s/s%s, %.0f s",
			w.Info.Name, what, s.shown.level.Load(), Round(float64(s.shown.queue.Load())), Round(float64(s.shown.distinct.Load())),
			Round(float64(generated)), Round(rate.Read(now, generated)), MemoryText(), now.Sub(began).Seconds())
	})
	return s, func() { stop(); s.free() }, nil
}

// result returns the counts of a survey.
func (s *survey) result(began time.Time) *report.Result {
	s.Finish()
	r := &report.Result{
		LimitedBy: s.limitedBy, Distinct: s.Size(), Initial: s.initials,
		Depth: len(s.levels), Levels: s.levels, TableBytes: s.seen.Peak,
		Partial: s.limitedBy == "canceled" || s.limitedBy == "states",
	}
	for _, n := range s.levels {
		r.Widest = max(r.Widest, n)
	}
	r.Memory = report.Memory{
		Tables: s.seen.Peak, Frontier: 2 * r.Widest * uint64(s.spec.Type.Size), Parents: 8*uint64(cap(s.log)) + uint64(cap(s.actions)),
	}
	s.fillResult(r, began)
	return r
}

// Witnesses looks for a shortest behaviour that reaches each of the named Sometimes properties, or each Sometimes
// property if names is nil. The status is Found if all are reached, Absent if some are unreachable, and Limit if
// the search ended too early to decide.
func Witnesses(spec *Erased, names []string, opt Options) (result *report.Result, err error) {
	began := time.Now()
	opt.Properties = nil
	s, stop, err := startSurvey(spec, opt, "witnesses")
	if err != nil {
		return nil, err
	}
	defer stop()
	defer s.Recover(&err)
	wanted, err := (&Options{Properties: names}).selected(s.Info)
	if err != nil {
		return nil, err
	}
	for i, p := range s.Info.Properties {
		if p.Kind == contract.Sometimes {
			continue
		}
		if names != nil && wanted.Has(i) {
			return nil, fmt.Errorf("%s of %s is not a reachability property: it must hold in every %s", p.Name, s.Info.Name,
				map[contract.PropertyKind]string{contract.Invariant: "state", contract.Always: "step"}[p.Kind])
		}
		wanted = wanted.Without(contract.PropSet{}.With(i))
	}
	wanted = wanted.And(contract.Below(len(s.Info.Properties)))
	if !wanted.Any() {
		return nil, fmt.Errorf("%s has no Sometimes property", s.Info.Name)
	}
	var refs [contract.MaxProperties]store.Ref
	var order []int
	missing := wanted
	s.run(func(k *Child, ref store.Ref, _, reached contract.PropSet) (follow, more bool) {
		for i := range each(reached.Or(k.Reached).And(missing)) {
			refs[i], order, missing = ref, append(order, i), missing.Without(contract.PropSet{}.With(i))
		}
		return true, missing.Any()
	})
	r := s.result(began)
	r.Properties = verdicts(s.Info, wanted, contract.PropSet{}, wanted.Without(missing), s.limitedBy != "")
	r.MarkUntested(s.Info, s.reached)
	switch {
	case !missing.Any():
		r.Status, r.LimitedBy, r.Partial = report.Found, "", false
	case s.limitedBy == "":
		r.Status = report.Absent
	}
	for _, i := range order {
		trace, err := retraceShowing(s.spec, i, s.edges(refs[i]))
		if err != nil {
			return nil, err
		}
		p := s.Info.Properties[i]
		r.Witnesses = append(r.Witnesses, report.Witness{Property: p.Name, Doc: p.Doc, Trace: trace})
	}
	return r, nil
}

// actionCounts counts each action in a behaviour.
type actionCounts [math.MaxUint8 + 1]uint16

// within reports whether a behaviour with counts c takes every action at least as often as a behaviour with counts
// d. The first is then the second with added or reordered steps.
func (d *actionCounts) within(c *actionCounts) bool {
	for i := range d {
		if d[i] > c[i] {
			return false
		}
	}
	return true
}

// severalCounterexamples explores breadth first until it has the requested number of distinct counterexamples. Two
// counterexamples are distinct if they differ in the property or the last action, or if neither contains all
// actions of the other. Violating states are not expanded. Properties that restate a guard are ignored, unless they
// are selected or nothing else is violated.
func severalCounterexamples(spec *Erased, opt Options) (result *report.Result, err error) {
	began := time.Now()
	s, stop, err := startSurvey(spec, opt, "several counterexamples")
	if err != nil {
		return nil, err
	}
	defer stop()
	defer s.Recover(&err)
	type example struct {
		property int
		last     contract.ActionID
		counts   actionCounts
		ref      store.Ref
	}
	var list, restated []example
	var known contract.PropSet
	s.actions = []contract.ActionID{}
	s.run(func(k *Child, ref store.Ref, violated, _ contract.PropSet) (follow, more bool) {
		violated = violated.Or(k.Violated)
		if opt.Properties == nil {
			for i := range each(violated.And(s.Restating).Without(known)) {
				restated, known = append(restated, example{property: i, ref: ref}), known.With(i)
			}
			violated = violated.Without(s.Restating)
		}
		if !violated.Any() {
			return true, true
		}
		known = known.Or(violated)
		counts := s.count(k.Instance.Action, ref)
		for i := range s.Info.Properties {
			if !violated.Has(i) || len(list) == opt.Counterexamples {
				continue
			}
			old := false
			for j := range list {
				e := &list[j]
				old = old || e.property == i && e.last == k.Instance.Action && e.counts.within(&counts)
			}
			if !old {
				list = append(list, example{i, k.Instance.Action, counts, ref})
			}
		}
		return false, len(list) < opt.Counterexamples
	})
	r := s.result(began)
	ended := s.limitedBy != "" || len(list) > 0 // the successors of violating states were not explored
	if len(list) == 0 {
		list = restated
	}
	r.Properties = verdicts(s.Info, s.Selected, known, s.reached, ended)
	r.MarkUntested(s.Info, s.reached)
	for _, e := range list {
		v, err := s.Violation(e.property, s.edges(e.ref))
		if err != nil {
			return nil, err
		}
		r.Violations = append(r.Violations, v)
		r.Status = report.Violated
	}
	return r, nil
}

// count returns the action counts of the behaviour that ends with the given step.
func (s *survey) count(last contract.ActionID, ref store.Ref) (c actionCounts) {
	if ref.Parent() == store.Initial {
		return c
	}
	c[last]++
	for r := ref; r.Parent() != store.Initial; {
		o := r.Parent()
		r = s.log[o]
		if r.Parent() != store.Initial {
			c[s.actions[o]]++
		}
	}
	return c
}
