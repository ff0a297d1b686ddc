package liveness

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// audited is implemented by the specifications of package model, which report what a verdict assumes.
type audited interface {
	// CutsFairSteps reports whether a bound has excluded a step of a fair action. If none has, every fair behaviour
	// within the bounds is one of the unbounded model, so a verdict within them is sound.
	CutsFairSteps() bool
	// ConcludeLiveness completes a result. violates reports whether a property is violated under other fairness
	// conditions. They may test only the parameter bits that the specification's own conditions test.
	ConcludeLiveness(r *Result, violates func([]contract.Fairness) bool)
}

// violatesUnder decides the selected properties again on the same graph, with other fairness conditions.
func (l *liveRun) violatesUnder(fair []contract.Fairness, selected []string) bool {
	other, live := *l, *l.live
	live.Fair, other.live = fair, &live
	other.compileFairness()
	other.labels = slices.Clone(l.labels)
	for id, step := range l.steps {
		other.labels[id].fair = other.fairnessOf(step)
	}
	for s := range uint32(l.n) {
		var enabled conditionSet
		for e := l.first[s]; e < l.first[s+1]; e++ {
			enabled = enabled.or(other.conditions(s, e))
		}
		other.enabled.add(enabled)
	}
	region, _ := other.searchLayers(anything, nil)
	all := findFair(&other.liveGraph, region.states(), nil)
	for i := range live.Properties {
		p := &live.Properties[i]
		if selected != nil && !slices.Contains(selected, p.Name) {
			continue
		}
		if _, bad := other.refuting(questionOf(p), all); len(bad) > 0 {
			return true
		}
	}
	return false
}
