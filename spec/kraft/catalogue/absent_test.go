package catalogue

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/spec/kraft"
	"github.com/quorate/quorate/spec/kraft/live"
	"github.com/quorate/quorate/spec/kraft/system"
)

// A leader may add B by a new directory while B still has its first one. That voter does not run, so no progress is required.
func TestVoterWithADirectoryThatNobodyHas(t *testing.T) {
	run := func(unexcused system.Exemption) *checker.Result {
		m := &system.Model{
			Name: "absent-directory", Voters: 2, Epochs: 1, Adds: 1, Removes: 1, Disks: 1, Rejoins: true, Changing: system.JustB,
			Formed: true, InFlight: 1, Unexcused: unexcused,
			Immediate: system.Kinds(kraft.Vote, kraft.BeginQuorumEpoch, kraft.EndQuorumEpoch, kraft.Fetch),
		}
		r, err := Subject(live.WithSettling(system.NewSystem(m, system.Variant{}))).Run(checker.Options{Properties: []string{"Settles"}})
		require.NoError(t, err)
		return r
	}
	require.Empty(t, run("").Violations)
	require.NotEmpty(t, run(system.ExemptLostDisk).Violations)
}
