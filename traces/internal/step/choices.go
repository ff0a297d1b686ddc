package step

import (
	"math"
	"slices"

	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/traces/event"
)

// An event has no place for the parameters that a draft adds. It is a step if any of the values that a model offers explains it.

// unrecordedParameters returns the parameters of an action whose values an event lacks.
func unrecordedParameters(a kraft.ActionID, e *event.Event) []runner.Choice {
	choices := runner.ActionTable[a].Choices
	if omitsVoter(a, e) {
		return append(slices.Clone(choices), runner.Choice{Field: "Voter", Type: "ID"})
	}
	return choices
}

// omitsVoter reports whether the event of a draft's action lacks that parameter, as it must in a static quorum.
func omitsVoter(a kraft.ActionID, e *event.Event) bool {
	return runner.OfKIP(a) && e.Args.Voter == nil && runner.TakesVoter(a)
}

// attemptWith is Attempt with a specific received message, which may be nil. If no values fit, c has the differences of the nearest.
func (v *Verifier) attemptWith(w *View, n int, base *kraft.Replica, a kraft.ActionID, l *SentMessage, e *event.Event, c *Comparison) {
	if unrecorded := unrecordedParameters(a, e); unrecorded != nil {
		v.chosen = v.nearestValues(w, n, base, a, l, e, unrecorded)
	}
	v.attemptChosen(w, n, base, a, l, e, c)
}

// nearestValues returns the values with which the action differs least from the event. It adds the outcomes of all others that fit
// and lead to another replica, which may differ in an unrecorded variable.
func (v *Verifier) nearestValues(w *View, n int, base *kraft.Replica, a kraft.ActionID, l *SentMessage, e *event.Event, of []runner.Choice) (nearest kraft.Args) {
	first, least := len(v.Outcomes), math.MaxInt
	for v.chosen = range runner.Choose(of, base, len(v.Members.IDs), kraft.Args{}) {
		var try Comparison
		before := len(v.Outcomes)
		v.attemptChosen(w, n, base, a, l, e, &try)
		if try.Blocked {
			try.N = math.MaxInt - 1
		}
		if try.N < least {
			nearest, least = v.chosen, try.N
		}
		isRepeated := func(o Outcome) bool { return o.Replica == v.Outcomes[before].Replica }
		if len(v.Outcomes) > before && slices.ContainsFunc(v.Outcomes[first:before], isRepeated) {
			v.Outcomes = v.Outcomes[:before]
		}
	}
	if len(v.Outcomes) > first { // that of nearest, which the caller adds again
		v.Outcomes = slices.Delete(v.Outcomes, first, first+1)
	}
	return nearest
}
