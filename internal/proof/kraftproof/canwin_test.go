package kraftproof

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/proof/logic"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

// editedCanWin returns the obligation of SomeoneCanWin, without a piece of the text of can-win.fol.
func editedCanWin(t *testing.T, without string) logic.Obligation {
	t.Helper()
	sources, err := Sources()
	require.NoError(t, err)
	file := &sources[slices.IndexFunc(sources, func(s logic.Source) bool { return s.Name == "can-win.fol" })]
	require.Contains(t, file.Text, without)
	file.Text = strings.Replace(file.Text, without, "", 1)
	th, err := logic.Parse(sources...)
	require.NoError(t, err)
	return th.Obligations(th.Fact("SomeoneCanWin"))[0]
}

func TestSomeoneCanWinNeedsEachPart(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if testing.Short() {
		t.Skip("the solver has nothing for the race detector")
	}
	solver, err := logic.FindSolver(t.Context(), logic.Solvers...)
	if err != nil {
		testlevel.Missing(t, err)
	}
	const removedVoterStands = " or wasVoter(c, x)"
	for _, without := range []string{"", removedVoterStands, " or canWin(w, h, r)", " or missedItsAddition(w, h, c)"} {
		holds, err := solver.Prove(t.Context(), editedCanWin(t, without))
		require.NoError(t, err)
		assert.Equal(t, without == "", holds, "without %q", without)
	}

	// With Kafka's rule that only voters stand, the theorem is false in a state that satisfies every invariant.
	text, err := counterexample(t.Context(), solver, editedCanWin(t, removedVoterStands))
	require.NoError(t, err)
	assert.Contains(t, text, "SomeoneCanWin is false")
	t.Log(text)
}
