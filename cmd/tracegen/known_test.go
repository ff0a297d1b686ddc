package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/internal/simulation/simcluster"
)

// A fault that no longer shows must leave the list, or it would hide a regression.
func TestKnownFaultsStillShow(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	const orders = 30 // a seed of the ordinary build repeats its faults, but not the order of its goroutines
	for _, f := range simcluster.KnownFaults {
		if f.Row != "" { // TestTable checks it
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			for order := range orders {
				seed := fmt.Sprint(f.Seeds[order%len(f.Seeds)])
				code, stdout, stderr := tracegen("sim", "-programs", f.Program, "-check", "-exact=false", "-seeds", seed, "-out", t.TempDir())
				require.Equal(t, exitOK, code, stderr)
				if strings.Contains(stdout, " "+f.Name+" 1,") {
					t.Logf("it shows in run %d", order+1)
					return
				}
			}
			t.Errorf("seeds %v do not show it: remove it from KnownFaults, or take seeds from the totals of a campaign", f.Seeds)
		})
	}
}
