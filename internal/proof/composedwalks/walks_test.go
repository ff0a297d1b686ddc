package composedwalks

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/simulate"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestWalksFindTheFaultsOfAReplicaWithoutID(t *testing.T) {
	for _, property := range []string{"CommittedStable", "NoCrossing"} {
		opt := simulate.Options{Seed: 1, Behaviours: 10 * defaultWalks, Properties: []string{property}}
		r, err := gate.RunWalks(Module(), module.Variant{Mutation: "replica-without-id"}, opt)
		require.NoError(t, err)
		require.Len(t, r.Violations, 1, property)
		require.Less(t, len(r.Violations[0].Trace), r.Violations[0].Found, "the counterexample is shortened")
	}
}

func TestWholeWalksAreTold(t *testing.T) {
	for number := range uint64(12) {
		walk, err := take(module.WalkOptions{Seed: 1, Number: number, Describe: true})
		require.NoError(t, err)
		for _, step := range walk.Behaviour[1:] {
			require.NotEmpty(t, step.Sentence, step.Step)
		}
	}
}

func TestManyWalksRaiseNoAlarm(t *testing.T) {
	testlevel.Require(t, testlevel.Release)
	r, err := gate.RunWalks(Module(), module.Variant{}, simulate.Options{Seed: 2, Behaviours: 100_000})
	require.NoError(t, err)
	require.Empty(t, r.Violations)
	require.Empty(t, gate.Untaken(r))
}
