package explore

// This file adds to a result what its verdict does not cover, and to a counterexample what else could almost have
// happened.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/report"
)

// explain describes the scope of a result, and annotates its counterexamples with the actions that one condition
// disables. The tallies come from the workers, and may be nil.
func explain(spec *Erased, opt *Options, selected contract.PropSet, r *report.Result, tallies []*blockedTally) *report.Explanation {
	info := spec.Info()
	x := &report.Explanation{Hides: info.Hides, Counted: len(tallies) > 0}
	x.Complete = r.LimitedBy == "" && (r.Status == report.Holds || opt.KeepGoing)
	total := map[blockedAction]uint64{}
	for _, t := range tallies {
		for c, n := range t.states {
			total[c] += n
		}
	}
	for i, limit := range Limits(info) {
		line := report.Cut{BoundCount: r.Bounds[i]}
		for a, name := range info.Actions {
			if n := total[blockedAction{uint8(limit.Bit), contract.ActionID(a)}]; n > 0 {
				line.Actions = append(line.Actions, report.ActionCut{Name: name, States: n})
			}
		}
		SortStable(line.Actions, func(a, b report.ActionCut) int { return cmp.Compare(b.States, a.States) })
		x.Cuts = append(x.Cuts, line)
	}
	e, _ := spec.Original.(Attempter)
	for i, a := range r.Actions {
		if a.Fired+a.Within > 0 {
			continue
		}
		never := report.NeverTaken{Name: a.Name}
		if e != nil && e.CanExplain() {
			never.Why = e.Unoffered(contract.ActionID(i))
		}
		x.Never = append(x.Never, never)
	}
	for _, v := range r.Violations {
		annotateOneShort(spec, v.Trace)
	}
	x.Notes = notes(info, opt, selected, r)
	return x
}

// notes describes the limits of a verdict.
func notes(info *contract.Info, opt *Options, selected contract.PropSet, r *report.Result) []string {
	var list []string
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	switch {
	case r.Status == report.Violated && opt.KeepGoing && r.LimitedBy == "":
		add("The violation is within the model's bounds. The run continued to the end, so every other property was checked too.")
	case r.Status == report.Violated && r.Order == report.DepthFirst:
		add("The depth-first search stopped at the violation. The counterexample is usually not the shortest, and the other properties have no verdict.")
	case r.Status == report.Violated:
		add("The run stopped after the level with the violation, so no shorter counterexample exists. Other properties were checked only up to %s.", report.StepsText(r.Depth-1))
	case r.Status == report.Limit:
		where := report.StepsText(max(0, r.Depth-1))
		if r.Partial {
			where += ", the last level only in part"
		}
		add("The run ended early (%s) after exploring behaviours of up to %s. The explored states violate no property; there is no verdict on the rest.", r.LimitedBy, where)
	default:
		add("All %s states that the model can reach within its bounds were checked. The verdict does not cover larger constants or states beyond a bound.", report.Thousands(r.Distinct))
	}
	if r.Exact {
		add("Whole states were compared: none was missed.")
	} else {
		add("States were compared by %d-bit fingerprints. If two states had the same fingerprint, the second was not explored. The expected number of missed states is %.2g. -exact compares whole states.",
			max(64, r.FingerprintBits), r.Omission)
	}
	if r.Symmetry > 0 {
		add("States that differ only in the names of interchangeable processes were explored once (%s permutations). The counts refer to these classes of states. The verdict covers all states, since the steps and the checked properties do not depend on names.", report.Thousands(uint64(r.Symmetry)))
	}
	if never := r.Never(); len(never) > 0 {
		add("Never reached: %s. Claims about these behaviours hold only vacuously.", strings.Join(never, ", "))
	}
	var skipped, restating []string
	for i, p := range info.Properties {
		switch {
		case !selected.Has(i):
			skipped = append(skipped, p.Name)
		case p.Restates != "":
			restating = append(restating, p.Name)
		}
	}
	if len(skipped) > 0 {
		add("Not checked: %s.", strings.Join(skipped, ", "))
	}
	if len(restating) > 0 {
		add("These properties restate a guard, so they are no evidence that the guard is right: %s.", strings.Join(restating, ", "))
	}
	add("This search checks only states and steps. Liveness, that is, whether something eventually happens, needs another.")
	return list
}

// lastSteps is the number of final states of a counterexample that annotateOneShort annotates.
const lastSteps = 3

// annotateOneShort annotates the last states of a behaviour with the actions that only one guard disables.
func annotateOneShort(spec *Erased, trace []report.TraceStep) {
	e, ok := spec.Original.(Attempter)
	if !ok || !e.CanExplain() {
		return
	}
	info := spec.Info()
	for n := max(0, len(trace)-lastSteps); n < len(trace); n++ {
		state := spec.Type.Unbox(trace[n].State)
		var list []report.OneShort
		for a := range info.Actions {
			e.Attempts(state, contract.ActionID(a), func(process int, message string, at *contract.Attempt) {
				if len(at.Refused) != 1 || at.Refused[0].Bound || at.Refused[0].Lesser {
					return
				}
				o := report.OneShort{Actor: info.ProcessName(process), Step: info.StepText(process, at.Instance), Message: message, Guard: at.Refused[0].Name}
				if !slices.Contains(list, o) {
					list = append(list, o)
				}
			})
		}
		trace[n].OneShort = list
	}
}
