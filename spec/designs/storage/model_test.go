package storage

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/model"
	"github.com/quorate/quorate/checker/model/modeltest"
	"github.com/quorate/quorate/internal/shared/testlevel"
)

type constants = map[string]int

func TestDesignHolds(t *testing.T) {
	for _, test := range []struct {
		level     testlevel.Level
		constants constants
	}{
		{testlevel.Quick, constants{"ids": 1}},
		{testlevel.Merge, constants{"ids": 1, "changes": 0, "upgrades": 1, "downgrades": 1}},
		{testlevel.Merge, constants{"changes": 0}},
		{testlevel.Release, constants{"changes": 2}},
		{testlevel.Release, constants{"commands": 2}},
		{testlevel.Release, constants{"ids": 3}},
		{testlevel.Release, constants{"upgrades": 1}},
		{testlevel.Release, constants{"ids": 1, "upgrades": 1, "downgrades": 1}},
		{testlevel.Release, constants{"changes": 0, "upgrades": 1, "downgrades": 1}},
	} {
		if testlevel.AtLeast(test.level) {
			t.Run(fmt.Sprint(test.constants), func(t *testing.T) {
				t.Log(modeltest.Check(t, Build(model.Configure(test.constants, ""))))
			})
		}
	}
}

// Each rule is needed, and each limit of the manual is real.
func TestCounterexamples(t *testing.T) {
	const equal, erased, refused = "AllEqual", "NothingErased", "NoCorrectUseRefused"
	for _, test := range []struct {
		level     testlevel.Level
		bug       string
		constants constants
		violates  string
	}{
		{testlevel.Quick, "unlabelled-is-empty", constants{"ids": 1}, erased},
		{testlevel.Quick, "note-vouches", constants{"ids": 1}, erased},
		{testlevel.Quick, "no-note", constants{"ids": 1, "onlyHarm": 1}, equal},
		{testlevel.Quick, "new-dir-is-whole", constants{"ids": 1}, equal},
		{testlevel.Quick, "ignores-emptiness", constants{"ids": 1}, equal},
		{testlevel.Quick, "labels-after-dir", constants{"ids": 1}, refused},
		{testlevel.Merge, "begins-without-import", constants{"ids": 1, "changes": 2}, erased},
		{testlevel.Merge, "note-is-unknown-number", constants{"ids": 1, "changes": 0, "downgrades": 1}, equal},
		{testlevel.Merge, "upgrade-trusts-label", constants{"changes": 0, "upgrades": 1}, equal},
		{testlevel.Release, "origin-never-ends", constants{"commands": 2, "changes": 2, "onlyHarm": 1}, equal},
		{testlevel.Merge, "no-origin", constants{"ids": 3, "changes": 2}, refused},

		{testlevel.Quick, "", constants{"ids": 1, "changes": 2, "loadsWhileFilling": 1}, erased},
		{testlevel.Quick, "", constants{"ids": 1, "copiesTorn": 1, "onlyHarm": 1}, equal},
		{testlevel.Quick, "", constants{"ids": 1, "upgrades": 1, "swapsAtUpgrade": 1, "onlyHarm": 1}, erased},
		{testlevel.Merge, "", constants{"mixesSurvivors": 1}, equal},
	} {
		if testlevel.AtLeast(test.level) {
			t.Run(cmp.Or(test.bug, fmt.Sprint(test.constants)), func(t *testing.T) {
				result, err := Build(model.Configure(test.constants, test.bug)).Check(checker.Options{})
				require.Error(t, err)
				require.Contains(t, result.String(), "counterexample to "+test.violates)
			})
		}
	}
}
