package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

// All checks hold with pipelined fetches and leadership transfers, together with each other feature.
func TestSeedsWithPipelines(t *testing.T) {
	testlevel.RequireUnlessSet(t, testlevel.Merge, "seed", "QUORATE_SEEDS")
	first, last := uint64(1), seeds(50)
	if *seedFlag > 0 {
		first, last = *seedFlag, *seedFlag
	}
	for seed := first; seed <= last; seed++ {
		_, err := Run(Config{Seed: seed, Pipeline: true, Snapshots: seed%2 == 0, Pauses: seed%3 == 0, Members: seed%5 == 0, SlowLinks: seed%14 == 0}, Sinks{})
		require.NoError(t, err)
	}
}
