package sim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// checkImpossiblePairs checks that no pair listed as impossible occurred.
func checkImpossiblePairs(t *testing.T, p *Pairs) {
	t.Helper()
	for d, conditions := range never {
		for _, what := range conditions {
			require.Zero(t, p[d][what], "%s (%s)", activityNames[d], conditionNames[what])
		}
	}
}

// Only pairs that the configuration enables can be reported as missing.
func TestMissingPairs(t *testing.T) {
	var p Pairs
	require.Contains(t, p.Missing(Config{}), "leads (cut off)")
	require.NotContains(t, p.Missing(Config{}), "installs a snapshot (cut off)")
	require.NotContains(t, p.Missing(Config{}), "leads (stopped)")
	require.Contains(t, p.Missing(Config{Snapshots: true, Pauses: true}), "installs a snapshot (cut off)")
	require.NotContains(t, p.Missing(Config{Snapshots: true}), "installs a snapshot (uncommitted voters)")
	require.Contains(t, p.Missing(Config{Snapshots: true, Members: true}), "installs a snapshot (uncommitted voters)")
	require.NotContains(t, p.Missing(Config{Snapshots: true, Members: true}), "changes the voters (uncommitted voters)")
	p[Leads][CutOff]++
	require.NotContains(t, p.Missing(Config{}), "leads (cut off)")
	require.Contains(t, p.String(), "| leads | 0 | 0 | 0 | 0 | 0 | – | 0 | 1 | 0 |\n")
}
