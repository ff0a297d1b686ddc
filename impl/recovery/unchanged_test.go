package recovery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/driver"
	"github.com/quorate/quorate/impl/metadata"
)

func TestRecoveryKeepsTheCommittedOffset(t *testing.T) {
	d := cluster(t, "e1 v21 +a +b ! +c", "")
	_, err := Apply(configOf(d, 1, 1, 2), Options{Voters: voters(1, 2)})
	require.NoError(t, err)
	_, err = Apply(configOf(d, 2, 1, 2), Options{From: []string{"n1"}})
	require.NoError(t, err)
	for _, dir := range []string{"n1/", "n2/"} {
		committed, err := driver.ReadCommitted(d, dir+metadata.LogDir)
		require.NoError(t, err)
		require.EqualValues(t, 4, committed, dir)
	}
}

func TestNothingRestoredIsNoSuccess(t *testing.T) {
	from := []string{"n2"}
	for want, c := range map[string]struct {
		own       string
		recovered bool
		o         Options
	}{
		"n1 has no records, and gets none from n2": {o: Options{From: from}},
		"n1 is intact, so it does not get":         {own: "e1 v21 +a", o: Options{From: from, Use: "n2"}},
		"does not get the log of n2":               {own: "e1 v21 +a +b +c !", o: Options{From: from, Use: "n2"}},
		"has no other voter to get them from":      {own: "e1 v21 +a", o: Options{From: from}},
		"n1 is already recovered, but lacks":       {own: "e1 v21 +a", recovered: true, o: Options{From: from}},
		"but lacks committed records of n2":        {own: "e1 v21 +a", recovered: true, o: Options{From: from, Voters: voters(1)}},
	} {
		d := cluster(t, c.own, "e1 v21 +a +b !")
		cfg := configOf(d, 1, 1)
		if c.recovered {
			_, err := Apply(cfg, Options{Voters: voters(1)})
			require.NoError(t, err)
		}
		writes := countWrites(d)
		plan, err := NewPlan(cfg, c.o)
		require.NoError(t, err, "a dry run also serves to compare copies")
		require.Contains(t, plan.String(), want)
		_, err = Apply(cfg, c.o)
		require.ErrorContains(t, err, want)
		c.o.AcceptLoss = true
		_, err = Apply(cfg, c.o)
		require.Equal(t, c.recovered, err == nil, "only a recovered node can do without the copy: %v", err)
		require.Zero(t, *writes)
	}
}

func TestLaggingVoterIsLeftToItsLeader(t *testing.T) {
	d := cluster(t, "e1 v21 +a", "e1 v21 +a +b !")
	plan, err := Apply(configOf(d, 1, 1, 2, 3), Options{From: []string{"n2"}})
	require.NoError(t, err)
	require.Equal(t, None, plan.Action)
	require.Contains(t, plan.String(), "Nothing is copied from n2")
}
