package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/internal/shared/testlevel"
)

func TestProve(t *testing.T) {
	for _, row := range []struct {
		args string
		code int
		says string // expected on stdout or stderr
	}{
		{"prove commit-safety -samples 20000", exitHolds, "commit-safety: every step holds"},
		{"prove commit-safety -mutate KAFKA-12619 -samples 5000", exitViolated, "commit-safety: fails: HighWatermarkIsMajoritys, ExposedIsChosen"},
		{"prove log-matching -drop-guard HandleFetchRequest.ServesFetch -step RecordsGrounded -samples 5000", exitViolated, "counterexample to RecordsGrounded"},
		{"prove -mutate vote-before-leader -step CandidateStands", exitViolated, "log-matching: fails: CandidateStands"},
		{"prove -without EndIsKept -samples 20000", exitHolds, "without EndIsKept of commit-safety, ExposedIsChosen does not hold"},
		{"prove commit-safety -samples 1", exitLimit, "commit-safety: inconclusive: "},
		{"prove -list", exitHolds, "leader-completeness: "},
		{"prove -step ExposedIsChosn", exitUsage, `did you mean "ExposedIsChosen"`},
		{"prove election-safety -step ExposedIsChosen", exitUsage, "unknown step"},
		{"prove commitsafety", exitUsage, `did you mean "commit-safety"`},
		{"prove -mutate KAFKA-1", exitUsage, "unknown mutation"},
		{"prove -drop-guard Flush.IsLeader", exitUsage, "unknown guard of Flush"},
		{"prove -smt -list", exitHolds, "ExposedIsKept/AdvanceHighWatermark"},
		{"prove -smt -mutate KAFKA-1", exitUsage, "unknown mutation of the proof's model"},
		{"prove -smt -drop-guard Fetch.LogFlushd", exitUsage, `did you mean "Fetch.LogFlushed"`},
		{"prove -smt snapshot", exitUsage, `did you mean "snapshots"`},
		{"prove -smt snapshots -step OneVote", exitUsage, "unknown step"},
		{"prove -smt -solver yices", exitUsage, "unknown solver"},
		{"prove -smt -timeout 0s", exitUsage, "want a positive duration"},
		{"prove -smt -refine", exitUsage, "separate checks"},
		{"prove -solver z3", exitUsage, "-solver has no effect without -smt"},
		{"prove -refine -model one-of-two", exitHolds, "Models checked: 1, of which 1 to the end"},
		{"prove -refine -mutate KAFKA-12619", exitViolated, "AdvanceHighWatermark.PastEpochStart"},
		{"prove -refine -model commit -drop-guard SendFetch.LogFlushed", exitViolated, "Fetch.LogFlushed"},
		{"prove -refine -model lost-disk", exitLimit, "out of scope: lost-disks=1"},
		{"prove -refine -model comit", exitUsage, `did you mean "commit"`},
		{"prove -refine commit", exitUsage, "use -model commit"},
		{"prove -samples 0", exitUsage, "-samples 0"},
		{"prove -workers -1", exitUsage, "-workers -1"},
		{"prove -samples 5 -deep", exitUsage, "[deep samples]"},
	} {
		t.Run(row.args, func(t *testing.T) {
			code, stdout, stderr := quorate(strings.Fields(row.args)...)
			assert.Equal(t, row.code, code, stdout+stderr)
			assert.Contains(t, stdout+stderr, row.says)
		})
	}
}

func TestProveWithoutSolver(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	code, stdout, stderr := quorate("prove", "-smt")
	assert.Equal(t, exitLimit, code)
	assert.Empty(t, stdout)
	assert.Contains(t, stderr, "apt-get install z3")

	dir := t.TempDir()
	code, _, stderr = quorate("prove", "-smt", "-step", "OneVote", "-emit", dir)
	assert.Equal(t, exitHolds, code, stderr)
	assert.FileExists(t, filepath.Join(dir, "OneVote-CastVote.smt2"))
}

func TestProveWithSolver(t *testing.T) {
	testlevel.Require(t, testlevel.Merge)
	if _, err := exec.LookPath("z3"); err != nil {
		t.Skip("z3 is not installed")
	}
	code, stdout, _ := quorate("prove", "-smt", "-step", "OneVote")
	assert.Equal(t, exitHolds, code)
	assert.Contains(t, stdout, "which this run did not check")

	code, stdout, _ = quorate("prove", "-smt", "-step", "OneVote", "-drop-guard", "CastVote.FirstVote")
	assert.Equal(t, exitViolated, code)
	assert.Regexp(t, `(?s)OneVote/CastVote failed.*in epoch \d, log \[.*After CastVote.*NOT PROVED`, stdout)

	code, stdout, _ = quorate("prove", "-smt", "-step", "OneVote", "-timeout", "1ns")
	assert.Equal(t, exitLimit, code)
	assert.Contains(t, stdout, "NOT PROVED")
}

func TestProveJSON(t *testing.T) {
	_, first, _ := quorate("prove", "commit-safety", "-json", "-samples", "3000", "-workers", "1")
	_, second, _ := quorate("prove", "commit-safety", "-json", "-samples", "3000", "-workers", "3")
	results := []map[string]any{{}, {}}
	for i, line := range []string{first, second} {
		require.NoError(t, json.Unmarshal([]byte(line), &results[i]))
		delete(results[i], "seconds")
	}
	assert.Equal(t, results[0], results[1], "what is found does not depend on the workers")
	assert.Equal(t, "commit-safety", results[0]["proof"])
	assert.EqualValues(t, 3000, results[0]["drawn"])
}
