package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A degraded run is still accepted, because its run.json lists the removed data.
func TestTraceDegrade(t *testing.T) {
	run := writeTrace(t, aTrace...)
	dir := filepath.Join(t.TempDir(), "less")
	code, stdout, stderr := quorate("trace", "degrade", "-o", dir, "-without", "action,log,durable,hw", run)
	require.Equal(t, exitHolds, code, stderr)
	require.Equal(t, "node 4: 6 of 6 events\n", stdout)
	text, err := os.ReadFile(filepath.Join(dir, "run.json"))
	require.NoError(t, err)
	require.Contains(t, string(text), `"unlogged"`)
	code, out := traceCheck(t, dir)
	require.Equal(t, exitHolds, code, out)

	for _, c := range []struct {
		args []string
		says string
	}{
		{[]string{"-o", dir, run}, filepath.Join(dir, "run.json")},
		{[]string{run}, "trace degrade needs an output directory: -o DIR"},
		{[]string{"-o", dir}, "name one run"},
		{[]string{"-o", t.TempDir(), "-without", "everything", run}, `field "everything" cannot be omitted: want one of action, digest`},
		{[]string{"-o", t.TempDir(), "-lose", "9", run}, "node 9 is not in the run"},
	} {
		code, _, stderr := quorate(append([]string{"trace", "degrade"}, c.args...)...)
		require.Equal(t, exitUsage, code)
		require.Contains(t, stderr, c.says)
	}
}
