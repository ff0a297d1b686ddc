package catalogue

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/system"
)

// TestObserverAhead checks that progress needs both halves of Rules.SkipsFor: the leader skips, but not at once.
func TestObserverAhead(t *testing.T) {
	m := &system.Model{
		Name: "observer-ahead", Voters: 3, Observers: 1, Epochs: 2, Stand: system.Stand(system.JustA, system.JustC),
		Crashes: 1, StaysDown: true, SkipsEpochs: true, InFlight: 1,
		Immediate: system.Kinds(kraft.Vote, kraft.BeginQuorumEpoch, kraft.EndQuorumEpoch, kraft.Fetch),
	}
	run := func(v system.Variant) *checker.Result {
		r, err := Subject(live.WithSettling(system.NewSystem(m, v))).Run(checker.Options{MaxDistinct: 10_000})
		require.NoError(t, err)
		return r
	}
	require.Empty(t, run(system.Variant{}).Violations)
	for name, skips := range map[string]bool{"never, as in Kafka": false, "at once": true} {
		r := run(system.Variant{Mutation: &kraft.Mutation{Override: func(r *kraft.Rules) {
			r.SkipsFor = func(*kraft.Replica, *kraft.Msg, int) bool { return skips }
		}}})
		require.NotEmpty(t, r.Violations, name)
		require.Equal(t, "Settles", r.Violations[0].Property, name)
	}
}
