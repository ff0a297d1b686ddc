package main

import (
	"bytes"
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/programs"
)

func TestMain(m *testing.M) {
	programs.ServeChild()
	os.Exit(m.Run())
}

// A few seeds of each program pass on an unmodified Go, and every check has seen some of their output.
func TestPrograms(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	var stdout, stderr bytes.Buffer
	code := run([]string{"sim", "-programs", "all", "-check", "-json", "-shrink", "0", "-seeds", "1-6", "-out", t.TempDir()}, &stdout, &stderr)
	require.Equal(t, exitOK, code, stderr.String())
	var totals struct {
		Runs      int
		Sometimes map[string]int
	}
	require.NoError(t, json.Unmarshal(stdout.Bytes(), &totals))
	require.Equal(t, 6, totals.Runs)
	for _, check := range []string{"operation, by porcupine", "metadata record", "equal states", "progress of a node"} {
		require.Positive(t, totals.Sometimes["checked: "+check], check)
	}
}

func TestProgramsUsage(t *testing.T) {
	for want, args := range map[string][]string{
		"want all, or some of kraftd,memory,disk": {"-programs", "etcd"},
		"-members: not with -programs":            {"-programs", "all", "-members"},
		"needs -exact":                            {"-programs", "all", "-check", "-twice", "1"},
		"need -programs":                          {"-exact"},
	} {
		var output bytes.Buffer
		require.Equal(t, exitUsage, run(append([]string{"sim", "-out", t.TempDir()}, args...), &output, &output))
		require.Contains(t, output.String(), want)
	}
}

// Runs that pass, but have not reached every subject, fail -all-met.
func TestProgramsAllMet(t *testing.T) {
	code, _, stderr := tracegen("sim", "-programs", "kraftd", "-check", "-all-met", "-seeds", "1",
		"-voters", "1", "-ticks", "1", "-out", t.TempDir())
	require.Equal(t, exitViolated, code, stderr)
	require.Contains(t, stderr, "checked: cluster id adopted")
	require.NotContains(t, stderr, "checked: election won")
}
