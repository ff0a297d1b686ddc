package gate

// This file takes the long random walks of a module.

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
	"github.com/quorate/quorate/checker/simulate"
)

// WalkCase returns a case that names the long walks of m in reports. It cannot be explored.
func WalkCase(m *module.Module) *Case { return namedCase(m, m.Walks.Name) }

func namedCase(m *module.Module, name string) *Case {
	model := m.Models[0]
	model.Name = name
	return &Case{Model: &model}
}

// RunWalks takes long walks of m, which must have [module.Walks], until one violates a property. By default it checks
// the outcomes. Of the options it uses those that select behaviours and properties, and Raw and Show. A walk that
// panics is an error, unless there is a variant or KeepGoing is set: a bug may lead to states that actions do not expect.
func RunWalks(m *module.Module, v module.Variant, opt simulate.Options) (*simulate.Result, error) {
	checked, err := walkProperties(m, opt.Properties)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	r := newWalksResult(m.Walks, &opt)
	options := module.WalkOptions{Variant: v, Seed: opt.Seed, Properties: checked, Raw: opt.Raw}
	const batch = 32
	for r.Status == report.NoViolation && (opt.Behaviours == 0 || r.Behaviours < opt.Behaviours) {
		if opt.Context != nil && opt.Context.Err() != nil {
			r.Status, r.LimitedBy = checker.Limit, "canceled"
			break
		}
		if opt.Duration > 0 && time.Since(began) > opt.Duration {
			break
		}
		first, n := opt.First+r.Behaviours, min(batch, cmp.Or(opt.Behaviours, ^uint64(0))-r.Behaviours)
		walks, err := AtOnce(opt.Workers, int(n), func(i int) (*module.Walk, error) {
			o := options
			o.Number = first + uint64(i)
			return m.Walks.Take(o)
		})
		if err != nil { // every walk reports the same error
			_, err = m.Walks.Take(options)
			return nil, err
		}
		for _, w := range walks {
			options.Number = opt.First + r.Behaviours
			if w.Panic != nil && v == (module.Variant{}) && !opt.KeepGoing {
				return nil, fmt.Errorf("%s, walk %d of seed %d: %w", r.Spec, options.Number, opt.Seed, w.Panic)
			}
			addWalk(r, w, options.Number)
			if w.Violated.Any() || opt.Show && r.Behaviours == 1 {
				if err := describeWalk(r, m.Walks, options); err != nil {
					return nil, err
				}
			}
			if w.Violated.Any() {
				break
			}
		}
	}
	unchecked := func(p simulate.Property) bool {
		i := slices.IndexFunc(m.Walks.Properties, func(q checker.Property) bool { return q.Name == p.Name })
		return !checked.Has(i)
	}
	r.Actions = slices.DeleteFunc(r.Actions, func(a report.ActionCount) bool { return a.Name == "" })
	r.Properties, r.Seconds = slices.DeleteFunc(r.Properties, unchecked), time.Since(began).Seconds()
	return r, nil
}

// walkProperties returns the named properties, or else the outcomes and the goals.
func walkProperties(m *module.Module, names []string) (set contract.PropSet, err error) {
	var known []string
	for i, p := range m.Walks.Properties {
		known = append(known, p.Name)
		if slices.Contains(names, p.Name) || names == nil && (isOutcome(m, &p) || p.Kind == checker.Sometimes) {
			set = set.With(i)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return set, report.Unknown("property", name, known)
		}
	}
	return set, nil
}

func newWalksResult(walks *module.Walks, opt *simulate.Options) *simulate.Result {
	r := &simulate.Result{Spec: walks.Name, Status: report.NoViolation, Mode: simulate.LongWalks, Seed: opt.Seed, First: opt.First}
	r.Workers = cmp.Or(opt.Workers, runtime.GOMAXPROCS(0))
	for _, name := range walks.Actions {
		r.Actions = append(r.Actions, report.ActionCount{Name: name})
	}
	for _, p := range walks.Properties {
		result := report.PropertyResult{Name: p.Name, Kind: p.Kind.String(), Restates: p.Restates, Verdict: "open"}
		r.Properties = append(r.Properties, simulate.Property{PropertyResult: result})
	}
	return r
}

