package spec

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
)

// TestObserverAhead checks that progress needs both halves of Rules.SkipsFor: the leader skips, but not at once.
func TestObserverAhead(t *testing.T) {
	m := &kraft.Model{
		Name: "observer-ahead", Voters: 3, Observers: 1, Epochs: 2, Stand: kraft.Stand(kraft.JustA, kraft.JustC),
		Crashes: 1, StaysDown: true, SkipsEpochs: true, InFlight: 1,
		Immediate: kraft.Kinds(kraft.Vote, kraft.BeginQuorumEpoch, kraft.EndQuorumEpoch, kraft.Fetch),
	}
	run := func(v kraft.Variant) *checker.Result {
		r, err := Subject(live.WithSettling(kraft.NewSystem(m, v))).Run(checker.Options{MaxDistinct: 10_000})
		require.NoError(t, err)
		return r
	}
	require.Empty(t, run(kraft.Variant{}).Violations)
	for name, skips := range map[string]bool{"never, as in Kafka": false, "at once": true} {
		r := run(kraft.Variant{Mutation: &kraft.Mutation{Override: func(r *kraft.Rules) {
			r.SkipsFor = func(*kraft.Replica, *kraft.Msg, int) bool { return skips }
		}}})
		require.NotEmpty(t, r.Violations, name)
		require.Equal(t, "Settles", r.Violations[0].Property, name)
	}
}
