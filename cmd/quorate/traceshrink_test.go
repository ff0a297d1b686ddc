package main

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/traces"
)

// The printed command rejects the shrunk run.
func TestTraceShrink(t *testing.T) {
	list, err := traces.Recordings("../../traces/recorded/seed-19")
	require.NoError(t, err)
	events, err := readEvents(list[0].Inputs)
	require.NoError(t, err)
	e := &events[1][40]
	e.State.Epoch++
	bad := filepath.Join(t.TempDir(), "bad")
	require.NoError(t, writeRecording(bad, "changed", list[0].Run, events))

	out := filepath.Join(t.TempDir(), "less")
	code, text, errs := quorate("trace", "shrink", "-o", out, "-tries", "60", bad)
	require.Equal(t, exitHolds, code, errs)
	lines := strings.Split(strings.TrimSpace(text), "\n")
	check := strings.Fields(lines[len(lines)-1])
	require.Equal(t, []string{"quorate", "trace", "check"}, check[:3])
	code, text, errs = quorate(check[1:]...)
	require.Equal(t, exitViolated, code, errs)
	require.Contains(t, text, "state.epoch")

	// An interrupt ends the search and keeps the best result so far.
	ctx, interrupt := context.WithCancel(context.Background())
	interrupt()
	var stdout, stderr bytes.Buffer
	require.Equal(t, exitLimit, run(ctx, []string{"trace", "shrink", "-o", out + "3", bad}, &stdout, &stderr))
	require.Contains(t, stderr.String(), "interrupted")
	require.Contains(t, stdout.String(), "after 1 runs")
	code, _, errs = quorate("trace", "check", out+"3")
	require.Equal(t, exitViolated, code, errs)

	code, text, _ = quorate("trace", "shrink", "-o", out+"2", "../../traces/recorded/seed-19")
	require.Equal(t, exitViolated, code)
	require.Contains(t, text, "nothing to shrink")
	for _, args := range [][]string{{"-o", out}, {bad}, {"-o", out, "-most", "0", bad}, {"-o", out, "-tries", "0", bad}, {"-o", out, "-hidden", "-1", bad}, {"-o", out, bad}} {
		code, _, errs = quorate(append([]string{"trace", "shrink"}, args...)...)
		require.Equal(t, exitUsage, code, args)
		require.NotEmpty(t, errs, args)
	}
}

// A fault at the end of long traces is shrunk as a recording, which can begin in mid-run.
func TestShrinkLongTraces(t *testing.T) {
	list, err := traces.Recordings("../../traces/recorded/seed-15")
	require.NoError(t, err)
	events, err := readEvents(list[0].Inputs)
	require.NoError(t, err)
	events[1][len(events[1])-1].State.Epoch++
	bad, out := filepath.Join(t.TempDir(), "bad"), filepath.Join(t.TempDir(), "less")
	require.NoError(t, writeRecording(bad, "changed", list[0].Run, events))

	code, text, errs := quorate("trace", "shrink", "-o", out, bad)
	require.Equal(t, exitHolds, code, errs)
	require.Regexp(t, `shrunk as a recording\n\d+ events; \d\d? are left`, text)
	code, text = traceCheck(t, out)
	require.Equal(t, exitViolated, code, text)
	require.Contains(t, text, "state.epoch")
}
