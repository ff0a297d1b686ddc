package repository

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/version"
)

// The systemd unit hides the log from other users, and restarts a node after any crash.
func TestServiceUnit(t *testing.T) {
	t.Chdir(root)
	text, err := os.ReadFile("packaging/kraftd.service")
	require.NoError(t, err)
	unit := map[string]string{"StateDirectoryMode": "0755", "UMask": "0022"} // systemd's defaults
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		unit[key] = value
	}
	others := func(key string) uint64 {
		mode, err := strconv.ParseUint(unit[key], 8, 12)
		require.NoError(t, err, key)
		return mode & 0o007
	}
	assert.Zero(t, others("StateDirectoryMode"))
	assert.EqualValues(t, 0o007, others("UMask"))
	assert.Equal(t, "on-failure", unit["Restart"])
	assert.Equal(t, "0", unit["StartLimitIntervalSec"], "systemd gives up after five crashes")
	assert.NotContains(t, unit, "RestartPreventExitStatus", "Go's runtime exits with 2 after a panic, as kraftd does for a wrong configuration")
}

func TestChartHasTheVersion(t *testing.T) {
	t.Chdir(root)
	chart, err := os.ReadFile("packaging/chart/Chart.yaml")
	require.NoError(t, err)
	for _, key := range []string{"version", "appVersion"} {
		assert.Contains(t, string(chart), "\n"+key+": "+version.Number()+"\n")
	}
}
