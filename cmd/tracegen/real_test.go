package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/quorate/quorate/checker/linear"
	"github.com/quorate/quorate/traces"
	"github.com/quorate/quorate/traces/history"
	"github.com/stretchr/testify/require"
)

// TestRealRun checks that a real run with crashes is accepted without hidden steps: every action that a process
// took before kill -9 is in its trace.
func TestRealRun(t *testing.T) {
	// A busy machine needs a longer run for the same work.
	out := t.TempDir()
	for seconds := 3; !checkRealRun(t, out, seconds); seconds *= 2 {
		require.Less(t, seconds, 60, "no run had enough appends, a snapshot and a moved log start")
		out = t.TempDir()
	}

	// A run is not overwritten.
	require.Equal(t, exitUsage, run([]string{"run", "-nodes", "3", "-out", out}, io.Discard, io.Discard))
}

// checkRealRun records and validates a run, and reports whether it did enough.
func checkRealRun(t *testing.T, out string, seconds int) bool {
	var stdout, stderr bytes.Buffer
	code := run([]string{"run", "-nodes", "3", "-crashes", "2", "-seconds", strconv.Itoa(seconds), "-snapshot-bytes", "3000", "-out", out}, &stdout, &stderr)
	require.Equal(t, exitOK, code, "%s%s", stdout.String(), stderr.String())
	require.Contains(t, stdout.String(), "linearizable")
	trimmed := regexp.MustCompile(`snapshots taken [1-9]\d* installed \d+, log starts moved [1-9]`).MatchString(stdout.String())

	dir := filepath.Join(out, "real-1")
	h, err := history.Open(filepath.Join(dir, "history.ndjson.zst"))
	require.NoError(t, err)
	acked := 0
	for _, op := range h.Ops {
		if op.Kind == linear.Append && op.Outcome == linear.Known {
			acked++
		}
	}

	who, err := traces.ReadRun(filepath.Join(dir, traces.RunFile))
	require.NoError(t, err)
	var inputs []traces.Input
	for _, name := range []string{"node-1.events.zst", "node-2.events.zst", "node-3.events.zst"} {
		inputs = append(inputs, traces.File(filepath.Join(dir, name)))
	}
	result, err := traces.Validate(inputs, traces.Options{Run: who, Hidden: 0})
	require.NoError(t, err)
	require.Equal(t, traces.Accepted, result.Verdict)
	return trimmed && acked > 20
}

func TestRealUsage(t *testing.T) {
	out := t.TempDir()
	for _, bad := range [][]string{{"-nodes", "-1"}, {"-nodes", "9"}, {"-crashes", "-1"}, {"-seconds", "0"}, {"-workers", "0"}, {"-snapshot-bytes", "-1"}, {"-faults", "fire"}} {
		var stdout, stderr bytes.Buffer
		args := append([]string{"run", "-nodes", "3", "-out", out}, bad...)
		require.Equal(t, exitUsage, run(args, &stdout, &stderr), "%v", bad)
		require.NotEmpty(t, stderr.String())
	}
	entries, err := os.ReadDir(out)
	require.NoError(t, err)
	require.Empty(t, entries)
}

// A node that is killed as it starts leaves an empty recording.
func TestEmptyRecordingIsNotRotated(t *testing.T) {
	dir := t.TempDir()
	recording := filepath.Join(dir, "node-1.events")
	require.NoError(t, os.WriteFile(recording, nil, 0o600))
	require.NoError(t, setAside(recording))
	left, err := recordedFiles(dir)
	require.NoError(t, err)
	require.Empty(t, left)
}
