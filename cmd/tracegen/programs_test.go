package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/simulation/programs"
	"github.com/quorate/quorate/internal/simulation/simcluster"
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
	code := run([]string{"sim", "-programs", "all", "-check", "-json", "-exact=false", "-seeds", "1-6", "-out", t.TempDir()}, &stdout, &stderr)
	require.Equal(t, exitOK, code, stderr.String())
	var totals struct {
		Runs      int
		Sometimes map[string]int
	}
	require.NoError(t, json.Unmarshal(stdout.Bytes(), &totals))
	require.Equal(t, 6, totals.Runs)
	for _, check := range []string{"operation, by porcupine", "metadata record", "equal states", "progress of a node",
		"decision to accept"} {
		require.Positive(t, totals.Sometimes["checked: "+check], check)
	}
}

// Short hostile runs pass too, and reach their own checks.
func TestHostilePrograms(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	t.Parallel()
	code, stdout, stderr := tracegen("sim", "-programs", "all", "-check", "-hostile", "-exact=false", "-seeds", "4-6", "-ticks", "4000", "-out", t.TempDir())
	require.Equal(t, exitOK, code, stderr)
	require.Contains(t, stdout, "resources of a node")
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
	code, _, stderr := tracegen("sim", "-programs", "kraftd", "-check", "-all-met", "-exact=false", "-seeds", "1",
		"-voters", "1", "-ticks", "1", "-out", t.TempDir())
	require.Equal(t, exitViolated, code, stderr)
	require.Contains(t, stderr, "goal: election/LeaderResigned")
	require.NotContains(t, stderr, "goal: bootstrap/FromZero")
}

// After an ordinary run fails, the printed command states whether it repeats the failure. Scripts replace the exact build.
func TestFailureIsRetriedExactly(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("needs a shell")
	}
	for schedule, want := range map[int]string{
		3:              "-exact=true -hostile=false -schedule=3 -out DIR  # repeats the failure\nno run with fewer events",
		retrySchedules: "-exact=false -out DIR  # repeats the faults, but perhaps not the failure: 8 schedules",
	} {
		dir := t.TempDir()
		script := fmt.Sprintf(`#!/bin/sh
dir=${QUORATE_SIMULATED_JOB##*'"Dir":"'}
case $QUORATE_SIMULATED_JOB in
*'"Schedule":%d,'*'"Skip":null'*) echo '{"Failure": {"kind": "lost"}, "Events": [{"number": 1}]}' ;;
*) echo '{}' ;;
esac >"${dir%%'"}'}/result.json"
`, schedule)
		exact := programs.Runner{Executable: filepath.Join(dir, "exact")}
		require.NoError(t, os.WriteFile(exact.Executable, []byte(script), 0o755))
		var stderr bytes.Buffer
		p := &programRuns{
			simulation: &simulation{flags: new(pflag.FlagSet), checking: checking{shrink: 5}}, counts: map[string]int{}, stderr: &stderr,
			exactRunner: func() (programs.Runner, error) { return exact, nil },
		}
		require.NoError(t, p.report(programs.Job{Program: "disk", Dir: dir}, programs.Result{Failure: &simcluster.Failure{Kind: "lost"}}))
		require.Contains(t, stderr.String(), want)
	}
}
