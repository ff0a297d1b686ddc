package core

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDistanceNeedsRepeatedOrLongTrips(t *testing.T) {
	isDistantAfter := func(trips ...Ticks) bool {
		r := &Replica{role: Leader}
		r.lead.voters = slices.Grow(r.lead.voters, 2)[:2]
		r.lead.latency.add(6)
		r.noteTrip(1, 0)
		for _, trip := range trips {
			r.noteTrip(1, trip)
		}
		return r.Distant()
	}
	require.False(t, isDistantAfter(5, 5), "a busy leader reads some responses late")
	require.True(t, isDistantAfter(slices.Repeat([]Ticks{5}, 2*latencySamples)...))
	require.True(t, isDistantAfter(2*longTrip))
}
