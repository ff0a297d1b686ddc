package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An installed program can write the files that its help examples use.
func TestExamplesInAnEmptyFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("docs/models.part/election.toml", 0o755)) // left over from an interrupted run
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"examples", exitHolds, "traces/recorded"},
		{"trace check traces/recorded/seed-3", exitHolds, "accepted"},
		{"trace check traces/recorded/five-2", exitHolds, "733 batches, 104 states"},
		{"trace check traces/recorded/real-20", exitHolds, "459 batches, 36 states"},
		{"history check traces/recorded/real-20", exitHolds, "confirm the offsets of 281 of 281"},
		{"check -file docs/models/election.toml -max-states 100", exitLimit, "no verdict: states"},
		{"examples", exitHolds, "is there already"},
		{"examples elsewhere", exitHolds, "elsewhere/docs/models"},
		{"history check elsewhere/traces/recorded/seed-3", exitHolds, "linearizable"},
	} {
		code, stdout, stderr := quorate(strings.Fields(c.args)...)
		assert.Equal(t, c.code, code, "%s\n%s%s", c.args, stdout, stderr)
		assert.Contains(t, stdout, c.says, c.args)
	}
}
