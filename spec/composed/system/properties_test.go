package system

import (
	"testing"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/internal/conformance/violations"
	"github.com/quorate/quorate/spec/composed"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

func TestReportsEveryProperty(t *testing.T) {
	violations.Test(t, func() violations.Checker {
		s := NewSystem(&Model{Voters: violations.Voters}, composed.CleanRules())
		ghost := runner.NewLargeGhost()
		return func(move *runner.Move, replicas []*kraft.Replica) (names []string) {
			view := contract.View[composed.Process]{N: len(replicas), Actor: move.Now.ID.Index()}
			view.Old = &composed.Process{Replica: *move.Old}
			for i, r := range replicas {
				view.P[i] = &composed.Process{Replica: *r}
			}
			bad := inherit(move.Violated()) | s.Observe(&ghost, &view)
			for _, p := range view.P[:view.N] {
				bad |= s.CheckOne(p, &ghost) | s.CheckPair(view.P[view.Actor], p)
			}
			for i := range (contract.PropSet{First: bad}).All() {
				names = append(names, AllProperties[i].Name)
			}
			return names
		}
	})
}
