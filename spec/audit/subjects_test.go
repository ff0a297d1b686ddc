package audit

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/gate"
	"github.com/quorate/quorate/checker/module"
	"github.com/quorate/quorate/checker/report"
)

func TestGuaranteeWithoutItsSubjectIsNotTested(t *testing.T) {
	for _, c := range []struct{ model, tested, untested string }{
		{"single", "ElectionSafety", "StateMachineSafety"},
		{"bootstrap-format", "FormatCommit", "ZeroDeletedSafe"},           // an action is not taken
		{"bootstrap-format", "OneBootstrap", "Warned"},                    // a goal is not reached
		{"bootstrap-format", "AllOrNothing", "AtomicWithoutTransactions"}, // the constants rule it out
		{"cluster-id-replaced", "PersistFirst", "NoCrossing"},
		{"pair-commit-cluster-id", "CommittedOnly", "OneBootstrap"},
		{"pair-commit-snapshot", "SnapshotWhole", "SnapshotCarriesID"},
		{"kafkasql-a-service", "SomebodyServes", "TrimCovered"},
	} {
		model, err := gate.Find(Modules, c.model)
		require.NoError(t, err)
		for _, opt := range []checker.Options{{}, {Properties: []string{c.tested, c.untested}}, {Order: report.DepthFirst}} {
			opt.SkipValidation = true
			result, err := model.Run(module.Variant{}, opt, false)
			require.NoError(t, err)
			assert.Contains(t, result.Untested(), c.untested, c.model)
			assert.NotContains(t, result.Untested(), c.tested, c.model)
			var details strings.Builder
			require.NoError(t, result.WriteText(&details))
			assert.Regexp(t, c.untested+` +\w+ +not tested`, details.String())
		}
	}
}
