package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces/event"
)

// Dropped and refused connections make followers suspect their leader, but cause no new election in these runs. In about
// one run of ten they do, which is the price of the quick election after a refusal (docs/availability.md).
func TestDroppedConnectionsRaiseNoEpoch(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "QUORATE_SEEDS")
	doubts, resets := 0, int64(0)
	for seed := range seeds(8) {
		leaders := 0
		s, err := Run(Config{
			Seed: seed, Voters: 3 + int(seed%3), PreVote: On, NoFaults: true, Duration: 10 * second,
			tune: func(k *knobs) {
				k.core.FetchTimeout, k.core.ElectionTimeout, k.core.RequestTimeout, k.core.MaxFetchWait = 0, 0, 0, 0
				k.reset, k.faultEvery = 100, 50*millisecond
				k.weights = [numFaults]int{ResetConnections: 1}
			},
		}, Sinks{Event: func(e *event.Event) error {
			switch e.Action {
			case "BecomeLeader":
				leaders++
			case "AbandonPreVote":
				doubts++
			}
			return nil
		}})
		require.NoError(t, err)
		require.Equal(t, 1, leaders, "seed %d", seed)
		resets += s.Resets
	}
	t.Logf("%d connections reset, %d leaders doubted", resets, doubts)
	require.Greater(t, doubts, 50)
}
