package explore_test

import (
	"testing"

	"github.com/quorate/quorate/checker/checkertest"
	"github.com/quorate/quorate/checker/contract"
	"github.com/quorate/quorate/checker/internal/explore"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestEnginesAgree(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	for name, sys := range explore.Relays() {
		if testing.Short() {
			sys = explore.SmallRelay(sys)
		}
		t.Run(name, func(t *testing.T) {
			r := checkertest.CompareEngines(t, func() contract.System[explore.RelayR, explore.RelayM, explore.RelayG] {
				return sys
			}, explore.Options{KeepGoing: true})
			t.Logf("%d distinct, %d projected, %d generated, depth %d, %d stuck, %d stopped, %v, %v, %v",
				r.Distinct, r.Projected, r.Generated, r.Depth, r.Stuck, r.Stopped, r.Actions, r.Bounds, r.Properties)
		})
	}
}
