package sim

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/core"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// An idle quorum keeps its leader for ten minutes, with any valid timeouts.
func TestIdle(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "QUORATE_SEEDS")
	refused, set := 0, 0
	for seed := uint64(1); seed <= seeds(50); seed++ {
		r := &rng{state: mix(seed ^ 0x69646c65)}
		times := drawTimes(r)
		for ; times.CheckTimes() != nil; times = drawTimes(r) {
			refused++
		}
		if times.MaxFetchWait > 0 {
			set++
		}
		stats, err := Run(Config{
			Seed: seed, Voters: 3, Observers: -1, NoFaults: true, Clients: 1, Duration: 100 * millisecond, Idle: 600 * second,
			tune: func(k *knobs) {
				k.core, k.drift = times.WithTimes(), 10
				k.delayMin = r.between(50, millisecond)
			},
		}, Sinks{})
		require.NoError(t, err, "%+v", times)
		require.Greater(t, stats.VirtualTime, 600*second)
	}
	t.Logf("%d settings were refused, %d of those that were not have a wait", refused, set)
	require.NotZero(t, refused)
	require.NotZero(t, set)
}

// drawTimes returns random timeouts, about half of them unset.
func drawTimes(r *rng) core.Config {
	time := func(least, most float64) core.Ticks {
		if r.chance(500) {
			return 0
		}
		return core.Ticks(least * math.Pow(most/least, float64(r.below(1001))/1000))
	}
	return core.Config{
		ElectionTimeout: time(50, 10_000), FetchTimeout: time(100, 30_000), ElectionBackoffMax: time(1, 10_000),
		RequestTimeout: time(100, 30_000), RetryBackoff: time(1, 5000), MaxFetchWait: time(50, 10_000), AppendLinger: time(1, 2000),
	}
}
