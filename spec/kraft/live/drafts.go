package live

import (
	"slices"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
	"github.com/quorate/quorate/spec/kraft/system"
)

// This file adds the actions of drafts to a liveness model that enables them.

// unbudgeted returns the drafts' local actions without a budget that send a request, or else the others.
func (s *LiveSystem) unbudgeted(sending bool) []kraft.ActionID {
	all := slices.Concat(s.inner.Drafted.Due, s.inner.Drafted.Timed)
	return slices.DeleteFunc(all, func(a kraft.ActionID) bool { return (runner.Sends(a) != 0) != sending })
}

// draftedWith returns the drafts' actions that a counter limits, if only drafts have its budget.
func (s *LiveSystem) draftedWith(b contract.Budget) (actions []kraft.ActionID) {
	for _, a := range s.inner.Drafted.Budgeted {
		if counter, ok := s.live.Counter(a); ok && counter == b && isOnlyOfDrafts(runner.BudgetOf(a)) {
			actions = append(actions, a)
		}
	}
	return actions
}

func isOnlyOfDrafts(b contract.Budget) bool {
	return slices.ContainsFunc(runner.Drafts, func(d runner.Draft) bool { return slices.Contains(d.Budgets, b) })
}

// tryDrafted emits the steps of some actions of drafts.
func (s *LiveSystem) tryDrafted(r *LiveReplica, actions []kraft.ActionID, out *liveSteps) {
	for _, step := range s.inner.StepsOf(&r.Replica, actions) {
		s.list = system.Steps{List: s.list.List[:0]}
		if !r.Awaited.Has(step.Args.Dst) {
			s.inner.TryWithinBounds(&r.Replica, nil, step.Action, step.Args, &s.list)
			s.pass(r, step.Action, step.Args, out)
		}
	}
}

// assumeOfDrafts treats each action of a draft like those of its kind. One with a budget ends with the faults. Only First's timer
// fires afterwards. Any other action is fair.
func (s *LiveSystem) assumeOfDrafts(l *contract.Liveness) {
	m, drafted := s.live, &s.inner.Drafted
	for _, a := range drafted.Budgeted {
		l.Finally.Never = append(l.Finally.Never, module.Steps(a))
		if counter, ok := m.Counter(a); ok {
			l.Limits = append(l.Limits, contract.StepLimit{Bound: s.info.Budgets[counter].Name, Steps: module.Steps(a)})
		}
	}
	for id := range kraft.All(m.Size()).IDs {
		for _, a := range drafted.Due {
			l.Fair = append(l.Fair, m.fairnessOfDraft(id, a)...)
		}
		for _, a := range drafted.Timed {
			fires := stepsOfReplica(id, a)
			if id == m.First {
				fires.When = atom(atomBusy)
				l.Fair = append(l.Fair, m.fairnessOfDraft(id, a)...)
			}
			l.Finally.Never = append(l.Finally.Never, fires)
		}
	}
}

// fairnessOfDraft makes an action of a replica fair. If its only parameter is dst, it is fair for each.
func (m *LiveModel) fairnessOfDraft(id kraft.ID, a kraft.ActionID) (list []contract.Fairness) {
	name, steps := id.String()+": "+a.String(), stepsOfReplica(id, a)
	if !slices.Equal(runner.ActionTable[a].Params, []string{"Dst"}) {
		return []contract.Fairness{{Name: name, Steps: []contract.StepSet{steps}}}
	}
	for dst := range (kraft.All(m.Size()) &^ kraft.SetOf(id)).IDs {
		steps.Mask, steps.Args = 0xff, uint32(dst) // the layout that Pack uses
		list = append(list, contract.Fairness{Name: name + " to " + dst.String(), Steps: []contract.StepSet{steps}})
	}
	return list
}
