package machine

// This file stops evaluating the goals that a search has reached.
//
// One state or step is enough for a goal. So a worker of a search skips the goals that it has reached. That saves more
// than their own time: a goal that reads the messages, or a goal of steps, keeps the worker from using its cache.

import "github.com/quorate/quorate/checker/contract"

// stateGoals returns the goals of states.
func (d *Definition) stateGoals() (goals contract.PropSet) {
	for i, p := range d.properties {
		if p.Kind == contract.Sometimes && p.State != nil {
			goals = goals.With(i)
		}
	}
	return goals
}

// checkOnce is like Check, but reports a goal that an earlier call has reached without evaluating it.
func (w *Worker) checkOnce(state []byte) (violated, reached contract.PropSet) {
	violated, reached = w.Check(state)
	if reached.Any() {
		w.skippedGoals = w.skippedGoals.Or(reached)
		if w.cache != nil {
			w.cache.verdicts.ofProperties.reset()
		}
	}
	return violated, w.skippedGoals
}

// skipStepGoals stops evaluating the goals that steps have reached. It must be called between two states.
func (w *Worker) skipStepGoals() {
	w.skippedGoals, w.reachedBySteps = w.skippedGoals.Or(w.reachedBySteps), contract.PropSet{}
	for i, p := range w.d.properties {
		if p.State == nil && !w.skippedGoals.Has(i) {
			return
		}
	}
	w.checksSteps, w.scratch.Lasting, w.skipsChecks = false, false, len(w.bounds) == 0
	w.step.Reached = contract.PropSet{}
}
