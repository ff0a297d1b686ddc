package starts

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/spec/clusterid"
)

// One process runs thousands of trials, so a stopped kraftd must leave nothing in a global variable.
func TestEndedTrialIsFreed(t *testing.T) {
	startAndStop := func() weak.Pointer[Trial] {
		trial := runTrial(1, nil, "memory", "one node", func(t *Trial) {
			n := t.newNode(1)
			t.must(n.format(clusterid.OfA))
			n.start()
			t.awaitRegistered(n)
		})
		require.Nil(t, trial.Failure)
		return weak.Make(trial)
	}
	first := startAndStop()
	startAndStop() // the default logger refers to the latest trial
	require.Eventually(t, func() bool {
		runtime.GC()
		return first.Value() == nil
	}, 10*time.Second, 50*time.Millisecond)
}
