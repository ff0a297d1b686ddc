package explore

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
func explain[S any](spec Spec[S], opt *Options, selected contract.Props, r *report.Result, tallies []*cutTally[S]) *report.Explanation {
	info := spec.Info()
	x := &report.Explanation{Hides: info.Hides, Counted: len(tallies) > 0}
	x.Complete = r.LimitedBy == "" && (r.Status == report.Holds || opt.KeepGoing)
	total := map[cutting]uint64{}
	for _, t := range tallies {
		for c, n := range t.states {
			total[c] += n
		}
	}
	for i, limit := range Limits(info) {
		line := report.Cut{BoundCount: r.Bounds[i]}
		for a, name := range info.Actions {
			if n := total[cutting{uint8(limit.Bit), contract.ActionID(a)}]; n > 0 {
				line.Actions = append(line.Actions, report.ActionCut{Name: name, States: n})
			}
		}
		slices.SortStableFunc(line.Actions, func(a, b report.ActionCut) int { return cmp.Compare(b.States, a.States) })
		x.Cuts = append(x.Cuts, line)
	}
	e, _ := spec.(Attempter[S])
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
		noteOneShort(spec, v.Trace)
	}
	x.Notes = notes(info, opt, selected, r)
	return x
}

// notes describes the limits of a verdict.
func notes(info *contract.Info, opt *Options, selected contract.Props, r *report.Result) []string {
	var list []string
	add := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	switch {
	case r.Status == report.Violated && opt.KeepGoing && r.LimitedBy == "":
		add("The violation is of the model within its bounds; the run went on to the end, and every other property is judged.")
	case r.Status == report.Violated && r.Order == report.DepthFirst:
		add("The run ended at the violation, depth first: the counterexample is rarely the shortest, and the properties that are not violated are not judged.")
	case r.Status == report.Violated:
		add("The run ended after the level in which the violation is: no shorter behaviour violates what is violated, and longer ones were not looked at, so that no other property is judged beyond %s.", report.StepsText(r.Depth-1))
	case r.Status == report.Limit:
		where := report.StepsText(max(0, r.Depth-1))
		if r.Partial {
			where += ", and the last of these not all"
		}
		add("The run ended before its end (%s): behaviours of up to %s were looked at. What was seen violates nothing; nothing is said of the rest.", r.LimitedBy, where)
	default:
		add("Every state that the model can reach within its bounds was judged, %s of them. Of larger constants, and of what lies beyond a bound, nothing is said.", report.Thousands(r.Distinct))
	}
	if r.Exact {
		add("Whole states were compared: none was missed.")
	} else {
		add("States were told apart by fingerprints of 64 bits. If two states had the same, the second was not explored: %.2g states are expected to be missed so. -exact compares whole states.", r.Omission)
	}
	if r.Symmetry > 0 {
		add("Of the states that differ only in the names of interchangeable processes one was explored, %s renamings in all: counts are of such classes, and the verdict is that of all states, since steps and the properties judged do not depend on names.", report.Thousands(uint64(r.Symmetry)))
	}
	if never := r.Never(); len(never) > 0 {
		add("Never reached: %s. What is claimed of such behaviour holds here for want of it.", strings.Join(never, ", "))
	}
	var unjudged, restating []string
	for i, p := range info.Properties {
		switch {
		case selected>>i&1 == 0:
			unjudged = append(unjudged, p.Name)
		case p.Restates != "":
			restating = append(restating, p.Name)
		}
	}
	if len(unjudged) > 0 {
		add("Not judged: %s.", strings.Join(unjudged, ", "))
	}
	if len(restating) > 0 {
		add("%s repeat what a guard says, and are no evidence that the guard is right.", strings.Join(restating, ", "))
	}
	add("Judged are states and steps. That something comes about in the end is a question of liveness, and not judged here.")
	return list
}

// lastSteps is the number of final states of a counterexample that noteOneShort annotates.
const lastSteps = 3

// noteOneShort annotates the last states of a behaviour with the actions that only one guard disables.
func noteOneShort[S any](spec Spec[S], trace []report.TraceStep) {
	e, ok := spec.(Attempter[S])
	if !ok || !e.CanExplain() {
		return
	}
	info := spec.Info()
	for n := max(0, len(trace)-lastSteps); n < len(trace); n++ {
		state, ok := trace[n].State.(S)
		if !ok {
			return
		}
		var list []report.OneShort
		for a := range info.Actions {
			e.Attempts(&state, contract.ActionID(a), func(process int, message string, at *contract.Attempt) {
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
