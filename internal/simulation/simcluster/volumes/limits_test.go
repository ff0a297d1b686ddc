package volumes

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A wider limit would excuse more runs without failing any.
func TestLimitsLeaveMostRunsAndEveryModeJudged(t *testing.T) {
	const seeds = 5000
	type situation struct {
		mode   string
		action action
		onAll  bool
	}
	judged, outside := map[situation]bool{}, 0
	for seed := range uint64(seeds) {
		p := drawPlan(seed, 0)
		if p.limit() != noLimit {
			continue
		}
		outside++
		if first := p.changes[0].action; p.voters > 1 {
			judged[situation{p.name, first, p.count(is(first)) == p.voters}] = true
		}
	}
	require.Greater(t, outside, seeds*4/5)
	for _, m := range modes {
		require.Contains(t, judged, situation{m.name, empty, false})
		for _, a := range []action{unmount, otherCluster, otherNode} {
			require.Contains(t, judged, situation{m.name, a, false})
			require.Contains(t, judged, situation{m.name, a, true})
		}
	}
	require.Contains(t, judged, situation{"library, Bootstrap and Join", mountLate, true})
	require.Contains(t, judged, situation{"dynamic, bootstrap", mountLate, true})
}
