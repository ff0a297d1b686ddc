package traces_test

import (
	"slices"
	"testing"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

// firstOverlap returns the index of the first event that serves a read after a later one has begun, or -1.
func firstOverlap(events []event.Event) int {
	var last int64
	return slices.IndexFunc(events, func(e event.Event) bool {
		if e.Action == "StartRead" {
			last = e.Args.Read
		}
		return e.Action == "ServeRead" && e.Args.Read < last
	})
}

// attachesAmongReads reports whether a recording begins while several reads are pending.
func attachesAmongReads(e event.Event) bool {
	if e.Attach == nil || e.Attach.Leading == nil {
		return false
	}
	ids := slices.Sorted(slices.Values(e.Attach.Leading.Confirmed))
	return len(slices.Compact(ids)) < len(ids)
}

// Runs with overlapping reads are accepted, even if recording begins among them. Serving them out of order is not.
func TestOverlappingReads(t *testing.T) {
	t.Parallel()
	overlapped, attached := 0, 0
	from, seeds := number("FROM", 27), number("SEEDS", 4)
	for seed := from; seed < from+seeds || overlapped == 0 || attached == 0; seed++ {
		require.Less(t, seed, from+seeds+200, "%d traces have overlapping reads, and %d begin among them", overlapped, attached)
		cfg := sim.Config{Seed: uint64(seed), Pipeline: true, Clients: 24, Steps: 6000}
		if seed%2 == 1 {
			cfg.Attach, cfg.NoFaults = 1_000_000, seed%4 == 1
		}
		byNode, run := recordEvents(t, cfg)
		if len(byNode) == 0 {
			continue
		}
		res, err := traces.Validate(inputsOf(byNode), traces.Options{Run: run})
		require.NoError(t, err, "seed %d", seed)
		if res.Verdict != traces.Accepted {
			t.Fatalf("seed %d: %v\n%s", seed, res.Verdict, res.Rejection.Text())
		}
		for _, events := range byNode {
			if slices.ContainsFunc(events, attachesAmongReads) {
				attached++
			}
			if i := firstOverlap(events); i >= 0 {
				overlapped++
				events[i].Args.Read++
				res, err = traces.Validate(inputsOf(byNode), traces.Options{Run: run})
				require.NoError(t, err)
				require.Equal(t, traces.Rejected, res.Verdict, "seed %d", seed)
				events[i].Args.Read--
			}
		}
	}
	t.Logf("%d traces have overlapping reads, and %d begin among them", overlapped, attached)
}
