// Package violations has, for each safety property of spec/kraft, a short run that violates it. Everything that
// checks those properties is tested with these runs, so none can skip a property unnoticed.
package violations

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/runner"
)

// Voters is the number of replicas in each run. All are voters.
const Voters = 3

// A Checker receives each move of one run, and returns the names of the properties that it reports. replicas holds
// move.Now and the others.
type Checker func(move *runner.Move, replicas []*kraft.Replica) []string

// Test gives each run to a new checker. It must accept all moves but the last, and then report the property, unless
// that is exempt. An exemption that is not needed is an error too.
func Test(t *testing.T, newChecker func() Checker, exempt ...string) {
	for _, p := range runner.AllProperties {
		if p.Kind == contract.Sometimes || runner.IsOfKIP(p.Name) { // a KIP's are evaluated by the same generated calls
			continue
		}
		t.Run(p.Name, func(t *testing.T) {
			if endings[p.Name] == nil {
				t.Fatal("add a run that violates this property to internal/conformance/violations")
			}
			reported := play(t, newChecker(), slices.Concat(beginning, endings[p.Name]))
			isExempt := slices.Contains(exempt, p.Name)
			if slices.Contains(reported, p.Name) == isExempt {
				t.Errorf("reported: %v; exempt: %t", reported, isExempt)
			}
		})
	}
}

// play returns the properties that check reports for the last step.
func play(t *testing.T, check Checker, steps []step) (reported []string) {
	var replicas []*kraft.Replica
	for i := range Voters {
		replicas = append(replicas, new(runner.NewLargeReplica(kraft.ID(i+1), kraft.PreVote)))
	}
	for i, s := range steps {
		if len(reported) > 0 {
			t.Fatalf("step %d is correct, but was reported for %v", i, reported)
		}
		now := replicas[s.who.Index()]
		old := *now
		s.change(now)
		// No property treats Append specially, so it stands for any action.
		reported = check(&runner.Move{Action: kraft.ActionAppend, Old: &old, Now: now, Sent: s.sent}, replicas)
	}
	return reported
}
