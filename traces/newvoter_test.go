package traces_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
)

// A run says whether its new voters take a floor. A late voter is rejected if it does otherwise, in either direction.
func TestFloorOfANewVoter(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	for _, doubts := range []bool{true, false} {
		late := 0
		for seed := range uint64(number("SEEDS", 6)) {
			inputs, run := record(t, sim.Config{Seed: seed + 1, Voters: 5, DoubtsDisk: doubts})
			run.DoubtsDisk = doubts
			res, err := traces.Validate(inputs, traces.Options{Run: run})
			require.NoError(t, err)
			require.Equal(t, traces.Accepted, res.Verdict, "seed %d: %v", seed+1, res.Rejection)

			run.DoubtsDisk = !doubts
			res, err = traces.Validate(inputs, traces.Options{Run: run})
			require.NoError(t, err)
			if res.Verdict == traces.Rejected && strings.Contains(res.Rejection.Text(), "state.floor") {
				late++
			}
		}
		t.Logf("doubts %t: %d runs with a late voter", doubts, late)
		require.Positive(t, late)
	}
}
