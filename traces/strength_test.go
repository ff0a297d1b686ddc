package traces

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
	"github.com/quorate/quorate/traces/event"
)

// A recorded run with crashes rules out some bugs, and lists the parts that it did not exercise. With fewer
// recorded fields, it rules out fewer.
func TestStrength(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	list, err := Recordings("recorded/seed-19")
	require.NoError(t, err)
	s, err := Measure(list[0].Inputs, Options{Run: list[0].Run})
	require.NoError(t, err)
	require.Equal(t, Accepted, s.Verdict)
	require.Contains(t, s.Taken, "HandleFetchRequest")
	require.Contains(t, s.Branches, "HandleVoteRequest.VoteAllowed false")
	require.NotContains(t, s.Branches, "BecomeLeader.HasMajority false", "an action that is not taken leaves no event")
	full, all := s.Score()
	require.Positive(t, full)
	require.Less(t, full, all)
	t.Log(s.Text())

	events := map[int32][]event.Event{}
	for _, in := range list[0].Inputs {
		list, err := in.ReadAll()
		require.NoError(t, err)
		events[list[0].Node.ID] = list
	}
	run, left, err := Degrade(list[0].Run, events, []string{"hw", "voted", "leader", "durable", "flushed", "role"}, nil)
	require.NoError(t, err)
	var inputs []Input
	for _, id := range list[0].Run.Voters {
		inputs = append(inputs, Events("node", left[id]))
	}
	for _, id := range list[0].Run.Observers {
		inputs = append(inputs, Events("node", left[id]))
	}
	degradedRun, err := Measure(inputs, Options{Run: run})
	require.NoError(t, err)
	require.Equal(t, Accepted, degradedRun.Verdict)
	few, _ := degradedRun.Score()
	require.LessOrEqual(t, few, full)
	t.Log(few, full)
}
