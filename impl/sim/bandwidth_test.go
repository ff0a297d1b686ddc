package sim

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestSeedsWithSlowLinks(t *testing.T) {
	var total Stats
	for seed := uint64(1); seed <= seeds(12); seed++ {
		s, err := Run(Config{Seed: seed, Snapshots: true, SlowLinks: true, Pauses: seed%2 == 0}, Sinks{})
		require.NoError(t, err)
		total.Add(&s)
	}
	t.Logf("%d steps; in thousandths of a round: %v", total.Steps, total.Slowest)
	require.NotZero(t, total.Sometimes[SnapshotInstalled])
}

// The simulator finds the starvation that each defence against slow links prevents.
func TestSlowLinksFindStarvation(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for name, remove := range map[string]func(*knobs){
		"followers ignore arriving bytes":     func(k *knobs) { k.noArriving = true },
		"leaders ignore responses in transit": func(k *knobs) { k.noInTransit = true },
		"retention ignores replicas":          func(k *knobs) { k.noRetain = true },
	} {
		t.Run(name, func(t *testing.T) {
			for seed := uint64(1); seed <= 12; seed++ {
				_, err := Run(Config{Seed: seed, Snapshots: true, SlowLinks: true, Pauses: seed%2 == 0, tune: remove}, Sinks{})
				if violation, ok := errors.AsType[*ViolationError](err); ok {
					t.Log(err)
					require.Contains(t, []string{"CatchUp", "Progress"}, violation.Property)
					return
				}
				require.NoError(t, err)
			}
			t.Fatal("no seed fails")
		})
	}
}
