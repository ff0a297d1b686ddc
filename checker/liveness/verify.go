package liveness

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/checker/report"
)

// visit is a state of a lasso, recomputed from the specification.
type visit struct {
	fp    uint64
	atoms contract.Atoms
	// step leads to the next state; the last state has none.
	step liveStep
	// enabled holds the fairness conditions with a step enabled in this state, and taken those that step satisfies.
	enabled, taken conditionSet
	bounds         uint64
	// idle describes the fair steps from here that change nothing.
	idle []string
}

func (v *visit) in(step liveStep, sets []contract.StepSet) bool {
	return slices.ContainsFunc(sets, func(s contract.StepSet) bool { return passes(&s, step) && begins(&s, v.atoms) })
}

// revisit replays the steps of a trace on the specification, without using the state graph.
func (l *liveRun) revisit(trace []report.TraceStep, edges []uint32) (visits []visit, ok bool) {
	finger := explore.FingerprintOf(l.spec)
	for i := range trace {
		state := l.spec.Type.Unbox(trace[i].State)
		v := visit{fp: finger(state), atoms: l.spec.Atoms(state)}
		found := i+1 == len(trace)
		sink := l.spec.NewSink(func(c explore.Successor) {
			step, fair := liveStep{c.Process, c.Instance.Action, c.Lost, c.Instance.Args}, conditionSet{}
			for k, f := range l.live.Fair {
				if v.in(step, f.Steps) && !v.in(step, l.live.Finally.Never) {
					fair = fair.or(condition(k))
				}
			}
			if fair.any() && finger(c.State) == v.fp {
				if text := report.Taken(l.info.ProcessName(c.Process), l.info.StepText(c.Process, c.Instance), ""); !slices.Contains(v.idle, text) {
					v.idle = append(v.idle, text)
				}
				fair = conditionSet{}
			}
			v.enabled = v.enabled.or(fair)
			if i+1 < len(trace) && c.Edge == edges[i+1] {
				v.step, v.taken, found = step, fair, finger(c.State) == finger(l.spec.Type.Unbox(trace[i+1].State))
			}
		})
		l.spec.Next(state, sink)
		if !found {
			return nil, false
		}
		v.bounds = sink.Met
		visits = append(visits, v)
	}
	return visits, true
}

// refutes reports whether a lasso that repeats from visit loop is closed, fair, satisfies the
// assumptions, and violates the property.
func (l *liveRun) refutes(q question, visits []visit, loop int) bool {
	last, final := len(visits)-1, &l.live.Finally
	always, ever, taken, unsatisfied := allConditions, conditionSet{}, conditionSet{}, false
	for i := loop; i <= last; i++ {
		v := &visits[i]
		always, ever, taken = always.and(v.enabled), ever.or(v.enabled), taken.or(v.taken)
		unsatisfied = unsatisfied || !q.satisfied(v.atoms)
	}
	if visits[last].fp != visits[loop].fp || l.unmet(always, ever, taken).any() {
		return false
	}
	// Walk backwards, tracking whether the assumptions hold and the goal never occurs from state i on.
	assumed, quiet, began, violated := true, true, false, false
	for i := last; i >= 0; i-- {
		v := &visits[i]
		assumed = assumed && v.atoms&final.Always == final.Always && (i == last || !v.in(v.step, final.Never))
		quiet = quiet && !q.satisfied(v.atoms) && (i == last || !v.in(v.step, q.Steps))
		if i > loop {
			continue
		}
		began = began || assumed && v.atoms&final.From == final.From
		switch q.Form {
		case contract.Eventually:
			violated = quiet
		case contract.LeadsTo:
			violated = violated || quiet && v.atoms&q.P == q.P
		case contract.AlwaysEventually:
			violated = violated || quiet
		case contract.EventuallyAlways:
			violated = unsatisfied
		}
	}
	return began && violated
}
