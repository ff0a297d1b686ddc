//go:build mpi

package mpi_test

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/command"
	"github.com/quorate/quorate/checker/internal/mpi"
	"github.com/quorate/quorate/spec/kraft/catalogue"
)

// If rankVariable is set, the test binary acts as a KRaft checker. If the variable names a file, rank 1 kills
// itself as soon as that file exists.
const rankVariable = "QUORATE_TEST_RANK"

func TestMain(m *testing.M) {
	fatal, isRank := os.LookupEnv(rankVariable)
	if !isRank {
		os.Exit(m.Run())
	}
	if rank, _ := mpi.Launched(os.Getenv); rank == 1 && fatal != "" {
		go func() {
			for _, err := os.Stat(fatal); err != nil; _, err = os.Stat(fatal) {
				time.Sleep(time.Millisecond)
			}
			self, _ := os.FindProcess(os.Getpid())
			self.Kill()
		}()
	}
	command.Main("quorate", catalogue.Module())
}

func check(t *testing.T, ranks int, fatal, args string) (r checker.Result, code int, stderr string) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	line := []string{os.Args[0], "check", "-json"}
	if ranks > 0 {
		line = append(append(strings.Fields(os.Getenv("MPIEXEC")), "-n", strconv.Itoa(ranks)), append(line, "-mpi")...)
	}
	cmd := exec.CommandContext(ctx, line[0], append(line[1:], strings.Fields(args)...)...)
	var errs strings.Builder
	cmd.Env, cmd.Stderr = append(os.Environ(), rankVariable+"="+fatal, "UCX_TLS=self,sm"), &errs
	out, _ := cmd.Output()
	_ = json.NewDecoder(strings.NewReader(string(out))).Decode(&r)
	return r, cmd.ProcessState.ExitCode(), errs.String()
}

func TestCounts(t *testing.T) {
	for ranks, args := range map[int]string{1: "-model commit", 3: "-model flush", 4: "-model vote-restart -symmetry"} {
		local, _, _ := check(t, 0, "", args)
		r, code, stderr := check(t, ranks, "", args)
		require.Zero(t, code, stderr) // exit code 0 means that the counts match the pins
		require.Equal(t, ranks, r.Ranks)
		require.Equal(t, local.Levels, r.Levels)
		require.Equal(t, local.Actions, r.Actions)
	}
}

func TestCounterexample(t *testing.T) {
	r, code, stderr := check(t, 3, "", "-mutate KAFKA-12619 -property CommittedStable")
	require.Equal(t, 1, code, stderr)
	require.Len(t, r.Violations[0].Trace, 1+22)
}

func TestErrorIsPrintedOnce(t *testing.T) {
	_, code, stderr := check(t, 3, "", "-model commit -coverage")
	require.Equal(t, 2, code)
	require.Equal(t, 1, strings.Count(stderr, "run those in one process"), stderr)
}

// The kill may come at any moment after the first checkpoint, even after the end. The same command
// resumes in every case.
func TestResumeAfterKill(t *testing.T) {
	dir := t.TempDir()
	args := "-model commit -checkpoint-every 0s -checkpoint " + dir
	check(t, 3, filepath.Join(dir, "rank-1", "MANIFEST"), args)
	r, code, stderr := check(t, 3, "", args)
	require.Zero(t, code, stderr)
	require.Contains(t, stderr, "resuming from depth")
	require.Equal(t, checker.Holds, r.Status)
}
