package gallery

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
)

func check[S any](t *testing.T, build func(*model.Config) *model.Model[S], constant string, counts map[int]int, bug, property string) {
	for n, states := range counts {
		r := modeltest.Check(t, build(model.Configure(map[string]int{constant: n}, "")))
		require.EqualValues(t, states, r.Safety.Distinct)
	}
	_, err := build(model.Configure(nil, bug)).Check(checker.Options{})
	require.ErrorContains(t, err, "violates "+property)
}

// The counts are TLC's for the specifications in the TLA+ examples.
func TestGallery(t *testing.T) {
	check(t, Paxos, "ballots", map[int]int{2: 3921, 3: 185369}, "ignore-votes", "Agreement")
	check(t, EWD840, "nodes", map[int]int{3: 302, 6: 36990}, "stay-white", "Sound")
}
