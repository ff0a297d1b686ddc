package defects

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/planted"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// A third of the runs start copies, and few of those have an only voter.
func TestSimulationNeedsEachRuleAgainstCopies(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	const seeds = 200
	fixes := planted.Read(t, "testdata/copies-fixes.json")
	tracegen := buildSimulator(t, withSwitches(t, fixes))
	for _, fix := range fixes {
		t.Run(fix.Name, func(t *testing.T) {
			var failure string
			for seed := 1; seed <= seeds && failure == ""; seed++ {
				failure, _ = tracegen.run(t, fix.Name, false, seed)
			}
			require.Contains(t, failure, "a copy of node")
			t.Log(failure)
		})
	}
}