func addWalk(r *simulate.Result, w *module.Walk, number uint64) {
	r.Behaviours, r.Steps, r.Judged = r.Behaviours+1, r.Steps+uint64(w.Steps), r.Judged+uint64(w.Steps)
	r.Depth = max(r.Depth, w.Steps)
	for a, n := range w.Fired {
		r.Actions[a].Fired += n
	}
	for i := range w.Reached.Or(w.Violated).All() {
		p := &r.Properties[i]
		p.Behaviours++
		if p.Behaviours == 1 {
			p.First, p.Verdict = number, "reached"
		}
		if w.Violated.Has(i) {
			p.Verdict = "violated"
		}
	}
}

// describeWalk takes a walk again, and adds its behaviour or counterexample to r.
func describeWalk(r *simulate.Result, walks *module.Walks, o module.WalkOptions) error {
	o.Describe = true
	w, err := walks.Take(o)
	if err != nil {
		return err
	}
	r.Processes, r.Legend = w.Processes, w.Legend
	if !w.Violated.Any() {
		r.Behaviour = w.Behaviour
		return nil
	}
	p := &walks.Properties[w.Violated.Lowest()]
	v := report.Violation{Property: p.Name, Kind: p.Kind.String(), Doc: p.Doc, Restates: p.Restates, Trace: w.Behaviour, Because: w.Because}
	found := w.Steps
	if o.Raw {
		found = len(v.Trace) - 1
	}
	r.Status, r.Violations = checker.Violated, []simulate.Violation{{Violation: v, Behaviour: o.Number, Found: found}}
	return nil
}

// longWalks takes the default walks of m, times the effort. It returns their first violation too, if there is one.
func longWalks(m *module.Module, so SwarmOptions, opt checker.Options) (*simulate.Result, *Harm, error) {
	walks := simulate.Options{Context: opt.Context, Workers: opt.Workers, Seed: so.Seed, Raw: so.Raw, KeepGoing: so.Outcomes}
	walks.Behaviours = m.Walks.Number * uint64(max(so.Effort, 1))
	r, err := RunWalks(m, so.Variant, walks)
	if err != nil || len(r.Violations) == 0 {
		return r, nil, err
	}
	walks.First = r.Violations[0].Behaviour
	if err := failsUnchanged(m, so.Variant, walks); err != nil {
		return r, nil, err
	}
	return r, walkedHarm(WalkCase(m), &walks, r), nil
}

// failsUnchanged returns an error if a walk that fails with a mutation or a dropped guard also fails without it.
func failsUnchanged(m *module.Module, v module.Variant, walk simulate.Options) error {
	base := module.Variant{Release: v.Release, Fixed: v.Fixed}
	if v == base {
		return nil
	}
	walk.Behaviours, walk.Raw = 1, true
	r, err := RunWalks(m, base, walk)
	if err != nil || len(r.Violations) == 0 {
		return err
	}
	return fmt.Errorf("walk %d of seed %d violates %s even without the change, so it says nothing about it", walk.First, walk.Seed, r.Violations[0].Property)
}

// walkedHarm returns the first violation of a simulation.
func walkedHarm(c *Case, walk *simulate.Options, r *simulate.Result) *Harm {
	return &Harm{Case: c, walk: walk, Result: &checker.Result{
		Spec: r.Spec, Processes: r.Processes, Legend: r.Legend, Status: checker.Violated, Order: report.DepthFirst,
		Violations: []report.Violation{r.Violations[0].Violation},
	}}
}

// Untaken lists the actions that a simulation never took.
func Untaken(r *simulate.Result) (names []string) {
	for _, a := range r.Actions {
		if a.Fired+a.Within == 0 {
			names = append(names, a.Name)
		}
	}
	return names
}
