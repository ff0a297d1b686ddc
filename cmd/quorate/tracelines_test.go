package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces/event"
)

// A binary trace prints as the equivalent JSON lines.
func TestTraceLines(t *testing.T) {
	dir := t.TempDir()
	const stored = "../../traces/event/testdata/node-1.events"
	code, out, stderr := quorate("trace", "lines", stored)
	require.Equal(t, 0, code, stderr)
	first := event.Event{Node: event.Node{ID: 1, Dir: "kQ"}, Inc: 1, Seq: 1, Step: 1, Action: "Append", Args: event.Args{Count: 1}}
	lines := strings.Split(strings.TrimSpace(out), "\n")
	require.Len(t, lines, 3)
	require.Equal(t, string(event.AppendJSON(nil, &first)), lines[0])

	b, err := os.ReadFile(stored)
	require.NoError(t, err)
	path := filepath.Join(dir, "node-1.events")
	require.NoError(t, os.WriteFile(path, b[:4100], 0o600))
	code, _, stderr = quorate("trace", "lines", path)
	require.Equal(t, exitUsage, code)
	require.Contains(t, stderr, "node-1.events:1: byte 4096: the file is truncated")
	code, _, _ = quorate("trace", "lines", filepath.Join(dir, "none"))
	require.Equal(t, exitUsage, code)
}
