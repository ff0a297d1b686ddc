package outages

// This file checks the measures themselves, on faults whose effect is known beforehand.

import (
	"cmp"
	"context"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

// measureFault runs both programs with a fault whose effect is known beforehand. It returns the median run of each, since
// one client in about forty also waits for a retry.
func measureFault(t *testing.T, f fault) (runs []Measures) {
	var scenarios table
	scenarios.add("*/3/near/trial", atLeader(f), mustRecover)
	for _, s := range scenarios {
		all := make([]Measures, 5)
		for i := range all {
			var err error
			all[i], err = s.Run(uint64(i+1), io.Discard)
			require.NoError(t, err)
		}
		slices.SortFunc(all, func(a, b Measures) int { return cmp.Compare(a[NoWrite]+a[NoRead], b[NoWrite]+b[NoRead]) })
		runs = append(runs, all[len(all)/2])
	}
	return runs
}

// A pause of all nodes shows as an outage of its length, without a failed call or an election.
func TestPauseIsMeasured(t *testing.T) {
	pause := everywhere(during(1200*time.Millisecond, simcluster.Inject(simhost.Paused)))
	for _, measures := range measureFault(t, pause) {
		assert.InDelta(t, 1200, measures[NoWrite], 10)
		assert.InDelta(t, 1200, measures[NoRead], 10)
		assert.InDelta(t, 1200, measures[Recovery], 20)
		assert.Zero(t, measures[Failed])
		assert.Zero(t, measures[Elections])
	}
}

// If no node ever answers again, the outage lasts until the end of the run.
func TestSilenceIsAnOutage(t *testing.T) {
	for _, measures := range measureFault(t, everywhere(killed)) {
		for _, m := range []Measure{NoWrite, NoRead, Recovery} {
			assert.InDelta(t, 12_000, measures[m], 10, m)
		}
		assert.Equal(t, 100, measures[Failed])
	}
}

// One node of three always fails, and another fails one kind of call from 7 s to 9 s. The recovery ends only after
// that.
func TestRecoveryNeedsAMajorityAndEveryKindOfCall(t *testing.T) {
	at := func(second float64) time.Time { return time.UnixMilli(int64(1000 * second)) }
	h := history{from: at(0), to: at(20)}
	for second := 0.25; second < 20; second += 0.5 {
		for entrance := range 3 {
			for _, k := range []simcluster.CallKind{write, read, refusal} {
				c := &call{Kind: k, Entrance: entrance, Began: at(second), Ended: at(second)}
				relapses := k == refusal && 7 < second && second < 9
				if entrance == 0 || entrance == 1 && relapses {
					c.Err = context.DeadlineExceeded
				}
				h.calls = append(h.calls, c)
			}
		}
	}
	assert.Equal(t, 9250*time.Millisecond, h.recovery([]int{0, 1, 2}))
}
