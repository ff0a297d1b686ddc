package traces_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/sim"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/event"
)

func inputsByNode(byNode map[int32][]event.Event) (inputs []traces.Input) {
	for id := int32(1); id < 10; id++ {
		if len(byNode[id]) > 0 {
			inputs = append(inputs, traces.Events(fmt.Sprintf("node-%d", id), byNode[id]))
		}
	}
	return inputs
}

// Simulated quorums that begin static, with crashes and leader changes during the upgrade, are
// accepted although their run.json has kraftVersion 0. Some recordings begin late.
func TestSimulatedUpgrades(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	upgraded, repeated := 0, 0
	// Few runs lose an upgrade, and any change of the replica changes which, so go on until one has.
	for seed := uint64(0); seed < uint64(number("SEEDS", 24)) || repeated == 0 && seed < 200; seed++ {
		cfg := sim.Config{Seed: seed + 1, Members: true, BeginsStatic: true, Snapshots: seed%2 == 0, Duration: 8_000_000}
		if seed%3 == 0 {
			cfg.Attach = 700_000
		}
		byNode, run := recordEvents(t, cfg)
		upgrades := 0
		for _, events := range byNode {
			for _, e := range events {
				if e.Action == "UpgradeKRaftVersion" {
					upgrades++
				}
			}
		}
		if upgrades == 0 && cfg.Attach > 0 {
			continue // if the upgrade preceded the recording, run.json would have kraftVersion 1
		}
		upgraded, repeated = upgraded+min(upgrades, 1), repeated+max(upgrades-1, 0)
		res, err := traces.Validate(inputsByNode(byNode), traces.Options{Run: run})
		require.NoError(t, err, "seed %d", cfg.Seed)
		if res.Verdict != traces.Accepted {
			t.Errorf("seed %d: %v after %d events\n%s", cfg.Seed, res.Verdict, res.Stats.Events, res.Rejection.Text())
		}
	}
	t.Logf("%d runs were upgraded; %d upgrades were lost and repeated", upgraded, repeated)
	require.NotZero(t, repeated)
}

// An upgrade that omits a voter is rejected, and a run that began with a dynamic quorum is not mistaken for an
// upgrade.
func TestWrongUpgrades(t *testing.T) {
	cfg := sim.Config{Voters: 3, Members: true, BeginsStatic: true, NoFaults: true, Duration: 3_000_000}
	var byNode map[int32][]event.Event
	var run *traces.Run
	for isUpgraded := false; !isUpgraded; { // a run may end before its upgrade
		cfg.Seed++
		require.Less(t, cfg.Seed, uint64(100), "no run has an upgrade")
		byNode, run = recordEvents(t, cfg)
		for _, events := range byNode {
			if i := slices.IndexFunc(events, func(e event.Event) bool { return e.Action == "UpgradeKRaftVersion" }); i >= 0 {
				set := &events[i].Log.Appended[1].Voters
				*set, isUpgraded = (*set)[:2], true
			}
		}
	}
	res, err := traces.Validate(inputsByNode(byNode), traces.Options{Run: run})
	require.NoError(t, err)
	require.Equal(t, traces.Rejected, res.Verdict)
	require.Equal(t, "UpgradeKRaftVersion", res.Rejection.Action)

	cfg.BeginsStatic = false
	inputs, run := record(t, cfg)
	_, err = traces.Validate(inputs, traces.Options{Run: run})
	require.ErrorContains(t, err, "a run whose voter set is static (kraftVersion 0)")
}

// A broker's fetch is accepted if it changes nothing.
func TestFetchOfOutsider(t *testing.T) {
	for _, moved := range []int64{0, 1} {
		byNode, run := recordEvents(t, sim.Config{Seed: 1, Voters: 3, Observers: -1, NoFaults: true, Steps: 100})
		last := byNode[1][len(byNode[1])-1]
		request := event.Message{Kind: event.Fetch, External: true, Conn: event.Conn{From: -1, To: 1, Inc: last.Inc, N: 9}}
		fetch := event.Event{Node: last.Node, Inc: last.Inc, Seq: last.Seq + 1, Step: last.Step + 1, Action: "HandleFetchRequest", Recv: &request, State: last.State}
		fetch.Args.Park = true
		fetch.State.HighWatermark += moved
		byNode[1] = append(byNode[1], fetch)
		res, err := traces.Validate(inputsByNode(byNode), traces.Options{Run: run})
		require.NoError(t, err)
		require.Equal(t, moved == 0, res.Verdict == traces.Accepted, "%v", res.Rejection)
	}
}
