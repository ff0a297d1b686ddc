package traces_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
	"github.com/stretchr/testify/require"
)

// pipelined reports whether an event sends records that start beyond the offset of the fetch request.
func pipelined(e event.Event) bool {
	return e.Action == "HandleFetchRequest" && len(e.Send) == 1 && len(e.Send[0].Records) > 0 && e.Send[0].Offset > e.Recv.Offset
}

func inputsOf(byNode map[int32][]event.Event) (inputs []traces.Input) {
	for _, id := range slices.Sorted(maps.Keys(byNode)) {
		inputs = append(inputs, traces.Events(fmt.Sprint("node-", id), byNode[id]))
	}
	return inputs
}

// Runs with pipelined fetches and leadership transfers are accepted, even if recording begins late.
func TestSimulatedPipelines(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	from, seeds, ahead := number("FROM", 1), number("SEEDS", 16), 0
	for seed := from; seed < from+seeds; seed++ {
		cfg := sim.Config{Seed: uint64(seed), Pipeline: true, Snapshots: seed%2 == 0, Pauses: seed%3 == 0}
		if seed%4 == 1 {
			cfg.Attach = 1_500_000
		}
		byNode, run := recordEvents(t, cfg)
		res, err := traces.Validate(inputsOf(byNode), traces.Options{Run: run})
		require.NoError(t, err, "seed %d", seed)
		if res.Verdict != traces.Accepted {
			t.Fatalf("seed %d: %v after %d events\n%s", seed, res.Verdict, res.Stats.Events, res.Rejection.Text())
		}
		for _, events := range byNode {
			if slices.ContainsFunc(events, pipelined) {
				ahead++
			}
		}
	}
	require.Positive(t, ahead)
}

// A pipelined response is rejected if its position is wrong or not stated.
func TestWrongPipelines(t *testing.T) {
	for name, change := range map[string]func(m *event.Message){
		"plain":  func(m *event.Message) { m.LastEpoch = 0 },
		"epoch":  func(m *event.Message) { m.LastEpoch++ },
		"offset": func(m *event.Message) { m.Offset += 1000 },
	} {
		changed := false
		for seed := uint64(1); !changed; seed++ {
			require.Less(t, seed, uint64(20), "no run has a pipelined response")
			byNode, run := recordEvents(t, sim.Config{Seed: seed, Pipeline: true, NoFaults: true, Voters: 3, Clients: 8, Steps: 2000})
			for _, events := range byNode {
				if i := slices.IndexFunc(events, pipelined); i >= 0 {
					change(&events[i].Send[0])
					changed = true
				}
			}
			res, err := traces.Validate(inputsOf(byNode), traces.Options{Run: run})
			require.NoError(t, err)
			require.Equal(t, changed, res.Verdict == traces.Rejected, name)
		}
	}
}

// The followers' traces alone are enough to accept a leader's pipelined responses.
func TestPipelinesOfUntracedLeader(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	var byNode map[int32][]event.Event
	var run *traces.Run
	var leader int32
	for seed := uint64(1); !slices.ContainsFunc(byNode[leader], pipelined); seed++ {
		require.Less(t, seed, uint64(200), "no run has a pipelined response")
		byNode, run = recordEvents(t, sim.Config{Seed: seed, Pipeline: true, NoFaults: true, Voters: 3, Observers: -1, Clients: 4, Steps: 200})
		leader = byNode[1][len(byNode[1])-1].State.Leader
	}
	run, left, err := traces.Degrade(run, byNode, nil, []int32{leader})
	require.NoError(t, err)
	delete(left, leader)
	res, err := traces.Validate(inputsOf(left), traces.Options{Run: run, Hidden: 8})
	require.NoError(t, err)
	require.Equal(t, traces.Accepted, res.Verdict)
}
